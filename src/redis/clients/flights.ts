// One connection's lanes that are in flight. A position counts all commands since the connection began.
//
// Reads have no receipts, so after a failover the primary runs them again, perhaps after the connection's later writes.
// A lane that writes therefore repeats the reads that are still unanswered, and its receipt has their replies too.
//
// Invariant: a lane's replies are used only if all earlier commands have been answered.

import type { Omitted } from "./omitted-reads.js";

export interface Flight<Entry> {
  readonly call: number;
  readonly isWrite: boolean;
  /** The position of the lane's first command, and the position after its last. */
  readonly start: number;
  readonly end: number;
  /** The commands that were unanswered when the lane was sent. */
  readonly entries: readonly Entry[];
  /** At the index of each read that the lane has left out, what the cache had for it. */
  readonly omitted: Omitted;
}

export class Flights<Entry> {
  /** Whether a lane has not run whole. The next one then waits until all have ended. */
  isBroken = false;
  #all: Flight<Entry>[] = [];

  get size(): number {
    return this.#all.length;
  }

  /** The position after the last command in flight, or 0. */
  get end(): number {
    return this.#all.at(-1)?.end ?? 0;
  }

  /** Returns the lane at whose end the next one begins. */
  before(isWrite: boolean): Flight<Entry> | undefined {
    return this.#all.findLast((flight) => flight.isWrite || !isWrite);
  }

  hasWriteAfter(call: number): boolean {
    return this.#all.some((flight) => flight.isWrite && flight.call > call);
  }

  add(flight: Flight<Entry>): void {
    if (this.size === 0) this.isBroken = false;
    this.#all.push(flight);
  }

  /** Removes and returns the lane of a call. */
  take(call: number): Flight<Entry> | undefined {
    const index = this.#all.findIndex((flight) => flight.call === call);
    return index < 0 ? undefined : this.#all.splice(index, 1)[0];
  }

  clear(): void {
    this.#all = [];
  }
}
