// Queues outgoing rumors. Each goes once over every overlay link except those that brought it. Rumors leave on
// the next turn when idle, and within two milliseconds under load. That lets several share a frame, and skips a
// link that brings the same rumor meanwhile.

import { setLatest } from "../../../base/core/latest-entries.js";
import { RUMOR_FLUSH_MS, RUMOR_QUIET_MS } from "../../../base/core/native-timing.js";
import type { SentRecord } from "../table/member-record.js";

/** How many neighbours get a lone rumor ahead of the others. With one, it would travel around a ring. */
const AHEAD_COUNT = 2;

/** Only rumors of the same kind share a frame. */
export interface RumorKind {
  /** The rumors originate here. */
  readonly first: boolean;
  /** The declarations are unconfirmed, and wait for their subjects to refute them. */
  readonly unconfirmed: boolean;
}

const KINDS: readonly RumorKind[] = [
  { first: true, unconfirmed: false },
  { first: false, unconfirmed: false },
  { first: true, unconfirmed: true },
  { first: false, unconfirmed: true },
];

interface Rumor extends RumorKind {
  readonly record: SentRecord;
  /** The neighbours that sent it to us. */
  readonly knownBy: Set<string>;
  readonly addedAtMs: number;
  /** Its age when it was added, if known. */
  ageMs: number | undefined;
}

/** The rumors to send to one neighbour. */
export interface RumorBatch extends RumorKind {
  readonly records: readonly SentRecord[];
  /** The age of each rumor. */
  readonly agesMs: readonly (number | undefined)[];
}

/** Rumors that wait to be sent, the newest of each member. */
export class RumorQueue {
  readonly #rumors = new Map<string, Rumor>();
  readonly #limit: number;
  /** When they are to be sent; undefined when there are none. */
  flushAtMs: number | undefined;
  #flushedAtMs = Number.NEGATIVE_INFINITY;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#rumors.size;
  }

  /**
   * Adds a change that came from the neighbour `from`, or originated here. If the queue is full, the oldest rumor is
   * left to the exchanges. The rumor is sent `pauseMs` after the last flush, or with a more urgent one.
   */
  add(
    record: SentRecord,
    from: string | undefined,
    unconfirmed: boolean,
    now: number,
    pauseMs = RUMOR_FLUSH_MS,
  ): void {
    // This replaces the member's queued rumor. Deltas build on each other, so the caller must then pass the whole record.
    const first = from === undefined;
    const knownBy = new Set(first ? [] : [from]);
    const ageMs = first ? 0 : undefined;
    const rumor = { record, first, unconfirmed, knownBy, addedAtMs: now, ageMs };
    setLatest(this.#rumors, record.address, rumor, this.#limit);
    const dueAtMs = Math.max(now, this.#flushedAtMs + pauseMs);
    this.flushAtMs = Math.min(this.flushAtMs ?? dueAtMs, dueAtMs);
  }

  /** All queued records. */
  *records(): Generator<SentRecord> {
    for (const { record } of this.#rumors.values()) yield record;
  }

  /** The queued record of a member. */
  waiting(address: string): SentRecord | undefined {
    return this.#rumors.get(address)?.record;
  }

  /** Sets the age of the rumor that was just added for a member. */
  noteAge(address: string, ageMs: number): void {
    const rumor = this.#rumors.get(address);
    if (rumor !== undefined) rumor.ageMs = ageMs;
  }

  /** A neighbour sent us a rumor that we were about to send to it. */
  noteKnown(address: string, by: string): void {
    this.#rumors.get(address)?.knownBy.add(by);
  }

  /** True if one forwarded rumor is due after a quiet time. Under load, sharing frames saves more than going ahead. */
  isLone(now: number): boolean {
    if (this.flushAtMs !== now || this.#rumors.size > 1) return false;
    const [rumor] = this.#rumors.values();
    return rumor?.first === false && now - this.#flushedAtMs >= RUMOR_QUIET_MS;
  }

  /** Yields the lone rumor for the first neighbours that lack it. It stays queued for the others, without a deadline. */
  *takeAhead(neighbours: Iterable<string>, now: number): Generator<[string, RumorBatch]> {
    const rumors = [...this.#rumors.values()];
    this.flushAtMs = undefined;
    this.#flushedAtMs = now;
    let count = 0;
    for (const neighbour of neighbours) {
      const batch = batchFor(neighbour, rumors, now);
      if (batch === undefined) continue;
      for (const { knownBy } of rumors) knownBy.add(neighbour);
      yield [neighbour, batch];
      count += 1;
      if (count === AHEAD_COUNT) return;
    }
  }

  /** Empties the queue, and yields the batches for each neighbour. Empty batches are skipped. */
  *take(neighbours: Iterable<string>, now: number): Generator<[string, RumorBatch]> {
    const rumors = [...this.#rumors.values()];
    this.#rumors.clear();
    this.flushAtMs = undefined;
    this.#flushedAtMs = now;
    const kinds = KINDS.map(({ first, unconfirmed }) => {
      return rumors.filter((rumor) => rumor.first === first && rumor.unconfirmed === unconfirmed);
    }).filter((ofKind) => ofKind.length > 0);
    for (const neighbour of neighbours) {
      for (const ofKind of kinds) {
        const batch = batchFor(neighbour, ofKind, now);
        if (batch !== undefined) yield [neighbour, batch];
      }
    }
  }
}

/** The rumors of one kind that a neighbour does not know; undefined if it knows them all. */
function batchFor(
  neighbour: string,
  rumors: readonly Rumor[],
  now: number,
): RumorBatch | undefined {
  const told = rumors.filter((rumor) => !rumor.knownBy.has(neighbour));
  const [rumor] = told;
  if (rumor === undefined) return undefined;
  const { first, unconfirmed } = rumor;
  const records = told.map(({ record }) => record);
  return { records, agesMs: told.map((each) => ageOf(each, now)), first, unconfirmed };
}

function ageOf({ ageMs, addedAtMs }: Rumor, now: number): number | undefined {
  return ageMs === undefined ? undefined : ageMs + Math.max(0, now - addedAtMs);
}
