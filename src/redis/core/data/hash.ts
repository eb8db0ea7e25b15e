// A value of the type hash, whose fields can have lifetimes. This layout is part of stored format 3.
//
// Sequence 0 is a `NameMap` from each field to its text. The other two exist once a field has had a lifetime, and are
// sorted by bytes. A time is eight bytes of milliseconds since 1970, most significant first.
//
// 1. The lifetimes by field: the packed field, and its expiry time.
// 2. The lifetimes by time: the expiry time, and the field.
//
// Invariant: a field whose time has passed is absent for every method, although only `deleteExpired` must remove it.

import type { Integer } from "../numbers.js";
import { packOne } from "../packing.js";
import { type Entry, NameMap } from "./name-map.js";
import { HALF_BYTES, halfAt, halfOf } from "./stream-id.js";
import type { Value } from "./value.js";

const BY_FIELD = 1;
export const BY_TIME = 2;

/** A view of a value at one time. It is cheap to create. */
export class Hash {
  readonly value: Value;
  readonly #fields: NameMap;
  readonly #nowMs: number;

  constructor(value: Value, nowMs: number) {
    this.value = value;
    this.#fields = new NameMap(value);
    this.#nowMs = nowMs;
  }

  get size(): number {
    return Math.max(0, this.#fields.size - this.expiredCount);
  }

  /** The number of fields whose time has passed, and that are still stored. */
  get expiredCount(): number {
    return hasLifetimes(this.value) ? this.value.sequence(BY_TIME).rankOf(halfOf(this.#nowMs)) : 0;
  }

  get(field: string): string | undefined {
    const text = this.#fields.get(field);
    return text === undefined || this.isExpired(field) ? undefined : text;
  }

  /** Returns the time at which a field expires, if it has a lifetime. */
  expiryOf(field: string): Integer | undefined {
    if (!hasLifetimes(this.value)) return undefined;
    const lifetimes = this.value.sequence(BY_FIELD);
    const prefix = packOne(field);
    const item = lifetimes.at(lifetimes.rankOf(prefix));
    return item?.startsWith(prefix) ? halfAt(item, prefix.length) : undefined;
  }

  /** Like a key, a field still exists in the millisecond of its expiry time. */
  isExpired(field: string): boolean {
    return (this.expiryOf(field) ?? Infinity) < this.#nowMs;
  }

  /** Leaves out the expired fields among some stored entries. */
  live(entries: Entry[]): Entry[] {
    return this.expiredCount === 0 ? entries : entries.filter(([field]) => !this.isExpired(field));
  }

  entries(): Entry[] {
    return this.live(this.#fields.entries());
  }

  /** Sets a field, which then expires at `atMs`, or never. Returns whether it is new. */
  set(field: string, text: string, atMs?: Integer): boolean {
    const oldMs = this.setExpiry(field, atMs);
    return this.#fields.set(field, text) || (oldMs ?? Infinity) < this.#nowMs;
  }

  /** Sets a field, and keeps its lifetime unless that has passed. */
  update(field: string, text: string): void {
    if (this.isExpired(field)) this.setExpiry(field, undefined);
    this.#fields.set(field, text);
  }

  /** Returns the text that the field had. */
  delete(field: string): string | undefined {
    if (this.isExpired(field)) return undefined;
    this.setExpiry(field, undefined);
    return this.#fields.delete(field);
  }

  /** Gives a field a lifetime, or none. Returns its earlier expiry time. */
  setExpiry(field: string, atMs: Integer | undefined): Integer | undefined {
    const oldMs = this.expiryOf(field);
    // A lifetime that stays the same is written again, because WATCH notices that in Valkey.
    if (oldMs === undefined && atMs === undefined) return undefined;
    const [byField, byTime] = [this.value.sequence(BY_FIELD), this.value.sequence(BY_TIME)];
    const prefix = packOne(field);
    const time = atMs === undefined ? undefined : halfOf(atMs);
    const added = time === undefined ? [] : [prefix + time];
    byField.splice(byField.rankOf(prefix), Number(oldMs !== undefined), added);
    if (oldMs !== undefined) byTime.splice(byTime.rankOf(halfOf(oldMs) + field), 1);
    if (time !== undefined) byTime.splice(byTime.rankOf(time + field), 0, [time + field]);
    return oldMs;
  }

  /** Removes up to `most` of the expired fields, and returns their number. */
  deleteExpired(most: number): number {
    const count = Math.min(most, this.expiredCount);
    for (const item of count === 0 ? [] : this.value.sequence(BY_TIME).slice(0, count)) {
      const [field] = lifetimeIn(item);
      this.setExpiry(field, undefined);
      this.#fields.delete(field);
    }
    return count;
  }
}

/** Whether a value is a hash in which a field has had a lifetime. It loads no sequence. */
export function hasLifetimes({ type, sequences }: Value): boolean {
  return type === "hash" && sequences.length > BY_TIME;
}

/** Returns the time at which the first field of a hash expires. */
export function firstExpiryOf(value: Value): Integer | undefined {
  const item = hasLifetimes(value) ? value.sequence(BY_TIME).at(0) : undefined;
  return item === undefined ? undefined : halfAt(item, 0);
}

/** Decodes an item of the lifetimes by time. */
export function lifetimeIn(item: string): [field: string, atMs: Integer] {
  return [item.slice(HALF_BYTES), halfAt(item, 0)];
}
