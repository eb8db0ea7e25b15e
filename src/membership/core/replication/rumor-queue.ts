// Queues outgoing rumors. Each rumor is sent once over every overlay link, except the links on which it arrived. When
// the peer is idle, rumors are sent in the next event-loop iteration, and under load usually within two milliseconds.
// The delay lets several rumors share a frame, and lets us skip a link on which the same rumor arrives in the meantime.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { RUMOR_FLUSH_MS, RUMOR_QUIET_MS } from "../../../base/core/timing/native-timing.js";
import type { SentRecord } from "../table/member-record.js";

/**
 * When an idle peer has a single rumor to forward, the rumor is first sent to only this many neighbours, and to the
 * remaining neighbours later. The number is above 1, because the rumor would otherwise travel around the ring of peers
 * one hop at a time.
 */
const AHEAD_COUNT = 2;

/** The flags that apply to all rumors in a frame. Only rumors with the same flags can share a frame. */
export interface RumorKind {
  /** True if this peer is the origin of the rumors, and false if it forwards them. */
  readonly first: boolean;
  /**
   * True if the rumors report failures that are not confirmed yet, so that the accused members still have time to
   * refute them.
   */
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
  /** The neighbours that are known to have the rumor already. */
  readonly knownBy: Set<string>;
  readonly addedAtMs: number;
  /** The rumor's age when it was queued, if known. */
  ageMs: number | undefined;
}

/** The rumors to send to one neighbour. */
export interface RumorBatch extends RumorKind {
  readonly records: readonly SentRecord[];
  /** The age of each rumor. */
  readonly agesMs: readonly (number | undefined)[];
}

/** The rumors that are waiting to be sent. Only the newest rumor about each member is kept. */
export class RumorQueue {
  readonly #rumors = new Map<string, Rumor>();
  readonly #limit: number;
  /** When the next flush is due, or undefined if none is scheduled. */
  flushAtMs: number | undefined;
  #flushedAtMs = Number.NEGATIVE_INFINITY;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#rumors.size;
  }

  /**
   * Queues a changed member record as a rumor. `from` is the neighbour that sent it, or undefined if the change
   * originated here. If the queue is full, the oldest rumor is dropped, and the periodic anti-entropy exchanges repair
   * the loss. The rumor is sent `pauseMs` after the last flush, or earlier together with a more urgent rumor.
   */
  add(
    record: SentRecord,
    from: string | undefined,
    unconfirmed: boolean,
    now: number,
    pauseMs = RUMOR_FLUSH_MS,
  ): void {
    // The new rumor replaces any queued rumor about the same member. If one is queued, the caller must pass the whole
    // record and not a delta, because the replaced changes would otherwise be lost.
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

  /** Returns the record about the member at `address` that is waiting to be gossiped, if there is one. */
  waiting(address: string): SentRecord | undefined {
    return this.#rumors.get(address)?.record;
  }

  /** Sets the age of the rumor that was just added for a member. */
  noteAge(address: string, ageMs: number): void {
    const rumor = this.#rumors.get(address);
    if (rumor !== undefined) rumor.ageMs = ageMs;
  }

  /**
   * Records that neighbour `by` already has the queued rumor about `address`, so that we do not send the rumor to that
   * neighbour.
   */
  noteKnown(address: string, by: string): void {
    this.#rumors.get(address)?.knownBy.add(by);
  }

  /**
   * True if the queue holds exactly one rumor, which came from another peer and is due now, and nothing was sent
   * recently. Only in that case is a rumor sent early to a few neighbours (see `takeAhead`). Under load, it is more
   * efficient to batch rumors into frames.
   */
  isLone(now: number): boolean {
    if (this.flushAtMs !== now || this.#rumors.size > 1) return false;
    const [rumor] = this.#rumors.values();
    return rumor?.first === false && now - this.#flushedAtMs >= RUMOR_QUIET_MS;
  }

  /**
   * Sends a rumor early to a few neighbours, when it is the only rumor in the queue. Yields a batch for each of the
   * first `AHEAD_COUNT` neighbours that lack the rumor. The rumor stays queued for the remaining neighbours, but no
   * flush is scheduled.
   */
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

/**
 * Builds the batch of those `rumors` that the neighbour does not have yet. All `rumors` must have the same flags.
 * Returns undefined if the neighbour has them all.
 */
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
