// Builders for the store's unit tests: key records, receipts (the saved results of calls, which deduplicate retries),
// and summaries of a shard copy's state.

import type { Receipt, Summary, TermMark } from "../../../src/store/core/model/store-frames.js";
import type { StoreRecord } from "../../../src/store/core/model/store-record.js";

/**
 * Builds a store record with the write timestamp `stamp`. By default it is a value of the key `k`, written by the
 * shard's first holder (term 1).
 */
export function record(stamp: number, fields: Partial<StoreRecord> = {}): StoreRecord {
  const { kind = "value" } = fields;
  const value = kind === "value" ? "v" : undefined;
  const unset = { touched: 0, used: 0, guessedSince: 0, expiresAtMs: 0 };
  return { kind, shard: 0, key: "k", stamp, term: 1, value, ...unset, ...fields };
}

export function receipt(id: number, { caller = 1, oldestId = 0, value = "" } = {}): Receipt {
  const answer = { id, value: value || undefined, version: 0, expiresAtMs: 0, isGranted: false };
  return { shard: 0, caller, oldestId, answer: { ...answer, outcome: "done" } };
}

export function mark(term: number, seen: number, forgotten = 0): TermMark {
  return { term, seen, forgotten };
}

/**
 * Builds the description of a shard copy's state that members exchange before a merge. By default it describes a
 * complete copy that has seen no writes.
 */
export function summary(fields: Partial<Summary> = {}): Summary {
  return {
    isComplete: true,
    since: 1,
    floor: 0,
    wasLost: false,
    isOld: false,
    foldedUntil: 0,
    marks: [],
    digest: undefined,
    highestStamp: 1_000,
    openTerm: 0,
    openStamp: 0,
    isRecovered: false,
    isAllSeen: false,
    ...fields,
  };
}
