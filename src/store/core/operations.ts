// What each operation does to a shard: its answer, and the records that it writes.

import { fieldsIn, fieldsText } from "../../base/core/json-fields.js";
import { ENCODINGS } from "../../base/core/payload.js";
import { pageAt } from "../../mesh/core/transfer-window.js";
import { TOMBSTONE_MS } from "./copy.js";
import type { Answer, Call, Operation, StoreRecord } from "./store-frames.js";
import { clockAt, FRAME_BYTES, sizeOf } from "./store-frames.js";

/** The first byte of a value in JSON. */
export const JSON_MARK = String.fromCharCode(ENCODINGS.indexOf("json"));
const NO_RECORDS: readonly StoreRecord[] = [];

/** A shard with the writes that are not acknowledged yet. */
export interface ShardView {
  read(key: string, clockMs: number): StoreRecord | undefined;
  keys(): Iterable<string>;
  nextStamp(now: number): number;
  hasRoom(bytes: number, growth: number, now: number): boolean;
}

export interface Effect {
  readonly answer: Answer;
  readonly records: readonly StoreRecord[];
}

export function execute({ id, operation }: Call, view: ShardView, now: number): Effect {
  const { name, shard, key, ttlMs, ifVersion } = operation;
  const clockMs = clockAt(now);
  if (name === "keys" || name === "clear") return scan(id, operation, view, now);
  const found = view.read(key, clockMs);
  const old = found?.value === undefined ? undefined : found;
  if (name === "get") return reading(id, old ? "done" : "absent", old);
  if (name === "delete") {
    // Also for an absent key, which another copy may have.
    const { answer } = reading(id, old ? "done" : "absent");
    return { answer, records: [tombstoneOf(shard, key, view, now)] };
  }
  let expiresAtMs = ttlMs === 0 ? 0 : clockMs + ttlMs;
  if (name === "touch") {
    if (old === undefined) return reading(id, "absent");
    const { answer } = reading(id, "done");
    return { answer, records: [{ ...old, touched: view.nextStamp(now), expiresAtMs }] };
  }
  if (ifVersion !== undefined && ifVersion !== (old?.stamp ?? 0)) return reading(id, "absent");
  let { value = JSON_MARK } = operation;
  if (name === "increment") {
    const sum = numberIn(old?.value ?? `${JSON_MARK}0`) + Number(value);
    if (!Number.isFinite(sum)) return reading(id, "no-number");
    value = JSON_MARK + sum;
    expiresAtMs = old?.expiresAtMs ?? expiresAtMs;
  }
  const bytes = sizeOf({ key, value });
  if (!view.hasRoom(bytes, bytes - (old ? sizeOf(old) : 0), now)) return reading(id, "full");
  const record = { shard, key, stamp: view.nextStamp(now), touched: 0, value, expiresAtMs };
  const { answer } = reading(id, "done", name === "increment" ? record : undefined);
  return { answer, records: [record] };
}

function reading(id: number, outcome: Answer["outcome"], record?: StoreRecord): Effect {
  const answer = {
    id,
    outcome,
    value: record?.value,
    version: record?.stamp ?? 0,
    expiresAtMs: record?.expiresAtMs ?? 0,
  };
  return { answer, records: NO_RECORDS };
}

function numberIn(value: string): number {
  return value[0] === JSON_MARK && value.length > 1 ? Number(value.slice(1)) : Number.NaN;
}

function tombstoneOf(shard: number, key: string, view: ShardView, now: number): StoreRecord {
  const expiresAtMs = clockAt(now) + TOMBSTONE_MS;
  return { shard, key, stamp: view.nextStamp(now), touched: 0, value: undefined, expiresAtMs };
}

/** Lists or deletes the keys with a prefix. A list comes in sorted pages, and `done` marks the last. */
function scan(id: number, operation: Operation, view: ShardView, now: number): Effect {
  const { name, shard, key: prefix, value } = operation;
  const [after = ""] = value === undefined ? [] : fieldsIn(value);
  const keys = [...view.keys()].filter(
    (key) =>
      key.startsWith(prefix) &&
      key > String(after) &&
      view.read(key, clockAt(now))?.value !== undefined,
  );
  if (name === "clear") {
    const records = keys.map((key) => tombstoneOf(shard, key, view, now));
    return { ...reading(id, "done"), records };
  }
  const page = pageAt(keys.sort(), 0, FRAME_BYTES, (key) => key.length + 3);
  const { answer } = reading(id, page.length === keys.length ? "done" : "absent");
  return { answer: { ...answer, value: fieldsText(page) }, records: NO_RECORDS };
}
