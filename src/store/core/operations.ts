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
  readonly isRepeat?: true;
}

/** A repeated write takes no effect. But its first attempt may have reached only this member, so its keys are sent again. */
export function repeat(
  { name, key }: Operation,
  answer: Answer,
  view: ShardView,
  now: number,
): Effect {
  const keys = name === "clear" ? [...view.keys()].filter((each) => each.startsWith(key)) : [key];
  const records = keys.flatMap((each) => view.read(each, clockAt(now)) ?? []);
  return { answer, records, isRepeat: true };
}

export function execute(call: Call, view: ShardView, now: number): Effect {
  const { id, operation } = call;
  const { name, shard, key } = operation;
  if (name === "keys" || name === "clear") return scan(id, operation, view, now);
  const found = view.read(key, clockAt(now));
  const old = found?.value === undefined ? undefined : found;
  if (name === "set" || name === "increment") return put(call, old, view, now);
  const outcome = old === undefined ? "absent" : "done";
  if (name === "get") return reading(id, outcome, old);
  const { answer } = reading(id, outcome);
  // Also for an absent key, which another copy may have.
  if (name === "delete") return { answer, records: [tombstoneOf(shard, key, view, now)] };
  if (old === undefined) return { answer, records: NO_RECORDS };
  const expiresAtMs = expiryOf(operation, now);
  return { answer, records: [{ ...old, touched: view.nextStamp(now), expiresAtMs }] };
}

function put(
  { id, operation }: Call,
  old: StoreRecord | undefined,
  view: ShardView,
  now: number,
): Effect {
  const { name, shard, key, ifVersion } = operation;
  if (ifVersion !== undefined && ifVersion !== (old?.stamp ?? 0)) return reading(id, "absent");
  let { value = JSON_MARK } = operation;
  let expiresAtMs = expiryOf(operation, now);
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

function expiryOf({ ttlMs }: Operation, now: number): number {
  return ttlMs === 0 ? 0 : clockAt(now) + ttlMs;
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
