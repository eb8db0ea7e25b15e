// Executes each operation on a shard, and returns its answer and the records to write.
//
// Invariant: every record that an operation writes has a new, increasing timestamp. It also carries the current `term`,
// the ID under which version vectors track this holder's writes.

import { assert, isAsserting } from "../../../base/core/assert.js";
import { fieldsIn, fieldsText } from "../../../base/core/json-fields.js";
import { ENCODINGS } from "../../../base/core/payload.js";
import type { Operation, OperationName } from "../model/operation.js";
import { OPERATIONS } from "../model/operation.js";
import type { Answer, Call } from "../model/store-frames.js";
import { clockAt, FRAME_BYTES } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { keyOfPrefix, lastChangeOf, sizeOf, TOMBSTONE_MS } from "../model/store-record.js";
import type { VersionVector } from "./version-vector.js";

/** The byte that precedes a stored value to mark it as encoded in JSON. */
export const JSON_MARK = String.fromCharCode(ENCODINGS.indexOf("json"));
export const NO_RECORDS: readonly StoreRecord[] = [];
const UNNOTICED_GAIN_MS = 3_000;

/** A view of a shard that includes the writes that are not yet acknowledged. */
export interface ShardView {
  readonly term: number;
  readonly versions: VersionVector;
  read(key: string, clockMs: number): StoreRecord | undefined;
  keys(): string[];
  nextStamp(now: number): number;
  hasRoom(bytes: number, growth: number, now: number): boolean;
}

export interface Effect {
  readonly answer: Answer;
  readonly records: readonly StoreRecord[];
}

/**
 * Whether the operation invalidates the key in near caches. Every write does, except a conditional touch that finds no
 * value or only slightly extends the value's lifetime.
 */
export function invalidatesReads(operation: Operation, view: ShardView, now: number): boolean {
  if (operation.name !== "touch" || operation.ifVersion === undefined)
    return OPERATIONS[operation.name].isWrite;
  const old = view.read(operation.key, clockAt(now));
  if (old?.kind !== "value") return false;
  const gainMs = expiryOf(operation, now) - old.expiresAtMs;
  return gainMs < 0 || gainMs > UNNOTICED_GAIN_MS;
}

/** The current records of the keys that a write affects. */
export function recordsOf({ name, key }: Operation, view: ShardView, now: number): StoreRecord[] {
  const keys = OPERATIONS[name].isScan
    ? [...view.keys().filter((each) => each.startsWith(key)), keyOfPrefix(key)]
    : [key];
  return keys.flatMap((each) => view.read(each, clockAt(now)) ?? []);
}

export function read(id: number, key: string, view: ShardView, now: number): Answer {
  const record = view.read(key, clockAt(now));
  return record?.kind === "value" ? answerOf(id, "done", record) : answerOf(id, "absent");
}

type Executor = (call: Call, view: ShardView, now: number) => Effect;
/** Executes a write to one key. `found` is the key's current record. */
type KeyWrite = (
  call: Call,
  found: StoreRecord | undefined,
  view: ShardView,
  now: number,
) => Effect;

const EXECUTORS: Record<OperationName, Executor> = {
  get,
  reserve: get,
  keys: (call, view, now) => unchanged(listKeys(call, view, now)),
  set: ifVersionMatches(put),
  increment: ifVersionMatches(put),
  touch: ifVersionMatches(touch),
  delete: ifVersionMatches(remove),
  deleteIf: ifVersionMatches(removeIfPresent),
  take: ifVersionMatches(take),
  fill,
  clear,
  run: noProgram,
  query: noProgram,
  part: noProgram,
};

export function execute(call: Call, view: ShardView, now: number): Effect {
  const effect = EXECUTORS[call.operation.name](call, view, now);
  if (isAsserting()) assertNewChanges(call.operation, effect.records, view.term);
  return effect;
}

function assertNewChanges(
  { name }: Operation,
  records: readonly StoreRecord[],
  term: number,
): void {
  let lastStamp = 0;
  for (const record of records) {
    assert(OPERATIONS[name].isWrite, "a read writes nothing");
    assert(record.term === term, "a write has the present term");
    assert(lastChangeOf(record) > lastStamp, "the stamps of a write rise");
    lastStamp = lastChangeOf(record);
  }
}

function ifVersionMatches(write: KeyWrite): Executor {
  return (call, view, now) => {
    const { key, ifVersion } = call.operation;
    const found = view.read(key, clockAt(now));
    const version = found?.kind === "value" ? found.stamp : 0;
    if (ifVersion === undefined || ifVersion === version) return write(call, found, view, now);
    return unchanged({ ...answerOf(call.id, version === 0 ? "absent" : "other-version"), version });
  };
}

/** Only an atomic store runs batches. */
function noProgram({ id }: Call): Effect {
  return unchanged(answerOf(id, "absent"));
}

function get({ id, operation }: Call, view: ShardView, now: number): Effect {
  return unchanged(read(id, operation.key, view, now));
}

/**
 * Completes a `getOrSet` load: stores the loaded value, unless the key already has a value. If the call carries no
 * value, the load produced none, and nothing is stored.
 */
function fill(call: Call, view: ShardView, now: number): Effect {
  const { key, value } = call.operation;
  const found = view.read(key, clockAt(now));
  if (found?.kind === "value" || value === undefined) return unchanged(answerOf(call.id, "absent"));
  return put(call, found, view, now);
}

function touch(call: Call, found: StoreRecord | undefined, view: ShardView, now: number): Effect {
  if (found?.kind !== "value") return unchanged(answerOf(call.id, "absent"));
  const expiresAtMs = expiryOf(call.operation, now);
  const touched = { ...found, touched: view.nextStamp(now), term: view.term, expiresAtMs };
  return { answer: answerOf(call.id, "done"), records: [touched] };
}

/** Deletes a key. It writes a tombstone even if the key is absent here, because another copy may have the key. */
function remove(call: Call, found: StoreRecord | undefined, view: ShardView, now: number): Effect {
  const { shard, key } = call.operation;
  const answer = answerOf(call.id, found?.kind === "value" ? "done" : "absent");
  return { answer, records: [tombstoneOf(shard, key, view, now)] };
}

function removeIfPresent(
  call: Call,
  found: StoreRecord | undefined,
  view: ShardView,
  now: number,
): Effect {
  if (found?.kind !== "value") return unchanged(answerOf(call.id, "absent"));
  return remove(call, found, view, now);
}

function take(call: Call, found: StoreRecord | undefined, view: ShardView, now: number): Effect {
  if (found?.kind !== "value") return unchanged(answerOf(call.id, "absent"));
  return { ...remove(call, found, view, now), answer: answerOf(call.id, "done", found) };
}

export function answerOf(id: number, outcome: Answer["outcome"], record?: StoreRecord): Answer {
  return {
    id,
    outcome,
    value: record?.value,
    version: record?.stamp ?? 0,
    expiresAtMs: record?.expiresAtMs ?? 0,
    isGranted: false,
  };
}

function put(
  { id, operation }: Call,
  found: StoreRecord | undefined,
  view: ShardView,
  now: number,
): Effect {
  const { name, shard, key, ifVersion } = operation;
  const old = found?.kind === "value" ? found : undefined;
  let { value = JSON_MARK } = operation;
  const keepsExpiry = name === "increment" || operation.updateAgeMs !== undefined;
  const expiresAtMs = old && keepsExpiry ? old.expiresAtMs : expiryOf(operation, now);
  if (name === "increment") {
    const sum = numberIn(old?.value ?? `${JSON_MARK}0`) + Number(value);
    if (!Number.isFinite(sum)) return unchanged(answerOf(id, "no-number"));
    value = JSON_MARK + sum;
  }
  const bytes = sizeOf({ key, value });
  if (!view.hasRoom(bytes, bytes - (old ? sizeOf(old) : 0), now))
    return unchanged(answerOf(id, "full"));
  // A `fill` writes a value from the application's source, so it does not depend on the key's old value.
  const reliesOnOld = name === "increment" || (ifVersion !== undefined && name !== "fill");
  const record: StoreRecord = {
    kind: "value",
    shard,
    key,
    stamp: view.nextStamp(now),
    touched: 0,
    used: 0,
    term: view.term,
    guessedSince: guessOf(found, reliesOnOld, view.versions),
    value,
    expiresAtMs,
  };
  const answer = answerOf(id, "done", name === "increment" ? record : undefined);
  return { answer, records: [record] };
}

/**
 * Computes a write's `guessedSince`. It is nonzero if the write relies on the absence of its key, directly or through
 * earlier writes. That absence may be wrong in a copy that started empty, so a later merge may undo the write.
 */
function guessOf(
  found: StoreRecord | undefined,
  reliesOnOld: boolean,
  versions: VersionVector,
): number {
  return reliesOnOld && (found === undefined || found.guessedSince !== 0) ? versions.since : 0;
}

/**
 * Deletes all keys that start with a prefix. It also writes a tombstone for the prefix itself, which deletes matching
 * keys that exist only in other copies of the shard.
 */
function clear({ id, operation }: Call, view: ShardView, now: number): Effect {
  const { shard, key: prefix } = operation;
  const live = view.keys().filter((key) => key.startsWith(prefix) && isLive(key, view, now));
  const keys = [...live, keyOfPrefix(prefix)];
  const records = keys.map((key) => tombstoneOf(shard, key, view, now));
  return { answer: answerOf(id, "done"), records };
}

/** Returns the next batch of the shard's keys with the requested prefix, in sorted order. */
function listKeys({ id, operation }: Call, view: ShardView, now: number): Answer {
  const [after = ""] = operation.value === undefined ? [] : fieldsIn(operation.value);
  const keys = view.keys().filter((key) => key > String(after) && key.startsWith(operation.key));
  const page: string[] = [];
  let bytes = 0;
  for (const key of keys.sort()) {
    if (!isLive(key, view, now)) continue;
    bytes += key.length + 3;
    if (bytes > FRAME_BYTES) break;
    page.push(key);
  }
  return { ...answerOf(id, bytes > FRAME_BYTES ? "more-keys" : "done"), value: fieldsText(page) };
}

function isLive(key: string, view: ShardView, now: number): boolean {
  return view.read(key, clockAt(now))?.kind === "value";
}

export function unchanged(answer: Answer): Effect {
  return { answer, records: NO_RECORDS };
}

function expiryOf({ ttlMs }: Operation, now: number): number {
  return ttlMs === 0 ? 0 : clockAt(now) + ttlMs;
}

function numberIn(value: string): number {
  return value[0] === JSON_MARK && value.length > 1 ? Number(value.slice(1)) : Number.NaN;
}

function tombstoneOf(shard: number, key: string, view: ShardView, now: number): StoreRecord {
  return {
    kind: "deleted",
    shard,
    key,
    stamp: view.nextStamp(now),
    touched: 0,
    used: 0,
    term: view.term,
    guessedSince: 0,
    value: undefined,
    expiresAtMs: clockAt(now) + TOMBSTONE_MS,
  };
}
