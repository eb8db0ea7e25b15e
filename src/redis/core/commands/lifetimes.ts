// The commands for the lifetime of a key of any type.

import type { Value } from "../data/value.js";
import { exactOf, type Integer, isInteger, narrowed } from "../numbers.js";
import { fail } from "../replies.js";
import type { Commands, Run } from "./command.js";
import type { Session } from "./session.js";

export interface TimeUnit {
  readonly unitMs: number;
  readonly isAbsolute: boolean;
}

export const SECONDS: TimeUnit = { unitMs: 1_000, isAbsolute: false };
export const MILLISECONDS: TimeUnit = { unitMs: 1, isAbsolute: false };
export const UNIX_SECONDS: TimeUnit = { unitMs: 1_000, isAbsolute: true };
export const UNIX_MILLISECONDS: TimeUnit = { unitMs: 1, isAbsolute: true };

/** Below this, a number holds the sum of a duration and the present time exactly. */
const SMALL_MS = 2 ** 52;
const CONDITIONS = ["nx", "xx", "gt", "lt"];

function failExpiry({ name }: Session): never {
  fail(`invalid expire time in '${name}' command`);
}

function expiryOf(db: Session, { unitMs, isAbsolute }: TimeUnit, amount: Integer): Integer {
  const baseMs = isAbsolute ? 0 : db.nowMs;
  if (typeof amount === "number" && Math.abs(amount * unitMs) < SMALL_MS)
    return baseMs + amount * unitMs;
  const amountMs = BigInt(amount) * BigInt(unitMs);
  const atMs = BigInt(baseMs) + amountMs;
  return isInteger(amountMs) && isInteger(atMs) ? narrowed(atMs) : failExpiry(db);
}

/** Parses the lifetime of a command such as SET, and returns the time of its end. */
export function positiveExpiryOf(db: Session, unit: TimeUnit, text: string): Integer {
  const amount = exactOf(text);
  return amount > 0 ? expiryOf(db, unit, amount) : failExpiry(db);
}

/** Like {@link positiveExpiryOf}, for a field, whose lifetime may be 0. */
export function fieldExpiryOf(db: Session, unit: TimeUnit, text: string): Integer {
  const amount = exactOf(text);
  return amount >= 0 ? expiryOf(db, unit, amount) : failExpiry(db);
}

export function setExpiry(db: Session, value: Value, atMs: Integer): void {
  value.expiresAtMs = atMs;
  db.notify("generic", "expire", value.address.key);
}

export function expireOrDelete(db: Session, value: Value, atMs: Integer): void {
  if (atMs > db.nowMs) setExpiry(db, value, atMs);
  else db.keyspace.expire(value);
}

/** Removes a lifetime, and returns whether there was one. */
export function persist(db: Session, value: Value | undefined): boolean {
  if (value?.expiresAtMs === undefined) return false;
  value.expiresAtMs = undefined;
  db.notify("generic", "persist", value.address.key);
  return true;
}

export function conditionsOf(words: readonly string[]): string[] {
  const conditions = words.map((word) => {
    const condition = word.toLowerCase();
    return CONDITIONS.includes(condition) ? condition : fail(`Unsupported option ${word}`);
  });
  if (conditions.includes("nx") && conditions.some((condition) => condition !== "nx"))
    fail("NX and XX, GT or LT options at the same time are not compatible");
  if (conditions.includes("gt") && conditions.includes("lt"))
    fail("GT and LT options at the same time are not compatible");
  return conditions;
}

export function isMet(condition: string, oldMs: Integer | undefined, newMs: Integer): boolean {
  if (condition === "nx") return oldMs === undefined;
  if (condition === "xx") return oldMs !== undefined;
  return condition === "gt" ? newMs > (oldMs ?? Infinity) : newMs < (oldMs ?? Infinity);
}

function expire(unit: TimeUnit): Run {
  return (db, args) => {
    const conditions = conditionsOf(args.slice(2));
    const atMs = expiryOf(db, unit, exactOf(args[1]));
    const value = db.find(args[0]);
    if (value === undefined) return 0;
    for (const condition of conditions) if (!isMet(condition, value.expiresAtMs, atMs)) return 0;
    expireOrDelete(db, value, atMs);
    return 1;
  };
}

/** Converts an expiry time to the reply of a command such as TTL. */
export function timeIn(
  { unitMs, isAbsolute }: TimeUnit,
  atMs: Integer | undefined,
  nowMs: number,
): Integer {
  if (atMs === undefined) return -1;
  const baseMs = isAbsolute ? 0 : nowMs;
  if (typeof atMs === "number" && atMs < SMALL_MS) return Math.round((atMs - baseMs) / unitMs);
  const unit = BigInt(unitMs);
  return narrowed((BigInt(atMs) - BigInt(baseMs) + unit / 2n) / unit);
}

function timeLeft(unit: TimeUnit): Run {
  return (db, [key]) => {
    const value = db.keyspace.inspect(db.database, key);
    return value === undefined ? -2 : timeIn(unit, value.expiresAtMs, db.nowMs);
  };
}

export const LIFETIME_COMMANDS: Commands = {
  expire: expire(SECONDS),
  pexpire: expire(MILLISECONDS),
  expireat: expire(UNIX_SECONDS),
  pexpireat: expire(UNIX_MILLISECONDS),
  ttl: timeLeft(SECONDS),
  pttl: timeLeft(MILLISECONDS),
  expiretime: timeLeft(UNIX_SECONDS),
  pexpiretime: timeLeft(UNIX_MILLISECONDS),
  persist: (db, [key]) => Number(persist(db, db.find(key))),
};
