// The sizes at which Redis changes a value's encoding. The agent stores values in its own way, but these sizes show in
// OBJECT ENCODING, in the steps of a collection's scan, and in the entries that an approximate trim removes.

import { integerIn } from "./numbers.js";

/** Valkey's defaults. */
export const DEFAULT_THRESHOLDS = {
  "hash-max-listpack-entries": 512,
  "hash-max-listpack-value": 64,
  "hll-sparse-max-bytes": 3_000,
  "list-compress-depth": 0,
  "list-max-listpack-size": -2,
  "set-max-intset-entries": 512,
  "set-max-listpack-entries": 128,
  "set-max-listpack-value": 64,
  "stream-node-max-entries": 100,
  "zset-max-listpack-entries": 128,
  "zset-max-listpack-value": 64,
};

export type Thresholds = Readonly<typeof DEFAULT_THRESHOLDS>;

/** Returns the threshold that a setting's name stands for. Redis also accepts the older names with `ziplist`. */
export function thresholdNamed(name: string): string | undefined {
  const current = name.replace("ziplist", "listpack");
  return Object.hasOwn(DEFAULT_THRESHOLDS, current) ? current : undefined;
}

/** Returns undefined unless the text is a plain integer that the threshold allows. */
export function thresholdIn(name: string, text: string): number | undefined {
  const value = Number(integerIn(text));
  const isAllowed = value >= 0 || name === "list-max-listpack-size";
  return isAllowed && Math.abs(value) < 2 ** 31 ? value : undefined;
}
