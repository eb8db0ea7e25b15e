// Encodes, decodes and validates the items of a store's frames: `Store.Item` in proto/gossip/v1/gossip.proto.

import { MAX_KEY_BYTES } from "../../base/core/payload.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import type { NativeFields } from "../../base/protobuf/native-fields.js";
import { MAX_TIMEOUT_MS } from "../core/copy/receipts.js";
import type {
  Answer,
  Call,
  Caller,
  MissingHolder,
  Receipt,
  TermMark,
} from "../core/model/store-frames.js";
import { hashOf, MAX_TTL_MS, MAX_VALUE_BYTES, OPERATIONS } from "../core/model/store-frames.js";
import type { StoreRecord } from "../core/model/store-record.js";
import { keyOfPrefix, prefixIn } from "../core/model/store-record.js";

/** All items are one message, so that one loop reads them. */
const ITEM = {
  code: 0x08,
  shard: 0x10,
  key: 0x1a,
  value: 0x22,
  stamp: 0x28,
  touched: 0x30,
  timeMs: 0x38,
  id: 0x40,
  claimId: 0x48,
  timeoutMs: 0x50,
  caller: 0x58,
  oldestId: 0x60,
  term: 0x68,
  guessedSince: 0x70,
  readId: 0x78,
} as const;
const MAX_ITEMS = 32_768;
/** The other outcomes have the code of `absent`, and are told apart by their fields. */
const OUTCOMES: readonly Answer["outcome"][] = ["absent", "done", "full", "no-number"];
/** Release 0.3.0 ignores the code. It takes a cleared prefix as a delete of one key, which the clear covers. */
const RECORD_CODES = { plain: 0, expired: 1, prefix: 2, emptyPrefix: 3, touched: 4 } as const;

export type Item = Record<Exclude<keyof typeof ITEM, "key" | "value">, number> & {
  key: string;
  value: string | undefined;
};

export function writeCaller(writer: ByteWriter, { caller, oldestId }: Caller): void {
  writer.number(ITEM.caller, caller);
  writer.number(ITEM.oldestId, oldestId);
}

export function writeCall(writer: ByteWriter, call: Call): void {
  const { operation, id, claimId, timeoutMs, oldestId, readId } = call;
  writer.number(ITEM.code, OPERATIONS.indexOf(operation.name));
  writer.number(ITEM.shard, operation.shard);
  writer.text(ITEM.key, operation.key);
  if (operation.value !== undefined) writer.latin1(ITEM.value, operation.value);
  writer.number(ITEM.stamp, (operation.ifVersion ?? -1) + 1);
  writer.number(ITEM.touched, call.ageMs);
  writer.number(ITEM.timeMs, operation.ttlMs);
  writer.number(ITEM.id, id);
  writer.number(ITEM.claimId, claimId);
  writer.number(ITEM.timeoutMs, timeoutMs);
  writer.number(ITEM.oldestId, oldestId);
  writer.flag(ITEM.term, call.wantsGrant);
  writer.number(ITEM.readId, readId);
}

export function writeAnswer(writer: ByteWriter, answer: Answer): void {
  writer.number(ITEM.code, Math.max(0, OUTCOMES.indexOf(answer.outcome)));
  if (answer.value !== undefined) writer.latin1(ITEM.value, answer.value);
  writer.number(ITEM.stamp, answer.version);
  writer.number(ITEM.timeMs, answer.expiresAtMs);
  writer.number(ITEM.id, answer.id);
  writer.flag(ITEM.term, answer.isGranted);
}

export function writeRecord(writer: ByteWriter, record: StoreRecord): void {
  const prefix = prefixIn(record.key);
  if (prefix !== undefined)
    writer.number(ITEM.code, prefix === "" ? RECORD_CODES.emptyPrefix : RECORD_CODES.prefix);
  else if (record.kind === "expired" || record.kind === "touched")
    writer.number(ITEM.code, RECORD_CODES[record.kind]);
  writer.number(ITEM.shard, record.shard);
  writer.text(ITEM.key, (prefix ?? record.key) || "*");
  if (record.value !== undefined) writer.latin1(ITEM.value, record.value);
  writer.number(ITEM.stamp, record.stamp);
  writer.number(ITEM.touched, record.touched);
  writer.number(ITEM.timeMs, record.expiresAtMs);
  writer.number(ITEM.id, record.used);
  writer.number(ITEM.term, record.term);
  writer.number(ITEM.guessedSince, record.guessedSince);
}

export function writeReceipt(writer: ByteWriter, receipt: Receipt): void {
  writer.number(ITEM.shard, receipt.shard);
  writeAnswer(writer, receipt.answer);
  writeCaller(writer, receipt);
}

export function writeMark(writer: ByteWriter, { term, seen, forgotten }: TermMark): void {
  writer.number(ITEM.stamp, seen);
  writer.number(ITEM.touched, forgotten);
  writer.number(ITEM.term, term);
}

export function writeMissing(writer: ByteWriter, { address, missingForMs }: MissingHolder): void {
  writer.text(ITEM.key, address);
  writer.number(ITEM.timeMs, missingForMs);
}

export function writeKey(writer: ByteWriter, key: string): void {
  writer.text(ITEM.key, key);
}

export function writeHash(writer: ByteWriter, hash: number): void {
  writer.number(ITEM.id, hash >>> 0);
}

export function callerOf({ caller, oldestId }: Item): Caller {
  return { caller, oldestId };
}

export function callOf(item: Item, from: Caller): Call {
  const { code, shard, key, value, stamp, timeMs, id, claimId, readId } = item;
  const name = OPERATIONS[code];
  const needsKey = name !== "keys" && name !== "clear";
  if (name === undefined || (needsKey && key === "") || timeMs > MAX_TTL_MS)
    throw new Error("A call to a store is invalid.");
  const ifVersion = stamp === 0 ? undefined : stamp - 1;
  const operation = {
    name,
    shard,
    key,
    hash: hashOf(key),
    value,
    ttlMs: timeMs,
    ifVersion,
    expiryLagMs: Infinity,
  };
  const timeoutMs = Math.min(item.timeoutMs, MAX_TIMEOUT_MS);
  return {
    operation,
    id,
    claimId,
    timeoutMs,
    ageMs: item.touched,
    oldestId: item.oldestId || from.oldestId,
    readId,
    wantsGrant: name === "get" && item.term !== 0,
  };
}

export function answerOf(item: Item): Answer {
  const { id, value, stamp, timeMs } = item;
  return {
    id,
    outcome: outcomeOf(item),
    value,
    version: stamp,
    expiresAtMs: timeMs,
    isGranted: item.term !== 0,
  };
}

function outcomeOf({ code, value, stamp }: Item): Answer["outcome"] {
  const outcome = OUTCOMES[code];
  if (outcome === undefined) throw new Error("An answer of a store has an unknown outcome.");
  if (outcome !== "absent") return outcome;
  if (value !== undefined) return "more-keys";
  return stamp === 0 ? "absent" : "other-version";
}

export function recordOf(item: Item, kind = kindOf(item)): StoreRecord {
  const { shard, stamp, touched, term, guessedSince, value, timeMs } = item;
  if (item.key === "" || stamp === 0)
    throw new Error("A record of a store has no key or no stamp.");
  const key = value === undefined ? tombstoneKeyOf(item) : item.key;
  return {
    kind,
    shard,
    key,
    stamp,
    touched,
    used: item.id,
    term,
    guessedSince,
    value,
    expiresAtMs: timeMs,
  };
}

/** Only a `writes` may have a touch without its value. */
export function changeOf(item: Item): StoreRecord {
  return recordOf(item, item.code === RECORD_CODES.touched ? "touched" : kindOf(item));
}

function kindOf({ code, value, timeMs }: Item): StoreRecord["kind"] {
  if (value !== undefined) return "value";
  if (timeMs === 0) return "forgotten";
  return code === RECORD_CODES.expired ? "expired" : "deleted";
}

function tombstoneKeyOf({ code, key }: Item): string {
  if (code === RECORD_CODES.emptyPrefix) return keyOfPrefix("");
  return code === RECORD_CODES.prefix ? keyOfPrefix(key) : key;
}

export function receiptOf(item: Item): Receipt {
  const { caller, oldestId, shard } = item;
  return { caller, oldestId, shard, answer: answerOf(item) };
}

export function markOf({ term, stamp, touched }: Item, highestStamp: number): TermMark {
  return { term, seen: Math.min(stamp, highestStamp), forgotten: Math.min(touched, highestStamp) };
}

export function missingOf({ key, timeMs }: Item): MissingHolder {
  return { address: key, missingForMs: timeMs };
}

export function readAll<Part>(
  fields: NativeFields,
  tag: number,
  partOf: (item: Item) => Part,
  most = MAX_ITEMS,
): Part[] {
  const parts: Part[] = [];
  if (fields.begin(tag) === undefined) return parts;
  fields.each(tag, (reader, end) => parts.push(partOf(readItem(reader, end))) <= most);
  if (parts.length > most) throw new Error("A message of a store has too many items.");
  return parts;
}

/** The numbers of the item that is being read, by field. `NativeFields` would allocate two arrays for each. */
const NUMBERS = new Float64Array(16);
/** A new object would box each of its large numbers. */
const LATEST: Item = { ...ITEM, key: "", value: undefined };

/** The result is valid until the next call. */
export function readItem(reader: ByteReader, end: number): Item {
  const item = LATEST;
  item.key = "";
  item.value = undefined;
  for (let field = 0; field < NUMBERS.length; field += 1) NUMBERS[field] = 0;
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === ITEM.key) item.key = reader.text(sizeWithin(reader, 1, MAX_KEY_BYTES));
    // The first byte names the encoding.
    else if (tag === ITEM.value)
      item.value = reader.latin1(sizeWithin(reader, 1, 1 + MAX_VALUE_BYTES));
    else if (tag > ITEM.readId || tag < ITEM.code || (tag & 7) !== 0) reader.skip(tag);
    else NUMBERS[tag >>> 3] = reader.number();
  }
  reader.expectEnd(end);
  item.code = numberOf(ITEM.code);
  item.shard = numberOf(ITEM.shard);
  item.stamp = numberOf(ITEM.stamp);
  item.touched = numberOf(ITEM.touched);
  item.timeMs = numberOf(ITEM.timeMs);
  item.id = numberOf(ITEM.id);
  item.claimId = numberOf(ITEM.claimId);
  item.timeoutMs = numberOf(ITEM.timeoutMs);
  item.caller = numberOf(ITEM.caller);
  item.oldestId = numberOf(ITEM.oldestId);
  item.term = numberOf(ITEM.term);
  item.guessedSince = numberOf(ITEM.guessedSince);
  item.readId = numberOf(ITEM.readId);
  return item;
}

function numberOf(tag: number): number {
  const value = NUMBERS[tag >>> 3] ?? 0;
  if (value > Number.MAX_SAFE_INTEGER) throw new Error("A number of a store is above 2^53.");
  // As a float, a small number would be boxed in every object that takes it.
  return value < 2 ** 30 ? value | 0 : value;
}

function sizeWithin(reader: ByteReader, least: number, most: number): number {
  const size = reader.size();
  if (size < least || size > most)
    throw new Error("A key or value of a store is empty or too long.");
  return size;
}
