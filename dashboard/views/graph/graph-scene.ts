// The graph's scene: the members, which move smoothly to new positions, their links, and the animations of changes.

import ForceGraph from "force-graph";
import { type Frame, frameOf } from "../../model/graph/frame.js";
import type { Place } from "../../model/graph/radial-layout.js";
import type { Spread } from "../../model/graph/spread.js";
import type { Palette } from "../../parts/palette.js";
import {
  drawLabels,
  drawNode,
  drawSpread,
  type GraphNode,
  hitNode,
  type LinkStyle,
  type LinkStyles,
  linkStyles,
} from "./graph-drawing.js";

/** A link to draw. */
export interface SceneLink {
  readonly from: string;
  readonly to: string;
  readonly isOneWay: boolean;
}

/**
 * A link in the format of the force-graph library, which replaces the ids in `source` and `target` with the node
 * objects.
 */
interface GraphLink {
  source: string | GraphNode;
  target: string | GraphNode;
  readonly isOneWay: boolean;
}

/** The scene's callbacks for user input. */
export interface SceneEvents {
  onHover(address: string | undefined): void;
  onOpen(address: string): void;
}

/**
 * The library cannot cancel an animation of the viewport, which overwrites any other change until it ends. So every
 * change is animated for the same time, and the latest one ends last.
 */
const ZOOM_MS = 400;
const EASE = 0.14;
const NEAR_PX = 0.3;

/** The graph as drawn on the canvas. It keeps rendering until it is closed. */
export class GraphScene {
  readonly #graph: ForceGraph<GraphNode, GraphLink>;
  readonly #nodes = new Map<string, GraphNode>();
  #linksKey = "";
  #links: GraphLink[] = [];
  #spreads: Spread[] = [];
  #palette: Palette;
  #looks: LinkStyles;
  #isMoving = false;
  /** The current automatic viewport (centre and zoom). It is applied until the user pans or zooms. */
  #frame: Frame | undefined;
  #isFollowing = true;

  constructor(element: HTMLElement, palette: Palette, events: SceneEvents) {
    this.#palette = palette;
    this.#looks = linkStyles(0, palette);
    this.#graph = new ForceGraph<GraphNode, GraphLink>(element)
      .width(element.clientWidth)
      .height(element.clientHeight)
      .cooldownTicks(0)
      .autoPauseRedraw(true)
      .enableNodeDrag(false)
      .minZoom(0.05)
      .maxZoom(8)
      .nodeLabel(() => "")
      .linkColor((link) => this.#lookOf(link).color)
      .linkWidth((link) => this.#lookOf(link).widthPx)
      .linkLineDash((link) => (link.isOneWay ? [5, 4] : null))
      .linkPointerAreaPaint(() => {})
      .nodeCanvasObject((node, context, scale) => drawNode(node, context, scale, this.#palette))
      .nodePointerAreaPaint(hitNode)
      .onRenderFramePre(() => this.#move())
      .onRenderFramePost((context, scale) => {
        this.#drawSpreads(context, scale);
        drawLabels(this.#nodes.values(), { context, scale, palette: this.#palette });
      })
      .onNodeHover((node) => events.onHover(node?.id))
      .onNodeClick((node) => events.onOpen(node.id));
    const letGo = (): void => {
      this.#isFollowing = false;
    };
    element.addEventListener("wheel", letGo, { passive: true });
    element.addEventListener("pointermove", ({ buttons }) => {
      if (buttons !== 0) letGo();
    });
  }

  /** Replaces the displayed members and links. `places` gives the position of each member. */
  show(
    nodes: readonly GraphNode[],
    places: ReadonlyMap<string, Place>,
    links: readonly SceneLink[],
  ) {
    for (const fresh of nodes) this.#place(fresh, places.get(fresh.id) ?? { x: 0, y: 0 });
    const ids = new Set(nodes.map(({ id }) => id));
    for (const id of this.#nodes.keys()) if (!ids.has(id)) this.#nodes.delete(id);
    this.#setLinks(links.filter(({ from, to }) => ids.has(from) && ids.has(to)));
    this.#graph.graphData({ nodes: [...this.#nodes.values()], links: this.#links });
    this.#isMoving = true;
    this.#redraw();
    // The layout puts members on concentric rings, and a change of the links can move a member to another ring. Adjust
    // the viewport to keep all members in view.
    this.#fitViewport();
  }

  /** Starts an animation that shows a change spreading along the links. */
  spread(spread: Spread): void {
    this.#spreads.push(spread);
    this.#redraw();
  }

  /** The number of running animations that show a change spreading through the cluster. */
  get spreading(): number {
    return this.#spreads.length;
  }

  recolor(palette: Palette): void {
    this.#palette = palette;
    this.#looks = linkStyles(this.#links.length, palette);
    this.#graph.backgroundColor("rgba(0,0,0,0)");
    this.#graph.linkColor((link) => this.#lookOf(link).color);
  }

  /** Resizes the canvas, and fits the members into view again unless the user has panned or zoomed. */
  resize(widthPx: number, heightPx: number): void {
    this.#graph.width(widthPx).height(heightPx);
    this.#fitViewport(true);
  }

  /** Zooms by `factor`, and stops adjusting the viewport automatically to the members' positions. */
  zoomBy(factor: number): void {
    this.#isFollowing = false;
    this.#graph.zoom(this.#graph.zoom() * factor, ZOOM_MS);
  }

  /** Fits all members into view, and resumes adjusting the viewport automatically when they move. */
  fit(): void {
    this.#isFollowing = true;
    this.#fitViewport(true);
  }

  /** Releases the graph's resources. */
  close(): void {
    this.#graph._destructor();
  }

  #place(fresh: GraphNode, { x, y }: Place): void {
    const held = this.#nodes.get(fresh.id);
    if (held === undefined) {
      this.#nodes.set(fresh.id, { ...fresh, x, y, goalX: x, goalY: y });
      return;
    }
    Object.assign(held, fresh, { x: held.x, y: held.y, goalX: x, goalY: y });
  }

  /** Replaces the link objects only if the links have changed, so that the library need not process them again. */
  #setLinks(links: readonly SceneLink[]): void {
    const key = links.map(({ from, to, isOneWay }) => `${from} ${to} ${isOneWay}`).join("\n");
    if (key === this.#linksKey) return;
    this.#linksKey = key;
    this.#links = links.map(({ from, to, isOneWay }) => ({ source: from, target: to, isOneWay }));
    this.#looks = linkStyles(links.length, this.#palette);
  }

  /** Moves each member one animation step towards its target position. Called before each frame. */
  #move(): void {
    if (!this.#isMoving) return;
    let far = 0;
    for (const node of this.#nodes.values()) {
      const [dx, dy] = [(node.goalX ?? 0) - (node.x ?? 0), (node.goalY ?? 0) - (node.y ?? 0)];
      node.x = (node.x ?? 0) + dx * EASE;
      node.y = (node.y ?? 0) + dy * EASE;
      far = Math.max(far, Math.abs(dx), Math.abs(dy));
    }
    this.#isMoving = far > NEAR_PX;
    this.#redraw();
  }

  #drawSpreads(context: CanvasRenderingContext2D, scale: number): void {
    const nowMs = performance.now();
    this.#spreads = this.#spreads.filter((spread) => !spread.isOver(nowMs));
    for (const spread of this.#spreads) {
      drawSpread(spread, nowMs, this.#nodes, { context, scale, palette: this.#palette });
    }
    this.#redraw();
  }

  /**
   * Forces continuous redrawing while an animation runs. Otherwise the library redraws only when its own data changes.
   */
  #redraw(): void {
    this.#graph.autoPauseRedraw(!this.#isMoving && this.#spreads.length === 0);
  }

  /**
   * Centres and zooms the viewport to show the target positions of all members, unless the user has panned or zoomed.
   */
  #fitViewport(isForced = false): void {
    if (!this.#isFollowing) return;
    const goals = Array.from(this.#nodes.values(), ({ goalX = 0, goalY = 0 }) => ({
      x: goalX,
      y: goalY,
    }));
    const frame = frameOf(goals, this.#graph.width(), this.#graph.height());
    if (frame === undefined || (!isForced && isSame(frame, this.#frame))) return;
    const durationMs = this.#frame === undefined ? 0 : ZOOM_MS;
    this.#frame = frame;
    this.#graph.centerAt(frame.x, frame.y, durationMs).zoom(frame.scale, durationMs);
  }

  #lookOf({ isOneWay }: GraphLink): LinkStyle {
    return isOneWay ? this.#looks.oneWay : this.#looks.usual;
  }
}

function isSame(one: Frame, other: Frame | undefined): boolean {
  return one.x === other?.x && one.y === other.y && one.scale === other.scale;
}
