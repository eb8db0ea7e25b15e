// Animates a change along the known links, hop by hop, to illustrate how a rumor spreads. The path is not measured:
// only the change's arrival at the agent is observed. The animation is slowed down so that it can be seen.

import { type Adjacency, hopsFrom } from "./adjacency.js";

/** The time in which a spark (the moving dot that represents a change) travels from one member to the next. */
export const HOP_MS = 420;
/** How long a member stays highlighted after the animation of a change has reached it. */
export const GLOW_MS = 900;

/** The moving dot that represents a change as it travels from one member to the next. */
export interface Spark {
  readonly from: string;
  readonly to: string;
  /** The fraction of the link that the moving dot has travelled, from 0 to 1. */
  readonly share: number;
}

/**
 * The highlight on a member that the animation of a change has reached. `share` is its intensity, which fades from 1 to
 * 0.
 */
export interface Glow {
  readonly address: string;
  readonly share: number;
}

/** The animation of one change as it spreads through the graph. */
export class Spread {
  readonly type: string;
  readonly #beganMs: number;
  readonly #hops: readonly { from: string; to: string; atMs: number }[];
  readonly #origin: string;
  readonly #endsMs: number;

  constructor(type: string, origin: string, adjacency: Adjacency, beganMs: number) {
    this.type = type;
    this.#origin = origin;
    this.#beganMs = beganMs;
    this.#hops = hopsFrom(origin, adjacency).map(({ from, to, depth }) => ({
      from,
      to,
      atMs: depth * HOP_MS,
    }));
    this.#endsMs = beganMs + (this.#hops.at(-1)?.atMs ?? 0) + GLOW_MS;
  }

  /** Whether the animation has ended. */
  isOver(nowMs: number): boolean {
    return nowMs >= this.#endsMs;
  }

  /**
   * Returns the dots that are moving along a link at `nowMs`. Each dot represents the change on its way to another
   * member.
   */
  sparks(nowMs: number): Spark[] {
    const passedMs = nowMs - this.#beganMs;
    return this.#hops
      .map(({ from, to, atMs }) => ({ from, to, share: (passedMs - atMs + HOP_MS) / HOP_MS }))
      .filter(({ share }) => share >= 0 && share < 1);
  }

  /** Returns the members that are highlighted at `nowMs` because the change has just reached them. */
  glows(nowMs: number): Glow[] {
    const passedMs = nowMs - this.#beganMs;
    return [{ to: this.#origin, atMs: 0 }, ...this.#hops]
      .map(({ to, atMs }) => ({ address: to, share: 1 - (passedMs - atMs) / GLOW_MS }))
      .filter(({ share }) => share > 0 && share <= 1);
  }
}
