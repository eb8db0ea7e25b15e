// Queues outgoing rumors. Each goes once over every overlay link except those that brought it. Rumors leave on
// the next turn when idle, and within two milliseconds under load. That lets several share a frame, and skips a
// link that brings the same rumor meanwhile.

import { setLatest } from "../base/latest-entries.js";
import { RUMOR_FLUSH_MS } from "../base/native-timing.js";
import type { EntryKind } from "./entry-kind.js";

/** What kind of rumors share a frame. */
export interface RumorKind {
  /** They began here. */
  readonly first: boolean;
  /** The declarations in it wait for what their subjects say. */
  readonly unconfirmed: boolean;
}

const KINDS: readonly RumorKind[] = [
  { first: true, unconfirmed: false },
  { first: false, unconfirmed: false },
  { first: true, unconfirmed: true },
  { first: false, unconfirmed: true },
];

interface Rumor<Entry> extends RumorKind {
  readonly record: Entry;
  /** Addresses by whose links it came. */
  readonly knownBy: Set<string>;
  readonly addedAtMs: number;
  /** How long it had been on its way by then; undefined where nobody knows. */
  ageMs: number | undefined;
}

/** What is to be sent to one neighbour. */
export interface RumorBatch<Entry> extends RumorKind {
  readonly records: readonly Entry[];
  /** How long each of them has been on its way. */
  readonly agesMs: readonly (number | undefined)[];
}

/** Rumors that wait to be sent, the newest of each key. */
export class RumorQueue<Entry> {
  readonly #rumors = new Map<string, Rumor<Entry>>();
  readonly #keyOf: (entry: Entry) => string;
  readonly #limit: number;
  #flushAtMs: number | undefined;
  #flushedAtMs = Number.NEGATIVE_INFINITY;

  constructor({ keyOf }: Pick<EntryKind<Entry>, "keyOf">, limit: number) {
    this.#keyOf = keyOf;
    this.#limit = limit;
  }

  get size(): number {
    return this.#rumors.size;
  }

  /** When they are to be sent; undefined when there are none. */
  get flushAtMs(): number | undefined {
    return this.#flushAtMs;
  }

  /**
   * Adds a change, which came by a link of `from` or began here. When too many wait, the oldest is
   * left to the exchanges. It leaves `pauseMs` after the last flush, or with a more urgent one.
   */
  add(
    record: Entry,
    from: string | undefined,
    unconfirmed: boolean,
    now: number,
    pauseMs = RUMOR_FLUSH_MS,
  ): void {
    const key = this.#keyOf(record);
    // Deltas of one key build on each other: the one that waits goes with the new one as a whole.
    const first = from === undefined;
    const knownBy = new Set(first ? [] : [from]);
    const ageMs = first ? 0 : undefined;
    const rumor = { record, first, unconfirmed, knownBy, addedAtMs: now, ageMs };
    setLatest(this.#rumors, key, rumor, this.#limit);
    const dueAtMs = Math.max(now, this.#flushedAtMs + pauseMs);
    this.#flushAtMs = Math.min(this.#flushAtMs ?? dueAtMs, dueAtMs);
  }

  /** All that wait. */
  *records(): Generator<Entry> {
    for (const { record } of this.#rumors.values()) yield record;
  }

  /** The rumor that waits of that key. */
  waiting(key: string): Entry | undefined {
    return this.#rumors.get(key)?.record;
  }

  /** Notes how long the rumor of that key that was just added had been on its way. */
  noteAge(key: string, ageMs: number): void {
    const rumor = this.#rumors.get(key);
    if (rumor !== undefined) rumor.ageMs = ageMs;
  }

  /** A neighbour told us of what we were about to tell it. */
  noteKnown(key: string, by: string): void {
    this.#rumors.get(key)?.knownBy.add(by);
  }

  /** Empties the queue: gives what goes to each of the neighbours, and nothing where nothing does. */
  *take(neighbours: Iterable<string>, now: number): Generator<[string, RumorBatch<Entry>]> {
    const rumors = [...this.#rumors.values()];
    this.#rumors.clear();
    this.#flushAtMs = undefined;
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

/** Those of one kind that a neighbour does not know; undefined where it knows all. */
function batchFor<Entry>(
  neighbour: string,
  rumors: readonly Rumor<Entry>[],
  now: number,
): RumorBatch<Entry> | undefined {
  const told = rumors.filter((rumor) => !rumor.knownBy.has(neighbour));
  const [rumor] = told;
  if (rumor === undefined) return undefined;
  const { first, unconfirmed } = rumor;
  const records = told.map(({ record }) => record);
  return { records, agesMs: told.map((each) => ageOf(each, now)), first, unconfirmed };
}

function ageOf({ ageMs, addedAtMs }: Rumor<unknown>, now: number): number | undefined {
  return ageMs === undefined ? undefined : ageMs + Math.max(0, now - addedAtMs);
}
