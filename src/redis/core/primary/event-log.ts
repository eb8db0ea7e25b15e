// The messages and keyspace notifications of the last seconds, in the one order in which all subscribers get them.
//
// The log is a list in the hidden database, so it is replicated with the writes, and survives a failover. Each batch
// with events adds one entry. The primary signals each entry to the agents that follow the log. An agent that has
// missed an entry fetches it, and closes its subscribers if the log no longer has it.
//
// The list's text has the log's id and the number of its first entry, packed. An item is four bytes with the time in
// seconds since 1970, and the entry.

import type { Keyspace } from "../data/keyspace.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { pack, uint32At, uint32Text, unpack } from "../packing.js";

const LOG_KEY = "events";
/** An entry is kept for this long, unless the log would exceed its size. */
const KEPT_SECONDS = 30;
const MAX_BYTES = 32 * 1_048_576;
/** An agent fetches about this many bytes of entries at once. */
const FETCHED_BYTES = 1_048_576;

export class EventLog {
  /** The bytes of the log, which do not count against `maxBytes`. */
  bytes: number;
  /** When the log needs its next {@link trim}. */
  dueAtMs: number;
  readonly #keyspace: Keyspace;
  readonly #maxBytes: number;

  constructor(keyspace: Keyspace, storeBytes: number) {
    this.#keyspace = keyspace;
    this.#maxBytes = Math.min(MAX_BYTES, storeBytes / 4);
    this.bytes = 0;
    this.dueAtMs = this.#value === undefined ? Infinity : 0;
  }

  /** Returns the log's id, and the entry's number. */
  append(entry: string): [id: string, number: string] {
    const keyspace = this.#keyspace;
    const value = this.#value ?? keyspace.create(HIDDEN_DATABASE, LOG_KEY, "list");
    value.text ||= pack([String(keyspace.newId()), "1"]);
    value.sequence(0).push(uint32Text(Math.floor(keyspace.nowMs / 1_000)) + entry);
    if (this.dueAtMs === Infinity || value.sequence(0).bytes > this.#maxBytes) this.trim();
    this.bytes = value.sequence(0).bytes;
    const [id, first] = positionOf(value);
    return [id, String(first + value.size - 1)];
  }

  /**
   * Answers an agent that has the entries up to `last` of the log `knownId`. Returns the log's id, its last number, the
   * number after which the returned entries begin, and those entries. Without a position, it returns no entries.
   */
  fetch(knownId: string | undefined, last: number): string[] {
    const value = this.#value;
    if (value === undefined) return ["", "0", "0"];
    const [id, first] = positionOf(value);
    const end = first + value.size - 1;
    const isContinued = (knownId === id || knownId === "") && last >= first - 1 && last <= end;
    const found = [id, String(end), String(isContinued ? last : end)];
    let bytes = 0;
    for (const item of isContinued ? value.sequence(0).from(last + 1 - first) : []) {
      found.push(item.slice(4));
      bytes += item.length;
      if (bytes >= FETCHED_BYTES) break;
    }
    return found;
  }

  /** Drops the old entries. A log that is too large loses an eighth more than it must, but never its last entry. */
  trim(): void {
    const value = this.#value;
    this.dueAtMs = Infinity;
    if (value === undefined) return;
    const entries = value.sequence(0);
    const { nowMs } = this.#keyspace;
    let excess = entries.bytes > this.#maxBytes ? entries.bytes - 0.875 * this.#maxBytes : 0;
    let count = 0;
    for (const item of entries.from(0)) {
      const isOld = uint32At(item, 0) + KEPT_SECONDS < nowMs / 1_000;
      if (!isOld && (excess <= 0 || count === entries.size - 1)) break;
      excess -= item.length;
      count += 1;
    }
    if (count > 0) {
      const [id, first] = positionOf(value);
      entries.splice(0, count);
      value.text = pack([id, String(first + count)]);
    }
    this.bytes = entries.bytes;
    if (entries.size > 0) this.dueAtMs = nowMs + 2_000;
  }

  get #value(): Value | undefined {
    return this.#keyspace.peek(HIDDEN_DATABASE, LOG_KEY);
  }
}

function positionOf({ text }: Value): [id: string, first: number] {
  const [id = "", first] = unpack(text);
  return [id, Number(first)];
}
