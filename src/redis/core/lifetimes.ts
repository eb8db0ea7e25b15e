// The commands for a key of any type: its existence and its lifetime.

import { type Cell, type Expiry, type KeyCommand, type KeyCommands, read, write } from "./cell.js";
import { integerOf, isInteger } from "./numbers.js";
import { fail } from "./replies.js";

/** The ways to state a lifetime, by their names as options of SET. */
export const TIME_UNITS = {
  ex: { unitMs: 1_000n, isAbsolute: false },
  px: { unitMs: 1n, isAbsolute: false },
  exat: { unitMs: 1_000n, isAbsolute: true },
  pxat: { unitMs: 1n, isAbsolute: true },
} as const;

export type TimeUnit = keyof typeof TIME_UNITS;

export function expiryOf(cell: Cell, unit: TimeUnit, amount: bigint): Expiry {
  const { unitMs, isAbsolute } = TIME_UNITS[unit];
  const atMs = amount * unitMs + (isAbsolute ? 0n : cell.nowMs);
  if (!isInteger(amount * unitMs) || !isInteger(atMs)) fail("invalid expire time");
  return { atMs, isAbsolute };
}

function expire(unit: TimeUnit): KeyCommand {
  return write(-3, (cell, [amount, ...given]) => {
    const options = given.map((word) => word.toLowerCase());
    const has = (option: string): boolean => options.includes(option);
    if (!options.every((option) => /^(nx|xx|gt|lt)$/.test(option))) fail("Unsupported option");
    if ((has("nx") && options.some((option) => option !== "nx")) || (has("gt") && has("lt")))
      fail("NX and XX, GT or LT options at the same time are not compatible");
    const expiry = expiryOf(cell, unit, integerOf(amount));
    const oldMs = cell.expiry?.atMs ?? Infinity;
    const isExcluded =
      has(cell.expiry === undefined ? "xx" : "nx") ||
      (has("gt") && expiry.atMs <= oldMs) ||
      (has("lt") && expiry.atMs >= oldMs);
    if (!cell.exists || isExcluded) return 0;
    cell.setExpiry(expiry);
    return 1;
  });
}

function timeLeft(unit: TimeUnit): KeyCommand {
  const { unitMs, isAbsolute } = TIME_UNITS[unit];
  return read(2, ({ exists, expiry, nowMs }) => {
    if (expiry === undefined) return exists ? -1 : -2;
    const leftMs = expiry.atMs - (isAbsolute ? 0n : nowMs);
    return leftMs < 0n ? 0 : (leftMs + unitMs / 2n) / unitMs;
  });
}

export const DELETE = write(2, (cell) => {
  const count = Number(cell.exists);
  cell.delete();
  return count;
});

export const EXISTS = read(2, (cell) => Number(cell.exists));

export function typeOf({ value }: Cell): string {
  if (value === undefined) return "none";
  return typeof value === "string" ? "string" : value.type;
}

export const LIFETIME_COMMANDS: KeyCommands = {
  type: read(2, (cell) => ({ type: "status", text: typeOf(cell) })),
  expire: expire("ex"),
  pexpire: expire("px"),
  expireat: expire("exat"),
  pexpireat: expire("pxat"),
  ttl: timeLeft("ex"),
  pttl: timeLeft("px"),
  expiretime: timeLeft("exat"),
  pexpiretime: timeLeft("pxat"),
  persist: write(2, (cell) => {
    if (cell.expiry === undefined) return 0;
    cell.setExpiry(undefined);
    return 1;
  }),
};
