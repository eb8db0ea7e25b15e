// A stream's consumer group, with its consumers and its pending entries. `stream.ts` defines how they are stored.

import { pack, packOne, unpack, unpackOne } from "../packing.js";
import type { Sequence } from "./sequence.js";
import { AFTER_BYTES, type Progress, SEQUENCES, type Stream } from "./stream.js";
import { ID_BYTES, MIN_ID } from "./stream-id.js";

/** An entry that was delivered to a consumer, and is not yet acknowledged. */
export interface Pending {
  readonly id: string;
  readonly consumer: string;
  readonly deliveredAtMs: number;
  readonly deliveries: bigint;
}

/** The items of a sorted sequence that begin with one prefix. Each continues with a key, and then a text. */
class Section {
  readonly #items: Sequence;
  readonly #prefix: string;

  constructor({ value }: Stream, sequence: keyof typeof SEQUENCES, prefix: string) {
    this.#items = value.sequence(SEQUENCES[sequence]);
    this.#prefix = prefix;
  }

  get size(): number {
    return this.#rankOf(AFTER_BYTES) - this.#rankOf("");
  }

  get(key: string): string | undefined {
    const start = this.#prefix + key;
    const item = this.#items.at(this.#rankOf(key));
    return item?.startsWith(start) ? item.slice(start.length) : undefined;
  }

  /** Returns the text that the key had. */
  set(key: string, text: string): string | undefined {
    const start = this.#prefix + key;
    const index = this.#rankOf(key);
    const item = this.#items.at(index);
    const old = item?.startsWith(start) ? item.slice(start.length) : undefined;
    if (old !== text) this.#items.splice(index, old === undefined ? 0 : 1, [start + text]);
    return old;
  }

  /** The key must exist. */
  delete(key: string): void {
    this.#items.splice(this.#rankOf(key), 1);
  }

  clear(): void {
    this.#items.splice(this.#rankOf(""), this.size);
  }

  /** Returns an item without the prefix. The index must be below `size`. */
  at(index: number): string {
    return (this.#items.at(this.#rankOf("") + index) as string).slice(this.#prefix.length);
  }

  /** Yields the items from a key on, without the prefix. The sequence must not change meanwhile. */
  *from(key: string): Generator<string> {
    for (const item of this.#items.from(this.#rankOf(key))) {
      if (!item.startsWith(this.#prefix)) return;
      yield item.slice(this.#prefix.length);
    }
  }

  /** Returns the keys, which must be packed names, in Redis's order. In the sequence, short names come first. */
  names(): string[] {
    return Array.from(this.from(""), (item) => unpackOne(item, 0)).sort();
  }

  #rankOf(key: string): number {
    return this.#items.rankOf(this.#prefix + key);
  }
}

/** A view of a group, which need not exist yet. It has no state, so it is cheap to create. */
export class Group {
  readonly stream: Stream;
  readonly name: string;
  readonly #key: string;
  readonly #groups: Section;
  readonly #consumers: Section;
  readonly #pending: Section;

  constructor(stream: Stream, name: string) {
    this.stream = stream;
    this.name = name;
    this.#key = packOne(name);
    this.#groups = new Section(stream, "groups", "");
    this.#consumers = new Section(stream, "consumers", this.#key);
    this.#pending = new Section(stream, "pending", this.#key);
  }

  static find(stream: Stream | undefined, name: string): Group | undefined {
    if (stream === undefined) return undefined;
    const group = new Group(stream, name);
    return group.#groups.get(group.#key) === undefined ? undefined : group;
  }

  static all(stream: Stream): Group[] {
    return new Section(stream, "groups", "").names().map((name) => new Group(stream, name));
  }

  static countIn(stream: Stream): number {
    return stream.value.sequence(SEQUENCES.groups).size;
  }

  get progress(): Progress {
    const text = this.#groups.get(this.#key) as string;
    return { lastId: text.slice(0, ID_BYTES), entriesRead: BigInt(text.slice(ID_BYTES)) };
  }

  /** It creates the group if necessary. */
  set progress({ lastId, entriesRead }: Progress) {
    this.#groups.set(this.#key, lastId + String(entriesRead));
  }

  get #inactive(): Section {
    return new Section(this.stream, "inactive", this.#key);
  }

  destroy(): void {
    this.#inactive.clear();
    new Section(this.stream, "owned", this.#key).clear();
    this.#pending.clear();
    this.#consumers.clear();
    this.#groups.delete(this.#key);
  }

  get consumerCount(): number {
    return this.#consumers.size;
  }

  consumers(): string[] {
    return this.#consumers.names();
  }

  /** Returns undefined if there is no such consumer. */
  seenAtMs(consumer: string): number | undefined {
    const text = this.#consumers.get(packOne(consumer));
    return text === undefined ? undefined : Number(text);
  }

  /** When the consumer last got an entry to acknowledge, or -1. It must exist. */
  activeAtMs(consumer: string): number {
    return Number(this.#inactive.get(packOne(consumer)) ?? this.seenAtMs(consumer));
  }

  /** Returns whether the consumer is new. */
  markSeen(consumer: string, nowMs: number): boolean {
    const key = packOne(consumer);
    const old = this.#consumers.set(key, String(nowMs));
    if (old === undefined || this.#inactive.get(key) === undefined)
      this.#inactive.set(key, old ?? "-1");
    return old === undefined;
  }

  /** Records that the consumer got an entry at the time when it was last seen. */
  markActive(consumer: string): void {
    const key = packOne(consumer);
    if (this.#inactive.get(key) !== undefined) this.#inactive.delete(key);
  }

  /** Deletes an existing consumer with its pending entries, and returns their number. */
  deleteConsumer(consumer: string): number {
    const owned = this.#ownedBy(consumer);
    const { size } = owned;
    for (const id of owned.from(MIN_ID)) this.#pending.delete(id);
    owned.clear();
    this.markActive(consumer);
    this.#consumers.delete(packOne(consumer));
    return size;
  }

  /** Counts the pending entries of one consumer, or of all. */
  pendingCount(consumer?: string): number {
    return (consumer === undefined ? this.#pending : this.#ownedBy(consumer)).size;
  }

  /** The index must be below the count of all pending entries. */
  pendingIdAt(index: number): string {
    return this.#pending.at(index).slice(0, ID_BYTES);
  }

  findPending(id: string): Pending | undefined {
    const text = this.#pending.get(id);
    return text === undefined ? undefined : pendingOf(id, text);
  }

  /** Yields the pending entries of one consumer, or of all, from an id on. They must not change meanwhile. */
  *pendingFrom(start: string, consumer?: string): Generator<Pending> {
    if (consumer !== undefined) {
      for (const id of this.#ownedBy(consumer).from(start)) yield this.findPending(id) as Pending;
      return;
    }
    for (const item of this.#pending.from(start))
      yield pendingOf(item.slice(0, ID_BYTES), item.slice(ID_BYTES));
  }

  /** Returns the first `count` of {@link pendingFrom}. The count must be above 0. */
  listPending(start: string, count: number, consumer?: string): Pending[] {
    const found: Pending[] = [];
    for (const pending of this.pendingFrom(start, consumer)) {
      found.push(pending);
      if (found.length >= count) break;
    }
    return found;
  }

  /** Adds or replaces a pending entry. Its consumer must exist. */
  setPending({ id, consumer, deliveredAtMs, deliveries }: Pending): void {
    const old = this.#pending.set(id, pack([consumer, String(deliveredAtMs), String(deliveries)]));
    const oldConsumer = old === undefined ? undefined : unpackOne(old, 0);
    if (oldConsumer === consumer) return;
    if (oldConsumer !== undefined) this.#ownedBy(oldConsumer).delete(id);
    this.#ownedBy(consumer).set(id, "");
  }

  /** Returns whether the entry was pending. */
  deletePending(id: string): boolean {
    const text = this.#pending.get(id);
    if (text === undefined) return false;
    this.#pending.delete(id);
    this.#ownedBy(unpackOne(text, 0)).delete(id);
    return true;
  }

  #ownedBy(consumer: string): Section {
    return new Section(this.stream, "owned", this.#key + packOne(consumer));
  }
}

function pendingOf(id: string, text: string): Pending {
  const [consumer = "", time = "", count = ""] = unpack(text);
  return { id, consumer, deliveredAtMs: Number(time), deliveries: BigInt(count) };
}
