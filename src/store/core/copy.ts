// One member's copy of one shard. Copies merge by key, so they can be merged in any order, and repeatedly.

import { keyHashOf } from "../../routing/core/owner-set.js";
import { Receipts } from "./receipts.js";
import type { StoreRecord, Summary } from "./store-frames.js";
import { ITEM_BYTES } from "./store-frames.js";

export const TOMBSTONE_MS = 600_000;
/** A record is kept as one string, which takes half the memory of an object: three numbers, then the value. */
const NUMBER_LENGTH = 7;
const HEAD_LENGTH = 3 * NUMBER_LENGTH;

/** The bytes of all copies of one store at this member, and of those that it holds. */
export interface Usage {
  all: number;
  held: number;
}

/** The records of one shard. */
export class Copy {
  readonly shard: number;
  readonly receipts: Receipts;
  /** The keys that have a value. */
  keyCount = 0;
  highestStamp = 0;
  isComplete = false;
  /** Its expiries may be late, because the machine may have slept. So it counts as different from every other copy. */
  isDoubtful = false;
  readonly #usage: Usage;
  readonly #records = new Map<string, string>();
  #bytes = 0;
  #isHeld = false;
  #digest = 0;
  #since = 0;
  #floor = 0;
  #expiresAtMs = Infinity;
  #forgetsAtMs = Infinity;

  constructor(shard: number, usage: Usage) {
    this.shard = shard;
    this.#usage = usage;
    this.receipts = new Receipts(usage);
  }

  /** Keys and tombstones. */
  get size(): number {
    return this.#records.size;
  }

  get summary(): Summary {
    const { highestStamp, isComplete } = this;
    const digest = this.isDoubtful ? 0 : 1 + (this.#digest >>> 0);
    return { digest, highestStamp, isComplete, since: this.#since, floor: this.#floor };
  }

  setHeld(isHeld: boolean): void {
    this.#usage.held += (Number(isHeld) - Number(this.#isHeld)) * this.#bytes;
    this.#isHeld = isHeld;
  }

  keys(): string[] {
    return [...this.#records.keys()];
  }

  /** An expired value reads as a tombstone, which keeps an older value of another copy from returning. */
  get(key: string, clockMs: number): StoreRecord | undefined {
    const packed = this.#records.get(key);
    if (packed === undefined) return undefined;
    const expiresAtMs = numberAt(packed, 2);
    const hasValue = packed.length > HEAD_LENGTH;
    const hasExpired = hasValue && expiresAtMs !== 0 && expiresAtMs <= clockMs;
    return {
      shard: this.shard,
      key,
      stamp: numberAt(packed, 0),
      touched: numberAt(packed, 1),
      value: hasValue && !hasExpired ? packed.slice(HEAD_LENGTH) : undefined,
      expiresAtMs: hasExpired ? expiresAtMs + TOMBSTONE_MS : expiresAtMs,
    };
  }

  /** Keeps the later of the two records. Returns true if that is the given one. */
  merge(record: StoreRecord): boolean {
    const { key, stamp, touched, value, expiresAtMs } = record;
    const old = this.#records.get(key);
    const order = old === undefined ? 1 : stamp - numberAt(old, 0) || touched - numberAt(old, 1);
    this.highestStamp = Math.max(this.highestStamp, stamp, touched);
    if (order < 0) return false;
    if (value === undefined && expiresAtMs === 0) this.#put(key, old, undefined);
    else if (order > 0 || this.isDoubtful) this.#put(key, old, record);
    return order > 0;
  }

  /** Drops a key without a tombstone. Returns the record that makes a backup do the same. */
  forget(record: StoreRecord): StoreRecord {
    const forgotten = { ...record, value: undefined, expiresAtMs: 0 };
    this.merge(forgotten);
    this.#floor = Math.max(this.#floor, record.stamp);
    return forgotten;
  }

  /** Whether this copy has forgotten a later record of that key. */
  hasForgotten({ key, stamp }: StoreRecord): boolean {
    return stamp <= this.#floor && stamp > this.#since && !this.#records.has(key);
  }

  /** Drops the keys that a whole copy has forgotten. Returns true if there were any. */
  dropForgotten({ since, floor }: Summary, present: ReadonlySet<string>): boolean {
    const { size } = this;
    for (const [key, packed] of this.#records) {
      const stamp = numberAt(packed, 0);
      if (stamp > since && stamp <= floor && !present.has(key)) this.#put(key, packed, undefined);
    }
    return this.size < size;
  }

  /** To be called once this copy has all records of the other. */
  absorb({ highestStamp, isComplete, since, floor }: Summary): void {
    this.highestStamp = Math.max(this.highestStamp, highestStamp);
    if (!isComplete) return;
    this.#since = this.isComplete ? Math.min(this.#since, since) : since;
    this.#floor = Math.max(this.#floor, floor);
    this.isComplete = true;
  }

  /** Whether {@link sweep} would find something. */
  isDue(clockMs: number, forgetsUntilMs: number): boolean {
    const forgetsAtMs = this.#forgetsAtMs;
    return (
      this.#expiresAtMs <= clockMs || (forgetsAtMs < Infinity && forgetsAtMs <= forgetsUntilMs)
    );
  }

  /** Frees expired values, and forgets the tombstones that end until that time. Returns the latter. */
  sweep(clockMs: number, forgetsUntilMs: number): StoreRecord[] {
    const forgotten: StoreRecord[] = [];
    this.#expiresAtMs = Infinity;
    this.#forgetsAtMs = Infinity;
    for (const [key, packed] of this.#records) {
      const atMs = numberAt(packed, 2);
      const hasValue = packed.length > HEAD_LENGTH;
      const isDue = atMs !== 0 && atMs <= (hasValue ? clockMs : forgetsUntilMs);
      const record = isDue ? this.get(key, clockMs) : undefined;
      if (record === undefined) this.#noteExpiry(atMs, hasValue);
      else if (record.expiresAtMs <= forgetsUntilMs) forgotten.push(this.forget(record));
      else this.#put(key, packed, record);
    }
    return forgotten;
  }

  /** Gives its bytes back. The copy must not be used afterwards. */
  discard(): void {
    this.#grow(-this.#bytes);
    this.receipts.dropIdle(Infinity);
  }

  #put(key: string, old: string | undefined, record: StoreRecord | undefined): void {
    const keyHash = keyHashOf(key);
    if (old !== undefined) this.#count(key, keyHash, old, -1);
    if (record === undefined) return void this.#records.delete(key);
    const { stamp, touched, expiresAtMs, value = "" } = record;
    // Unlike `+`, `join` makes a flat string.
    const packed = [textOf(stamp), textOf(touched), textOf(expiresAtMs), value].join("");
    this.#records.set(key, packed);
    this.#count(key, keyHash, packed, 1);
    this.#noteExpiry(expiresAtMs, value !== "");
  }

  #count(key: string, keyHash: number, packed: string, sign: 1 | -1): void {
    const version = (numberAt(packed, 0) | 0) ^ Math.imul(numberAt(packed, 1) | 0, 31);
    this.#digest = (this.#digest + sign * Math.imul(keyHash | 1, version ^ keyHash)) | 0;
    if (packed.length > HEAD_LENGTH) this.keyCount += sign;
    this.#grow(sign * (ITEM_BYTES + key.length + packed.length - HEAD_LENGTH));
  }

  #grow(bytes: number): void {
    this.#bytes += bytes;
    this.#usage.all += bytes;
    if (this.#isHeld) this.#usage.held += bytes;
  }

  #noteExpiry(atMs: number, hasValue: boolean): void {
    if (!hasValue) this.#forgetsAtMs = Math.min(this.#forgetsAtMs, atMs);
    else if (atMs !== 0) this.#expiresAtMs = Math.min(this.#expiresAtMs, atMs);
  }
}

/** A whole number up to 2^53 as seven bytes, the highest first. */
function textOf(value: number): string {
  const high = Math.floor(value / 2 ** 24);
  const low = value & 0xff_ffff;
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 255,
    (high >>> 8) & 255,
    high & 255,
    low >>> 16,
    (low >>> 8) & 255,
    low & 255,
  );
}

function numberAt(packed: string, index: number): number {
  let value = 0;
  for (let at = index * NUMBER_LENGTH; at < (index + 1) * NUMBER_LENGTH; at += 1) {
    value = value * 256 + packed.charCodeAt(at);
  }
  return value;
}
