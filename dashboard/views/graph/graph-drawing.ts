// Draws on the graph's canvas: the members, their labels, and the animation of a change spreading along the links.

import { LABEL_PX, placeLabels } from "../../model/graph/label-layout.js";
import type { Spread } from "../../model/graph/spread.js";
import type { Status } from "../../model/members/status.js";
import type { Palette } from "../../parts/palette.js";

/**
 * A member as a node of the dashboard's graph. `x` and `y` are its current position, and `goalX` and `goalY` the
 * position it is moving to.
 */
export interface GraphNode {
  readonly id: string;
  /** Alternative label texts, in order of preference. The first text that fits on the canvas is drawn. */
  readonly labels: readonly string[];
  readonly status: Status;
  /** Whether the member is alive, but is not ready or not healthy. */
  readonly isUnavailable: boolean;
  readonly isSelf: boolean;
  x?: number;
  y?: number;
  goalX?: number;
  goalY?: number;
}

/** The context, scale and colours to draw with. */
export interface Brush {
  readonly context: CanvasRenderingContext2D;
  readonly scale: number;
  readonly palette: Palette;
}

const FULL_TURN = 2 * Math.PI;
const RADIUS = 7;
const SELF_RADIUS = 11;
/** The minimum on-screen radius, at any zoom level, of a member that is suspected, dead or unavailable. */
const LEAST_PX = 4;
const SPARK_RADIUS = 3.4;
const GLOW_RADIUS = 16;
const TITLE_PX = 12;
/** The width of the strip at the canvas's right edge that the zoom buttons cover. */
const TOOLS_PX = 52;
/** When more members than this are on screen, only this agent and the members that need attention get a label. */
const MAX_LABELLED = 250;

function radiusOf(node: GraphNode): number {
  return node.isSelf ? SELF_RADIUS : RADIUS;
}

function disc(context: CanvasRenderingContext2D, x: number, y: number, radius: number): void {
  context.beginPath();
  context.arc(x, y, radius, 0, FULL_TURN);
}

export interface LinkStyle {
  readonly color: string;
  readonly widthPx: number;
}

/**
 * Up to this many links are drawn fully opaque. In a larger graph the links are faded, so that they do not hide the
 * members.
 */
const STRONG_LINKS = 150;
const LEAST_STRENGTH = 0.1;
const LINK_PX = 1.5;
const ONE_WAY_PX = 2.5;

/** The styles of links that work in only one direction, and of normal links. */
export interface LinkStyles {
  readonly oneWay: LinkStyle;
  readonly usual: LinkStyle;
}

/**
 * Returns the link styles for a graph whose total number of links is `among`. The more links there are, the fainter
 * normal links are drawn.
 */
export function linkStyles(among: number, { failed, link }: Palette): LinkStyles {
  const strength = Math.min(1, Math.max(LEAST_STRENGTH, Math.sqrt(STRONG_LINKS / among)));
  const alpha = Math.round(strength * 255).toString(16);
  const widthPx = among > STRONG_LINKS ? LINK_PX / 2 : LINK_PX;
  return {
    oneWay: { color: failed, widthPx: ONE_WAY_PX },
    usual: { color: `${link}${alpha}`, widthPx },
  };
}

/**
 * Traces the canvas path of a member's shape. The shape depends on the status, as in the legend and the tables. All
 * shapes have about the same area.
 */
function outline(
  context: CanvasRenderingContext2D,
  { x = 0, y = 0, status, isUnavailable }: GraphNode,
  radius: number,
): void {
  if (status === "live" && isUnavailable) return triangle(context, x, y, radius * 1.4);
  switch (status) {
    case "live":
    case "left":
      disc(context, x, y, radius);
      break;
    case "suspected":
      diamond(context, x, y, radius * 1.25);
      break;
    case "failed":
      context.beginPath();
      context.rect(x - radius * 0.9, y - radius * 0.9, radius * 1.8, radius * 1.8);
      break;
    default:
      status satisfies never;
  }
}

function diamond(context: CanvasRenderingContext2D, x: number, y: number, arm: number): void {
  context.beginPath();
  context.moveTo(x, y - arm);
  context.lineTo(x + arm, y);
  context.lineTo(x, y + arm);
  context.lineTo(x - arm, y);
  context.closePath();
}

function triangle(context: CanvasRenderingContext2D, x: number, y: number, arm: number): void {
  context.beginPath();
  context.moveTo(x, y - arm);
  context.lineTo(x + arm, y + arm * 0.75);
  context.lineTo(x - arm, y + arm * 0.75);
  context.closePath();
}

function isWell({ status, isUnavailable }: GraphNode): boolean {
  return status === "live" && !isUnavailable;
}

/** Draws a member as a filled shape, or as an empty ring if it has left. */
export function drawNode(
  node: GraphNode,
  context: CanvasRenderingContext2D,
  scale: number,
  palette: Palette,
): void {
  const { x = 0, y = 0, status } = node;
  // Suspected, dead and unavailable members have a minimum on-screen size, so that they stay visible in a cluster of
  // any size.
  const radius = Math.max(radiusOf(node), isWell(node) ? 0 : LEAST_PX / scale);
  const hasLeft = status === "left";
  outline(context, node, radius);
  context.fillStyle = hasLeft
    ? palette.surface
    : palette[status === "live" && !isWell(node) ? "suspected" : status];
  context.fill();
  context.lineWidth = hasLeft ? 2 : 1.5;
  context.strokeStyle = hasLeft ? palette.left : palette.surface;
  context.stroke();
  if (node.isSelf) drawSelfRing(context, x, y, radius, palette);
}

function drawSelfRing(
  context: CanvasRenderingContext2D,
  x: number,
  y: number,
  radius: number,
  { accent }: Palette,
): void {
  disc(context, x, y, radius + 4);
  context.strokeStyle = accent;
  context.lineWidth = 2;
  context.stroke();
}

/**
 * Draws the member labels that fit without overlapping. Suspected, dead and unavailable members get their labels placed
 * first.
 */
export function drawLabels(nodes: Iterable<GraphNode>, { context, scale, palette }: Brush): void {
  const { clientWidth: width, clientHeight: height } = context.canvas;
  const { a, e, f } = context.getTransform();
  const pixelRatio = a / scale;
  const origin = { x: e / pixelRatio, y: f / pixelRatio };
  const rankOf = (node: GraphNode): number => (isWell(node) ? 2 - Number(node.isSelf) : 0);
  const seen = [...nodes]
    .map((node) => ({
      node,
      x: origin.x + (node.x ?? 0) * scale,
      y: origin.y + (node.y ?? 0) * scale,
    }))
    .filter(({ x, y }) => x >= 0 && y >= 0 && x <= width && y <= height)
    .sort((one, other) => rankOf(one.node) - rankOf(other.node));
  const members = seen.map(({ node, x, y }) => {
    const radius = (radiusOf(node) + (node.isSelf ? 5 : 0)) * scale * (isWell(node) ? 1 : 1.3);
    return {
      x,
      y,
      radius,
      texts: seen.length > MAX_LABELLED && rankOf(node) === 2 ? [] : node.labels,
    };
  });
  context.save();
  context.setTransform(pixelRatio, 0, 0, pixelRatio, 0, 0);
  context.font = `500 ${TITLE_PX}px system-ui, sans-serif`;
  context.textAlign = "center";
  context.textBaseline = "middle";
  // An outline in the background colour keeps a label legible where links pass under it.
  context.lineJoin = "round";
  context.lineWidth = TITLE_PX / 3;
  context.strokeStyle = palette.surface;
  context.fillStyle = palette.text;
  const widthOf = (text: string): number => context.measureText(text).width;
  for (const label of placeLabels(
    members,
    { x: 0, y: 0, width: width - TOOLS_PX, height },
    origin,
    widthOf,
  )) {
    context.strokeText(label.text, label.x + label.width / 2, label.y + LABEL_PX / 2);
    context.fillText(label.text, label.x + label.width / 2, label.y + LABEL_PX / 2);
  }
  context.restore();
}

/**
 * Paints the area in which the pointer hovers over or clicks a member. The area is a little larger than the member's
 * shape.
 */
export function hitNode(node: GraphNode, color: string, context: CanvasRenderingContext2D): void {
  disc(context, node.x ?? 0, node.y ?? 0, radiusOf(node) + 4);
  context.fillStyle = color;
  context.fill();
}

/**
 * Draws one frame of the animation of a change spreading through the cluster: dots that move along the links, and a
 * glow around each member that the change has reached.
 */
export function drawSpread(
  spread: Spread,
  nowMs: number,
  nodes: ReadonlyMap<string, GraphNode>,
  { context, palette }: Brush,
): void {
  const color = colorOf(spread.type, palette);
  for (const { address, share } of spread.glows(nowMs)) {
    const node = nodes.get(address);
    if (node === undefined) continue;
    disc(context, node.x ?? 0, node.y ?? 0, radiusOf(node) + (1 - share) * GLOW_RADIUS);
    context.globalAlpha = share * 0.8;
    context.lineWidth = 2.5;
    context.strokeStyle = color;
    context.stroke();
  }
  context.globalAlpha = 1;
  context.fillStyle = color;
  for (const { from, to, share } of spread.sparks(nowMs)) {
    const [start, end] = [nodes.get(from), nodes.get(to)];
    if (start === undefined || end === undefined) continue;
    const [x, y] = [between(start.x, end.x, share), between(start.y, end.y, share)];
    disc(context, x, y, SPARK_RADIUS);
    context.fill();
  }
}

function between(a = 0, b = 0, share = 0): number {
  return a + (b - a) * share;
}

function colorOf(type: string, palette: Palette): string {
  switch (type) {
    case "failed":
      return palette.failed;
    case "left":
      return palette.left;
    case "suspected":
    case "unavailable":
      return palette.suspected;
    case "joined":
    case "cleared":
    case "refuted":
      return palette.live;
    default:
      return palette.updated;
  }
}
