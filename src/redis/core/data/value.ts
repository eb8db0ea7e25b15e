// The value of one Redis key while the primary works on it: its type, its lifetime, a text and some sequences.

import type { Integer } from "../numbers.js";
import { detached, packOne, unpack } from "../packing.js";
import type { MemoryMeter } from "./memory-meter.js";
import { type PageStorage, Sequence } from "./sequence.js";
import { expiryIn, headMarkOf, isHashed, type Type, typeIn } from "./stored-format.js";

export interface ValueHost extends PageStorage {
  /** Called at each change, before the value is marked as dirty. */
  onChanged(value: Value): void;
  /** Called after the write of a head in which only the lifetime has changed, to a longer one. */
  onProlonged(): void;
}

/** Where a value is kept. */
export interface Address {
  readonly database: number;
  readonly key: string;
  readonly headKey: string;
}

/** Every change is saved at the end of the batch, and counts for WATCH. */
export class Value {
  readonly type: Type;
  address: Address;
  isDirty = false;
  readonly #host: ValueHost;
  #expiresAtMs: Integer | undefined;
  /** Whether the only unsaved change is a longer lifetime. */
  #isOnlyProlonged = false;
  #text = "";
  #sequences: Sequence[] = [];

  constructor(host: ValueHost, address: Address, type: Type) {
    this.#host = host;
    this.address = address;
    this.type = type;
  }

  static decode(host: ValueHost, address: Address, head: string): Value {
    const value = new Value(host, address, typeIn(head));
    const fields = unpack(head, 1);
    value.#expiresAtMs = expiryIn(head);
    const textAt = Number(value.#expiresAtMs !== undefined) + Number(isHashed(address.headKey));
    value.#text = fields[textAt] as string;
    for (let at = textAt + 1; at < fields.length; at += 1)
      value.#sequences.push(new Sequence(host, value, fields[at] as string));
    return value;
  }

  /** In milliseconds since 1970. */
  get expiresAtMs(): Integer | undefined {
    return this.#expiresAtMs;
  }

  set expiresAtMs(atMs: Integer | undefined) {
    const isLonger = (atMs ?? Infinity) >= (this.#expiresAtMs ?? Infinity);
    const isOnlyProlonged = isLonger && (this.#isOnlyProlonged || !this.isDirty);
    this.#expiresAtMs = atMs;
    this.onChanged();
    this.#isOnlyProlonged = isOnlyProlonged;
  }

  /** A text of at most 32 KiB in the head record. Its meaning depends on the type. */
  get text(): string {
    return this.#text;
  }

  set text(text: string) {
    this.#host.meter.keep(
      this.isDirty ? Math.max(0, text.length - this.#text.length) : text.length,
    );
    this.#text = text;
    this.onChanged();
  }

  get meter(): MemoryMeter {
    return this.#host.meter;
  }

  get sequences(): readonly Sequence[] {
    return this.#sequences;
  }

  /** The number of items of a list, a set, a sorted set, a hash or a stream. */
  get size(): number {
    return this.sequence(0).size;
  }

  /** Returns one of the value's sequences. Each begins empty. */
  sequence(index: number): Sequence {
    while (this.#sequences.length <= index)
      this.#sequences.push(new Sequence(this.#host, this, ""));
    return this.#sequences[index] as Sequence;
  }

  onChanged(): void {
    this.#host.onChanged(this);
    this.isDirty = true;
    this.#isOnlyProlonged = false;
  }

  /** Writes the changed pages and the head record. */
  save(): void {
    const { key, headKey } = this.address;
    const atMs = this.#expiresAtMs;
    let head = headMarkOf(this.type, atMs !== undefined);
    if (atMs !== undefined) head += packOne(String(atMs));
    if (isHashed(headKey)) head += packOne(key);
    head += packOne(this.#text);
    for (const sequence of this.#sequences) head += packOne(sequence.save());
    this.#host.write(headKey, head);
    if (this.#isOnlyProlonged) this.#host.onProlonged();
    this.isDirty = false;
  }

  /** Removes all sequences, and deletes their pages. */
  discardSequences(): void {
    if (this.#sequences.length === 0) return;
    for (const sequence of this.#sequences) sequence.discard();
    this.#sequences = [];
  }

  /**
   * Frees the decoded items, and keeps the page indexes. It also copies the value's strings, because a slice would keep
   * its whole request alive.
   */
  unload(): void {
    const { database, key, headKey } = this.address;
    this.address = { database, key: detached(key), headKey: detached(headKey) };
    this.#text = detached(this.#text);
    for (const sequence of this.#sequences) sequence.unload();
  }
}
