// A value of the type stream. This layout is part of stored format 2. `stream-id.ts` defines the 16 bytes of an id.
//
// The value's text is empty in a new stream. Later it is the last id, the highest id that XDEL has deleted, and eight
// bytes that count the entries ever added. Each sequence is sorted by bytes. Names are packed, and times are decimal
// milliseconds since 1970.
//
// 0. Entries: the id, and the packed fields and values.
// 1. Groups: the name, the last delivered id, and the decimal count of entries read, which is -1 if it is unknown.
// 2. Consumers: the group's name, the consumer's name, and the time at which it was last seen.
// 3. Pending entries: the group's name, the id, and three packed texts: the consumer's name, the time of the last
//    delivery, and the decimal count of deliveries.
// 4. An index of the pending entries: the group's name, the consumer's name, and the id.

import { pack } from "../packing.js";
import type { Sequence } from "./sequence.js";
import { halfAt, halfOf, ID_BYTES, MIN_HALF, MIN_ID, stepped } from "./stream-id.js";
import type { Value } from "./value.js";

export const SEQUENCES = { entries: 0, groups: 1, consumers: 2, pending: 3, owned: 4 } as const;
/** It sorts after every byte. So a prefix with this ending sorts after all items that have the prefix. */
export const AFTER_BYTES = "\u0100";
/** A count of entries that cannot be derived, because entries were deleted or a group was moved. */
export const UNKNOWN_COUNT = -1n;

const NEW_HEADER = MIN_ID + MIN_ID + MIN_HALF;
const ADDED_AT = 2 * ID_BYTES;
/** The default limits of a node of Redis's streams. */
const NODE = { entries: 100, bytes: 4_096 };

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

  /** About how many entries Redis would keep in one node. It is the step in which `~` trims. */
  get nodeSize(): number {
    const { size, bytes } = this.entries;
    if (size === 0) return NODE.entries;
    return Math.max(1, Math.min(NODE.entries, Math.floor((NODE.bytes * size) / bytes)));
  }

  setHeader(lastId: string, maxDeletedId: string, entriesAdded: bigint): void {
    this.value.text = lastId + maxDeletedId + halfOf(entriesAdded);
  }

  append(id: string, fields: readonly string[]): void {
    const added = stepped(this.#header.slice(ADDED_AT), 1) ?? MIN_HALF;
    this.entries.push(id + pack(fields));
    this.value.text = id + this.maxDeletedId + added;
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
    if (id > this.maxDeletedId) this.setHeader(this.lastId, id, this.entriesAdded);
    return true;
  }

  /** Returns the index of the first entry whose id is greater. */
  indexAfter(id: string): number {
    return id >= this.lastId ? this.size : this.entries.rankOf(id + AFTER_BYTES);
  }

  /** Returns a group's progress after it has read the next entry, which has this id. */
  advanced({ entriesRead }: Progress, id: string): Progress {
    if (entriesRead !== UNKNOWN_COUNT && !this.#hasGapFrom(id))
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

  /** Whether XDEL has removed an entry that would be neither before `id` nor before the first entry. */
  #hasGapFrom(id: string): boolean {
    const deleted = this.maxDeletedId;
    return deleted >= id && this.size > 0 && deleted >= this.firstId;
  }

  /** Counts the entries ever added with an id up to this one. As in Redis, that is known only at the stream's ends. */
  #addedUpTo(id: string): bigint {
    const { entriesAdded, lastId, firstId, size } = this;
    if (entriesAdded === 0n) return 0n;
    if (id > lastId) return UNKNOWN_COUNT;
    if (id === lastId || size === 0) return entriesAdded;
    if (id > firstId || this.#hasGapFrom(firstId)) return UNKNOWN_COUNT;
    return entriesAdded - BigInt(id === firstId ? size - 1 : size);
  }
}
