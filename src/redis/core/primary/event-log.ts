// The messages and keyspace notifications of the last seconds, in the one order in which all subscribers get them.
//
// The log is a list in the hidden database, so it is replicated with the writes, and survives a failover. Each batch
// with events adds one entry. The primary signals each entry to the agents that follow the log. An agent that has
// missed an entry fetches it, and closes its subscribers if the log no longer has it. An entry is dropped once all
// followers have confirmed it, because a log that stays small is much cheaper to write.
//
// The list's text has the log's id and the number of its first entry, packed. An item is four bytes with the time in
// seconds since 1970, and the entry.

import type { Keyspace } from "../data/keyspace.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { pack, uint32At, uint32Text, unpack } from "../packing.js";

const LOG_KEY = "events";
/** An unconfirmed entry is kept for this long, unless the log would exceed its size. */
export const KEPT_SECONDS = 30;
const MAX_BYTES = 32 * 1_048_576;
/** An agent fetches about this many bytes of entries at once. */
const FETCHED_BYTES = 1_048_576;
/** A follower confirms its position after this many bytes of entries, and the log is trimmed as often. */
export const CONFIRMED_BYTES = 256 * 1_024;

export class EventLog {
  /** The bytes of the log, which do not count against `maxBytes`. */
  bytes: number;
  /** When the log needs its next {@link trim}. */
  dueAtMs: number;
  readonly #keyspace: Keyspace;
  readonly #maxBytes: number;
  /** For each follower, the number of the last entry that it has confirmed. */
  readonly #followers = new Map<string, number>();
  #trimAtBytes = 0;
  /**
   * Until this entry is dropped, a follower that has reported only to an earlier primary can still catch up. It is 0 if
   * there was no such follower, because the first follower creates the log.
   */
  readonly #unknownUntil: number;

  constructor(keyspace: Keyspace, storeBytes: number) {
    this.#keyspace = keyspace;
    this.#maxBytes = Math.min(MAX_BYTES, storeBytes / 4);
    this.bytes = 0;
    const value = this.#value;
    this.#unknownUntil = value === undefined ? 0 : positionOf(value)[1] + value.size;
    this.dueAtMs = value === undefined ? Infinity : 0;
  }

  /** The number of the last entry, or 0. */
  get lastNumber(): number {
    const value = this.#value;
    return value === undefined ? 0 : positionOf(value)[1] + value.size - 1;
  }

  /** Returns the log, which it creates if necessary. Only a batch that may write can call it. */
  open(): Value {
    const value = this.#value ?? this.#keyspace.create(HIDDEN_DATABASE, LOG_KEY, "list");
    value.text ||= pack([String(this.#keyspace.newId()), "1"]);
    return value;
  }

  /** Returns the log's id, and the entry's number. */
  append(entry: string): [id: string, number: string] {
    const value = this.open();
    value.sequence(0).push(uint32Text(Math.floor(this.#keyspace.nowMs / 1_000)) + entry);
    if (this.dueAtMs === Infinity || value.sequence(0).bytes > this.#trimAtBytes) this.trim();
    this.bytes = value.sequence(0).bytes;
    const [id, first] = positionOf(value);
    return [id, String(first + value.size - 1)];
  }

  /**
   * Answers an agent that has the entries up to `last` of the log `knownId`. Returns the log's id, its last number, the
   * number after which the returned entries begin, and those entries. Without a position, it returns no entries.
   */
  fetch(follower: string, knownId: string | undefined, last: number): string[] {
    const value = this.#value;
    const [id, first] = value === undefined ? ["", 1] : positionOf(value);
    const end = first + (value?.size ?? 0) - 1;
    const isContinued = knownId === id && last >= first - 1 && last <= end;
    const after = isContinued ? last : end;
    this.#followers.set(follower, after);
    const found = [id, String(end), String(after)];
    let bytes = 0;
    for (const item of value?.sequence(0).from(after + 1 - first) ?? []) {
      found.push(item.slice(4));
      bytes += item.length;
      if (bytes >= FETCHED_BYTES) break;
    }
    return found;
  }

  unfollow(follower: string): void {
    this.#followers.delete(follower);
  }

  /**
   * Drops the confirmed and the old entries. A log that is too large loses an eighth more than it must, but never its
   * last entry.
   */
  trim(): void {
    const value = this.#value;
    this.dueAtMs = Infinity;
    if (value === undefined) return;
    const entries = value.sequence(0);
    const { nowMs } = this.#keyspace;
    let excess = entries.bytes > this.#maxBytes ? entries.bytes - 0.875 * this.#maxBytes : 0;
    const [id, first] = positionOf(value);
    const confirmed = this.#lastConfirmed(first);
    let count = 0;
    for (const item of entries.from(0)) {
      const isOld = uint32At(item, 0) + KEPT_SECONDS < nowMs / 1_000;
      const isNeeded = !isOld && first + count > confirmed;
      if (isNeeded && (excess <= 0 || count === entries.size - 1)) break;
      excess -= item.length;
      count += 1;
    }
    if (count > 0) {
      entries.splice(0, count);
      value.text = pack([id, String(first + count)]);
    }
    this.bytes = entries.bytes;
    this.#trimAtBytes = Math.min(this.#maxBytes, this.bytes + CONFIRMED_BYTES);
    if (entries.size > 0) this.dueAtMs = nowMs + 2_000;
  }

  /**
   * Returns the number of the last entry that every follower has. A follower that has missed a dropped entry cannot
   * catch up, so it no longer counts.
   */
  #lastConfirmed(first: number): number {
    for (const [follower, last] of this.#followers)
      if (last < first - 1) this.#followers.delete(follower);
    const lastUnknown = first <= this.#unknownUntil ? 0 : Infinity;
    return Math.min(lastUnknown, ...this.#followers.values());
  }

  get #value(): Value | undefined {
    return this.#keyspace.peek(HIDDEN_DATABASE, LOG_KEY);
  }
}

function positionOf({ text }: Value): [id: string, first: number] {
  const [id = "", first] = unpack(text);
  return [id, Number(first)];
}
