// A record as one string, which takes half the memory of an object: four numbers, a flag, a fifth number if the flag
// is set, and the value.

import type { StoreRecord } from "./store-record.js";

const NUMBER_LENGTH = 7;
const STAMP_AT = 0;
const TOUCHED_AT = NUMBER_LENGTH;
const EXPIRY_AT = 2 * NUMBER_LENGTH;
const TERM_AT = 3 * NUMBER_LENGTH;
const FLAG_AT = 4 * NUMBER_LENGTH;
const GUESS_AT = FLAG_AT + 1;

export function pack(record: StoreRecord): string {
  const { stamp, touched, expiresAtMs, term, guessedSince, value = "" } = record;
  const guess = guessedSince === 0 ? "-" : `+${textOf(guessedSince)}`;
  // Unlike `+`, `join` makes a flat string.
  return [textOf(stamp), textOf(touched), textOf(expiresAtMs), textOf(term), guess, value].join("");
}

export function unpack(
  kind: StoreRecord["kind"],
  shard: number,
  key: string,
  packed: string,
): StoreRecord {
  const isGuess = packed[FLAG_AT] === "+";
  return {
    kind,
    shard,
    key,
    stamp: numberAt(packed, STAMP_AT),
    touched: numberAt(packed, TOUCHED_AT),
    term: numberAt(packed, TERM_AT),
    guessedSince: isGuess ? numberAt(packed, GUESS_AT) : 0,
    value: kind === "value" ? packed.slice(GUESS_AT + (isGuess ? NUMBER_LENGTH : 0)) : undefined,
    expiresAtMs: expiryIn(packed),
  };
}

export function expiryIn(packed: string): number {
  return numberAt(packed, EXPIRY_AT);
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

function numberAt(packed: string, start: number): number {
  let value = 0;
  for (let at = start; at < start + NUMBER_LENGTH; at += 1) {
    value = value * 256 + packed.charCodeAt(at);
  }
  return value;
}
