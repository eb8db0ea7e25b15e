// A subscriber's position with each publisher of a topic. As text it is the cursor from which a later
// subscriber resumes.

import type { LogId } from "./topic-frames.js";

/** How far one is with a log. */
export interface Position extends Pick<LogId, "origin" | "generation"> {
  /** The sequence number that comes next. */
  readonly next: number;
}

/** Publishers of a topic that a reader remembers: those heard last. */
export const MAX_POSITIONS = 65_536;
/** The lives of one publisher that are remembered, the latest. */
const MAX_LIVES = 4;
/** A text that is longer is no cursor. */
const MAX_CURSOR_LENGTH = 2 ** 27;

/** By publisher: the lives that were heard, the latest last. */
export class TopicPositions {
  readonly #lives = new Map<string, readonly Position[]>();
  /** Whose position moved last. In a burst it moves again and again, and nothing needs sorting. */
  #lastOrigin: string | undefined;

  /** What a cursor tells; undefined when it is none. */
  static parse(cursor: string): TopicPositions | undefined {
    if (cursor.length > MAX_CURSOR_LENGTH) return undefined;
    const positions = new TopicPositions();
    for (const part of cursor === "" ? [] : cursor.split(",")) {
      const match = /^([^,@~]+)@([0-9a-z]{1,11})~([0-9a-z]{1,11})$/u.exec(part);
      const [, origin, generation, next] = match ?? [];
      if (origin === undefined || generation === undefined || next === undefined) return undefined;
      positions.moveTo({
        origin,
        generation: Number.parseInt(generation, 36),
        next: Number.parseInt(next, 36),
      });
    }
    return positions;
  }

  /** The cursor. */
  toString(): string {
    const parts: string[] = [];
    for (const lives of this.#lives.values()) {
      for (const { origin, generation, next } of lives) {
        parts.push(`${origin}@${generation.toString(36)}~${next.toString(36)}`);
      }
    }
    return parts.join(",");
  }

  copy(): TopicPositions {
    const copy = new TopicPositions();
    for (const [origin, lives] of this.#lives) copy.#lives.set(origin, lives);
    return copy;
  }

  /** The sequence number that comes next of a log; undefined for one that was never heard. */
  nextOf({ origin, generation }: Pick<LogId, "origin" | "generation">): number | undefined {
    return this.#lives.get(origin)?.find((life) => life.generation === generation)?.next;
  }

  latestGeneration(origin: string): number | undefined {
    return this.#lives.get(origin)?.at(-1)?.generation;
  }

  /** The publishers that were heard. */
  origins(): Iterable<string> {
    return this.#lives.keys();
  }

  /** Forgets the lives of a publisher that began later than that: its clock was wrong, and was corrected. */
  forgetAfter(origin: string, generation: number): void {
    const lives = this.#lives.get(origin)?.filter((life) => life.generation <= generation) ?? [];
    if (lives.length > 0) this.#lives.set(origin, lives);
    else this.#lives.delete(origin);
  }

  moveTo({ origin, generation, next }: Position): void {
    const position = { origin, generation, next };
    const lives = this.#lives.get(origin) ?? [];
    if (origin === this.#lastOrigin && lives.length === 1 && lives[0]?.generation === generation) {
      this.#lives.set(origin, [position]);
      return;
    }
    this.#lastOrigin = origin;
    const others = lives.filter((life) => life.generation !== generation);
    const all = [...others, position].sort((a, b) => a.generation - b.generation);
    // The one that was heard last is last.
    this.#lives.delete(origin);
    this.#lives.set(origin, all.slice(-MAX_LIVES));
    if (this.#lives.size <= MAX_POSITIONS) return;
    for (const idle of this.#lives.keys()) {
      this.#lives.delete(idle);
      return;
    }
  }
}

/** Moves after which a trail begins anew: each cursor applies those before it. */
const MAX_MOVES = 256;

/** Where a reader was at one moment. Written out only when somebody wants it: it names every publisher. */
export class Cursor {
  readonly #from: TopicPositions;
  readonly #moves: readonly Position[];
  readonly #count: number;

  constructor(from: TopicPositions, moves: readonly Position[], count: number) {
    this.#from = from;
    this.#moves = moves;
    this.#count = count;
  }

  get positions(): TopicPositions {
    const positions = this.#from.copy();
    for (const move of this.#moves.slice(0, this.#count)) positions.moveTo(move);
    return positions;
  }

  toString(): string {
    return this.positions.toString();
  }
}

/** The way of a reader, of which every moment can be told later. */
export class Trail {
  #from: TopicPositions;
  #moves: Position[] = [];

  constructor(from: TopicPositions) {
    this.#from = from.copy();
  }

  /** Where it is now. */
  get cursor(): Cursor {
    return new Cursor(this.#from, this.#moves, this.#moves.length);
  }

  moveTo(position: Position): void {
    if (this.#moves.length === MAX_MOVES) {
      this.#from = this.cursor.positions;
      this.#moves = [];
    }
    this.#moves.push(position);
  }
}
