// The reachability matrix of a large cluster, drawn on a canvas with one square per pair of members. Names are shown if
// they fit. The view also lists the problems as text above the matrix.

import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { counted } from "../../model/common/format.js";
import { NAMED_IN_MATRIX } from "../../model/common/limits.js";
import type { MemberView } from "../../model/members/member-view.js";
import { reachMap } from "../../model/members/reach.js";
import { reachText } from "../../model/members/reach-text.js";
import { goTo } from "../../model/route.js";
import { MemberName } from "../../parts/members/member-name.js";
import { palette } from "../../parts/palette.js";
import { drawMatrix } from "./reach-drawing.js";

/**
 * The width and height of a cell when the matrix is labelled with member names. It equals the line height of the names.
 */
const CELL_PX = 14;
/**
 * The canvas size when the matrix has too many members to be labelled with their names. The browser scales the canvas
 * to fit the page.
 */
const SIDE_PX = 1_000;
/**
 * A media query that matches if the pointer can hover. On a touch screen it does not match, and a tap shows the tooltip
 * instead of navigating.
 */
const CAN_HOVER = "(hover: hover)";

/** The cell under the pointer. */
interface Pointed {
  readonly from: MemberView;
  readonly to: MemberView;
  /** The tooltip's position, from the upper left of the figure. */
  readonly x: number;
  readonly y: number;
}

interface ReachCanvasProps {
  readonly members: readonly MemberView[];
}

/** The reachability matrix. Clicking a row opens that member's page. */
export function ReachCanvas({ members }: ReachCanvasProps) {
  const pointed = useSignal<Pointed | undefined>(undefined);
  const sorted = [...members].sort((a, b) => (a.title < b.title ? -1 : 1));
  const isNamed = sorted.length <= NAMED_IN_MATRIX;
  const point = (event: MouseEvent): void => {
    pointed.value = pointedAt(event, sorted);
  };
  return (
    <figure class="reach-figure">
      <section
        class={isNamed ? "reach-plot is-named" : "reach-plot"}
        aria-label="Matrix"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls it sideways.
        tabIndex={0}
      >
        {isNamed ? <Names members={sorted} /> : null}
        <Matrix
          members={sorted}
          sidePx={isNamed ? sorted.length * CELL_PX : undefined}
          onPoint={point}
          onLeave={() => {
            pointed.value = undefined;
          }}
        />
      </section>
      <figcaption class="muted">
        Rows are asked, columns are reached; both in the order of names.
      </figcaption>
      <Tip pointed={pointed.value} />
    </figure>
  );
}

/**
 * The member names that label the matrix's rows and columns. They are hidden from screen readers, because the list of
 * problems above the matrix already names the affected members.
 */
function Names({ members }: ReachCanvasProps) {
  const names = members.map(({ address, title }) => (
    <span key={address}>
      <MemberName title={title} />
    </span>
  ));
  return (
    <>
      <div class="reach-columns" aria-hidden="true">
        {names}
      </div>
      <div class="reach-rows" aria-hidden="true">
        {names}
      </div>
    </>
  );
}

interface MatrixProps extends ReachCanvasProps {
  /** The displayed width and height of the matrix, or undefined to fill the page. */
  readonly sidePx: number | undefined;
  onPoint(event: MouseEvent): void;
  onLeave(): void;
}

function Matrix({ members, sidePx, onPoint, onLeave }: MatrixProps) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [map, colors] = [reachMap.value, palette.value];
  // Drawn at twice the displayed size, for high-density screens.
  const drawnPx = sidePx === undefined ? SIDE_PX : 2 * sidePx;
  useEffect(() => {
    const context = canvas.current?.getContext("2d") ?? undefined;
    if (context !== undefined) drawMatrix(context, { members, map, colors, sidePx: drawnPx });
  });
  return (
    <canvas
      ref={canvas}
      width={drawnPx}
      height={drawnPx}
      style={sidePx === undefined ? {} : { width: `${sidePx}px` }}
      role="img"
      aria-label={`Matrix of ${counted(members.length, "member")}: what is wrong is listed above`}
      onPointerMove={onPoint}
      onPointerDown={onPoint}
      onPointerLeave={onLeave}
      onClick={(event) => {
        const from = pointedAt(event, members)?.from;
        const leads = window.matchMedia(CAN_HOVER).matches;
        if (from !== undefined && leads) goTo({ type: "member", address: from.address });
      }}
    />
  );
}

function Tip({ pointed }: { readonly pointed: Pointed | undefined }) {
  if (pointed === undefined) return null;
  const { from, to, x, y } = pointed;
  return (
    <p class="reach-tip" style={{ "--x": `${x}px`, top: `${y}px` }}>
      {reachText(reachMap.value, from, to)}
    </p>
  );
}

function pointedAt(event: MouseEvent, members: readonly MemberView[]): Pointed | undefined {
  const canvas = event.currentTarget;
  if (!(canvas instanceof HTMLCanvasElement)) return undefined;
  const figure = canvas.closest("figure")?.getBoundingClientRect();
  const memberAt = (offsetPx: number): MemberView | undefined =>
    members[Math.floor((offsetPx / canvas.clientWidth) * members.length)];
  const [from, to] = [memberAt(event.offsetY), memberAt(event.offsetX)];
  if (figure === undefined || from === undefined || to === undefined) return undefined;
  return { from, to, x: event.clientX - figure.left, y: event.clientY - figure.top };
}
