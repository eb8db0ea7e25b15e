// A value of the type stream. This layout is part of stored format 2. `stream-id.ts` defines the 16 bytes of an id.
//
// The value's text is empty in a new stream. Later it is the last id, the highest id that XDEL has deleted, eight
// bytes that count the entries ever added, and the summary of the last node, as `stream-nodes.ts` defines it. Each
// sequence is sorted by bytes. Names are packed, and times are decimal milliseconds since 1970.
//
// 0. Entries: the id, and the packed fields and values.
// 1. Groups: the name, the last delivered id, and the decimal count of entries read, which is -1 if it is unknown.
// 2. Consumers: the group's name, the consumer's name, and the time at which it was last seen.
// 3. Pending entries: the group's name, the id, and three packed texts: the consumer's name, the time of the last
//    delivery, and the decimal count of deliveries.
// 4. An index of the pending entries: the group's name, the consumer's name, and the id.
// 5. The id at which each node begins, except the first node. No node is empty.
// 6. The consumers that got no entry when they were last seen: the group's name, the consumer's name, and the time at
//    which it last got one, or -1. Format 3 has added this sequence.

import { pack } from "../packing.js";
import type { Sequence } from "./sequence.js";
import { HALF_BYTES, halfAt, halfOf, ID_BYTES, MIN_HALF, MIN_ID, stepped } from "./stream-id.js";
import { lastNodeAfter } from "./stream-nodes.js";
import type { Value } from "./value.js";

export const SEQUENCES = {
  entries: 0,
  groups: 1,
  consumers: 2,
  pending: 3,
  owned: 4,
  nodes: 5,
  inactive: 6,
} as const;
/** It sorts after every byte. So a prefix with this ending sorts after all items that have the prefix. */
export const AFTER_BYTES = "\u0100";
/** A count of entries that cannot be derived, because entries were deleted or a group was moved. */
export const UNKNOWN_COUNT = -1n;

const NEW_HEADER = MIN_ID + MIN_ID + MIN_HALF;
const ADDED_AT = 2 * ID_BYTES;
const LAST_NODE_AT = ADDED_AT + HALF_BYTES;

/** How far a group has read. */
export interface Progress {
  readonly lastId: string;
  readonly entriesRead: bigint;
}

/** A view of a value. It has no state, so it is cheap to create. */
export class Stream {
  readonly value: Value;
  readonly entries: Sequence;

  constructor(value: Value) {
    this.value = value;
    this.entries = value.sequence(SEQUENCES.entries);
  }

  get size(): number {
    return this.entries.size;
  }

  /** The first entry's id, or 0-0. */
  get firstId(): string {
    return this.entries.at(0)?.slice(0, ID_BYTES) ?? MIN_ID;
  }

  /** Each new id must be greater than this id, whose entry may have been deleted. */
  get lastId(): string {
    return this.#header.slice(0, ID_BYTES);
  }

  get maxDeletedId(): string {
    return this.#header.slice(ID_BYTES, ADDED_AT);
  }

  get entriesAdded(): bigint {
    return BigInt(halfAt(this.#header, ADDED_AT));
  }

  get nodeCount(): number {
    return this.size === 0 ? 0 : this.#nodeStarts.size + 1;
  }

  setHeader(lastId: string, maxDeletedId: string, entriesAdded: bigint): void {
    this.value.text = lastId + maxDeletedId + halfOf(entriesAdded) + this.#lastNode;
  }

  append(id: string, fields: readonly string[], nodeEntries: number): void {
    const added = stepped(this.#header.slice(ADDED_AT, LAST_NODE_AT), 1) ?? MIN_HALF;
    const node = lastNodeAfter(this.#lastNode, id, fields, nodeEntries);
    if (this.size > 0 && node.startsWith(id)) this.#nodeStarts.push(id);
    this.entries.push(id + pack(fields));
    this.value.text = id + this.maxDeletedId + added + node;
  }

  /** Rounds `count` down to a boundary between nodes, so that an approximate trim removes only whole nodes. */
  countInWholeNodes(count: number): number {
    const next = this.entries.at(count);
    if (next === undefined) return count;
    const start = this.#nodeStarts.at(this.#nodeOf(next) - 1);
    return start === undefined ? 0 : this.entries.rankOf(start);
  }

  removeFirst(count: number): void {
    this.entries.splice(0, count);
    this.#nodeStarts.splice(0, this.#nodeOf(this.entries.at(0) ?? this.lastId));
  }

  /** Returns the entry as it is stored. */
  find(id: string): string | undefined {
    const entry = this.entries.at(this.entries.rankOf(id));
    return entry?.startsWith(id) ? entry : undefined;
  }

  /** Returns whether the entry existed. */
  delete(id: string): boolean {
    const index = this.entries.rankOf(id);
    if (!this.entries.at(index)?.startsWith(id)) return false;
    this.entries.splice(index, 1);
    this.#dropIfEmpty(this.#nodeOf(id));
    if (id > this.maxDeletedId) this.setHeader(this.lastId, id, this.entriesAdded);
    return true;
  }

  /** Returns the index of the first entry whose id is greater. */
  indexAfter(id: string): number {
    return id >= this.lastId ? this.size : this.entries.rankOf(id + AFTER_BYTES);
  }

  /** Returns a group's progress after it has read the next entry, which has this id. */
  advanced({ lastId, entriesRead }: Progress, id: string): Progress {
    if (entriesRead !== UNKNOWN_COUNT && lastId >= this.firstId && !this.#hasGapFrom(lastId))
      return { lastId: id, entriesRead: entriesRead + 1n };
    return { lastId: id, entriesRead: this.#addedUpTo(id) };
  }

  /** Returns the number of entries that a group has yet to read, if the counters tell it. */
  lagOf({ lastId, entriesRead }: Progress): bigint | undefined {
    const added = this.entriesAdded;
    if (added === 0n) return 0n;
    if (entriesRead !== UNKNOWN_COUNT && !this.#hasGapFrom(lastId)) return added - entriesRead;
    const read = this.#addedUpTo(lastId);
    return read === UNKNOWN_COUNT ? undefined : added - read;
  }

  get #header(): string {
    return this.value.text || NEW_HEADER;
  }

  get #nodeStarts(): Sequence {
    return this.value.sequence(SEQUENCES.nodes);
  }

  get #lastNode(): string {
    return this.size === 0 ? "" : this.#header.slice(LAST_NODE_AT);
  }

  /** Returns the index of the node for an entry, or for an id. */
  #nodeOf(entry: string): number {
    return this.#nodeStarts.rankOf(entry.slice(0, ID_BYTES) + AFTER_BYTES);
  }

  #dropIfEmpty(node: number): void {
    const starts = this.#nodeStarts;
    const first = this.entries.at(this.entries.rankOf(starts.at(node - 1) ?? MIN_ID));
    if (first !== undefined && this.#nodeOf(first) === node) return;
    // If the last node has become empty, clear its summary. The previous node was full, so the next entry starts a new
    // node.
    if (node === starts.size) this.value.text = this.#header.slice(0, LAST_NODE_AT);
    starts.splice(Math.max(0, node - 1), 1);
  }

  /** Whether XDEL has left a gap at or after `id`. */
  #hasGapFrom(id: string): boolean {
    const deleted = this.maxDeletedId;
    return deleted >= id && deleted !== MIN_ID && this.size > 0;
  }

  /** Counts the entries ever added with an id up to this one. As in Redis, that is known only at the stream's ends. */
  #addedUpTo(id: string): bigint {
    const { entriesAdded, lastId, firstId, size } = this;
    if (entriesAdded === 0n) return 0n;
    if (id > lastId) return UNKNOWN_COUNT;
    if (size === 0) return entriesAdded;
    if (id !== MIN_ID && id < this.maxDeletedId) return UNKNOWN_COUNT;
    if (id === lastId) return entriesAdded;
    if (id > firstId || this.#hasGapFrom(firstId)) return UNKNOWN_COUNT;
    return entriesAdded - BigInt(id === firstId ? size - 1 : size);
  }
}
