// The graph's canvas. It is updated when the members, the theme or the size of its container change.

import { effect, type ReadonlySignal, type Signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import { RETRY_MAX_MS, SPREADS_AT_ONCE } from "../../model/common/limits.js";
import { askForHealth, connection } from "../../model/connection/connection.js";
import { pause } from "../../model/connection/pause.js";
import { type GraphModel, isOneWay } from "../../model/graph/graph-model.js";
import { Spread } from "../../model/graph/spread.js";
import { type Happening, latestHappening } from "../../model/happening.js";
import { nameParts, table } from "../../model/members/member-snapshot.js";
import { shortName } from "../../model/members/name-parts.js";
import { conditionOf } from "../../model/members/status.js";
import { goTo } from "../../model/route.js";
import { Icon, type IconName } from "../../parts/icon.js";
import { palette } from "../../parts/palette.js";
import type * as SceneModule from "./graph-scene.js";

/**
 * The maximum lengths of a label, in order of preference. The shorter label is used where the longer one does not fit.
 */
const LABEL_LENGTHS = [22, 10];
const ZOOM_STEP = 1.4;
const REDUCED_MOTION = "(prefers-reduced-motion: reduce)";

interface GraphCanvasProps {
  readonly model: ReadonlySignal<GraphModel>;
  readonly hovered: Signal<string | undefined>;
  readonly label: string;
}

/** The graph's canvas and its zoom buttons. */
export function GraphCanvas({ model, hovered, label }: GraphCanvasProps) {
  const place = useRef<HTMLDivElement>(null);
  const [scene, setScene] = useState<SceneModule.GraphScene>();
  useEffect(() => {
    const element = place.current;
    return element === null ? undefined : open(element, model, hovered, setScene);
  }, [model, hovered]);
  return (
    <>
      <div
        ref={place}
        class="graph"
        role="img"
        aria-label={`${label}. The table has the same data.`}
      />
      <div class="graph-tools">
        <ZoomButton icon="plus" name="Larger" onClick={() => scene?.zoomBy(ZOOM_STEP)} />
        <ZoomButton icon="minus" name="Smaller" onClick={() => scene?.zoomBy(1 / ZOOM_STEP)} />
        <ZoomButton icon="fit" name="Show all" onClick={() => scene?.fit()} />
      </div>
    </>
  );
}

interface ZoomButtonProps {
  readonly icon: IconName;
  readonly name: string;
  onClick(): void;
}

function ZoomButton({ icon, name, onClick }: ZoomButtonProps) {
  return (
    <button type="button" class="button is-plain" aria-label={name} title={name} onClick={onClick}>
      <Icon name={icon} />
    </button>
  );
}

/**
 * Loads the graph library, draws the graph in `element` and keeps it in sync with `model`. Returns a cleanup function.
 */
function open(
  element: HTMLElement,
  model: ReadonlySignal<GraphModel>,
  hovered: Signal<string | undefined>,
  onOpen: (scene: SceneModule.GraphScene) => void,
): () => void {
  let close: (() => void) | undefined;
  const closing = new AbortController();
  void loadScene(closing.signal).then((module) => {
    if (module === undefined) return;
    const scene = new module.GraphScene(element, palette.peek(), {
      onHover: (address) => {
        hovered.value = address;
      },
      onOpen: (address) => goTo({ type: "member", address }),
    });
    close = syncScene(scene, element, model);
    onOpen(scene);
  });
  return () => {
    closing.abort();
    hovered.value = undefined;
    close?.();
  };
}

/** Caches the lazily imported module that draws the graph, so that the graph opens immediately the next time. */
let loaded: typeof SceneModule | undefined;

/**
 * Imports the module that draws the graph, and retries until the import succeeds. Returns undefined if `closing` is
 * aborted first.
 */
async function loadScene(closing: AbortSignal): Promise<typeof SceneModule | undefined> {
  while (!closing.aborted) {
    loaded ??= await tryToLoad(closing);
    if (loaded !== undefined) return closing.aborted ? undefined : loaded;
    await pause(RETRY_MAX_MS, closing);
  }
  return undefined;
}

/**
 * Imports the module that draws the graph. Checks first that the agent is reachable, because some browsers never retry
 * a module whose import has failed. Returns undefined if the check or the import fails.
 */
async function tryToLoad(closing: AbortSignal): Promise<typeof SceneModule | undefined> {
  await askForHealth();
  if (closing.aborted || connection.peek().type !== "connected") return undefined;
  return await import("./graph-scene.js").catch(() => undefined);
}

function syncScene(
  scene: SceneModule.GraphScene,
  element: HTMLElement,
  model: ReadonlySignal<GraphModel>,
): () => void {
  const resizer = new ResizeObserver(() => scene.resize(element.clientWidth, element.clientHeight));
  resizer.observe(element);
  const seen = latestHappening.peek()?.id;
  const stops = [
    effect(() => scene.recolor(palette.value)),
    effect(() => show(scene, model.value)),
    effect(() => {
      const happening = latestHappening.value;
      if (happening !== undefined && happening.id !== seen) spread(scene, model.peek(), happening);
    }),
  ];
  return () => {
    resizer.disconnect();
    for (const stop of stops) stop();
    scene.close();
  };
}

function show(scene: SceneModule.GraphScene, { links, places }: GraphModel): void {
  const nodes = Array.from(table.peek()?.values() ?? [], (member) => {
    const { address, title, status, isSelf } = member;
    const parts = nameParts.peek().get(title) ?? { head: "", key: title, rest: "" };
    const names = LABEL_LENGTHS.map((length) => shortName(parts, length));
    const condition = conditionOf(member);
    const labels =
      condition === "" ? names : [...names.map((name) => `${name} · ${condition}`), ...names];
    return { id: address, labels, status, isUnavailable: condition !== "", isSelf };
  });
  const shown = links.map((pair) => ({ from: pair.from, to: pair.to, isOneWay: isOneWay(pair) }));
  scene.show(nodes, places, shown);
}

/**
 * Animates an event spreading along the links, starting at the member that the event is about. A dead member has no
 * links, so its animation is only a glow.
 */
function spread(
  scene: SceneModule.GraphScene,
  { adjacency }: GraphModel,
  { type, address }: Happening,
): void {
  if (address === "" || scene.spreading >= SPREADS_AT_ONCE) return;
  if (window.matchMedia(REDUCED_MOTION).matches) return;
  scene.spread(new Spread(type, address, adjacency, performance.now()));
}
