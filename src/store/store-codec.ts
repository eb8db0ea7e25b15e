// Encodes, decodes and validates the frames of stores: `Store` in proto/gossip/v1/gossip.proto. A store's file has the
// same frames, so every later release must still read what this one writes.

import { MAX_KEY_BYTES } from "../base/core/payload.js";
import type { ByteReader } from "../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../base/protobuf/byte-writer.js";
import { NativeFields } from "../base/protobuf/native-fields.js";
import type { FrameCodec } from "../mesh/message-codec.js";
import { MAX_TIMEOUT_MS } from "./core/receipts.js";
import type {
  Answer,
  Call,
  Caller,
  Receipt,
  StoreFrame,
  StoreRecord,
  Summary,
} from "./core/store-frames.js";
import {
  FRAME_KINDS,
  MAX_TTL_MS,
  MAX_VALUE_BYTES,
  OPERATIONS,
  OUTCOMES,
} from "./core/store-frames.js";

/** The tag of `Message.store`. */
export const STORE_TAG = 0x142;

const FRAME = {
  kind: 0x08,
  name: 0x12,
  clockMs: 0x18,
  shard: 0x20,
  round: 0x28,
  reference: 0x30,
  isFirst: 0x38,
  isLast: 0x40,
  from: 0x4a,
  summary: 0x52,
  calls: 0x5a,
  answers: 0x62,
  records: 0x6a,
  receipts: 0x72,
} as const;
const SUMMARY = {
  digest: 0x08,
  highestStamp: 0x10,
  isComplete: 0x18,
  since: 0x20,
  floor: 0x28,
} as const;
/** Calls, answers, records, receipts and callers are all `Store.Item`, so that one loop reads them. */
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
} as const;
const MAX_ITEMS = 32_768;
/** A receipt has at most a number. */
const MAX_RECEIPT_VALUE_BYTES = 32;

type Item = Record<Exclude<keyof typeof ITEM, "key" | "value">, number> &
  Pick<StoreRecord, "key" | "value">;

export function storeCodec(): FrameCodec<StoreFrame> {
  return { tags: { store: STORE_TAG }, write: writeStoreFrame, read: readStoreFrame };
}

export function writeStoreFrame(writer: ByteWriter, frame: StoreFrame): void {
  const { from, summary, calls = [], answers = [], records = [], receipts = [] } = frame;
  writer.number(FRAME.kind, FRAME_KINDS.indexOf(frame.kind) + 1);
  writer.text(FRAME.name, frame.name);
  writer.number(FRAME.clockMs, frame.clockMs);
  writer.number(FRAME.shard, frame.shard ?? 0);
  writer.number(FRAME.round, frame.round ?? 0);
  writer.number(FRAME.reference, frame.reference ?? 0);
  writer.flag(FRAME.isFirst, frame.isFirst === true);
  writer.flag(FRAME.isLast, frame.isLast === true);
  writeAll(writer, FRAME.from, from ? [from] : [], writeCaller);
  writeAll(writer, FRAME.summary, summary ? [summary] : [], writeSummary);
  writeAll(writer, FRAME.calls, calls, writeCall);
  writeAll(writer, FRAME.answers, answers, writeAnswer);
  writeAll(writer, FRAME.records, records, writeRecord);
  writeAll(writer, FRAME.receipts, receipts, writeReceipt);
}

function writeAll<Part>(
  writer: ByteWriter,
  tag: number,
  parts: readonly Part[],
  write: (writer: ByteWriter, part: Part) => void,
): void {
  for (const part of parts) {
    const start = writer.open(tag);
    write(writer, part);
    writer.close(start);
  }
}

function writeCaller(writer: ByteWriter, { caller, oldestId }: Caller): void {
  writer.number(ITEM.caller, caller);
  writer.number(ITEM.oldestId, oldestId);
}

function writeSummary(writer: ByteWriter, summary: Summary): void {
  for (const [name, tag] of Object.entries(SUMMARY))
    writer.number(tag, Number(summary[name as keyof Summary]));
}

function writeCall(writer: ByteWriter, { operation, id, claimId, timeoutMs }: Call): void {
  writer.number(ITEM.code, OPERATIONS.indexOf(operation.name));
  writer.number(ITEM.shard, operation.shard);
  writer.text(ITEM.key, operation.key);
  if (operation.value !== undefined) writer.latin1(ITEM.value, operation.value);
  writer.number(ITEM.stamp, (operation.ifVersion ?? -1) + 1);
  writer.number(ITEM.timeMs, operation.ttlMs);
  writer.number(ITEM.id, id);
  writer.number(ITEM.claimId, claimId);
  writer.number(ITEM.timeoutMs, timeoutMs);
}

function writeAnswer(writer: ByteWriter, answer: Answer): void {
  writer.number(ITEM.code, OUTCOMES.indexOf(answer.outcome));
  if (answer.value !== undefined) writer.latin1(ITEM.value, answer.value);
  writer.number(ITEM.stamp, answer.version);
  writer.number(ITEM.timeMs, answer.expiresAtMs);
  writer.number(ITEM.id, answer.id);
}

function writeRecord(writer: ByteWriter, record: StoreRecord): void {
  writer.number(ITEM.shard, record.shard);
  writer.text(ITEM.key, record.key);
  if (record.value !== undefined) writer.latin1(ITEM.value, record.value);
  writer.number(ITEM.stamp, record.stamp);
  writer.number(ITEM.touched, record.touched);
  writer.number(ITEM.timeMs, record.expiresAtMs);
}

function writeReceipt(writer: ByteWriter, receipt: Receipt): void {
  writer.number(ITEM.shard, receipt.shard);
  writeAnswer(writer, receipt.answer);
  writeCaller(writer, receipt);
}

/** Reads a frame that ends at `end`. Throws if it is malformed. */
export function readStoreFrame(reader: ByteReader, end: number): StoreFrame {
  const fields = new NativeFields(reader, end);
  const kind = FRAME_KINDS[fields.number(FRAME.kind) - 1];
  if (kind === undefined) throw new Error("A message of a store has an unknown kind.");
  const readAll = <Part>(tag: number, partOf: (item: Item) => Part): Part[] => {
    const parts: Part[] = [];
    if (fields.begin(tag) === undefined) return parts;
    fields.each(tag, (_, itemEnd) => parts.push(partOf(readItem(reader, itemEnd))) <= MAX_ITEMS);
    if (parts.length > MAX_ITEMS) throw new Error("A message of a store has too many items.");
    return parts;
  };
  const summaryEnd = fields.begin(FRAME.summary);
  return {
    type: "store",
    kind,
    summary: summaryEnd === undefined ? undefined : summaryOf(new NativeFields(reader, summaryEnd)),
    name: fields.text(FRAME.name),
    clockMs: fields.safeInteger(FRAME.clockMs),
    shard: fields.uint32(FRAME.shard),
    round: fields.safeInteger(FRAME.round),
    reference: fields.safeInteger(FRAME.reference),
    isFirst: fields.flag(FRAME.isFirst),
    isLast: fields.flag(FRAME.isLast),
    from: readAll(FRAME.from, (item): Caller => item)[0],
    calls: readAll(FRAME.calls, callOf),
    answers: readAll(FRAME.answers, answerOf),
    records: readAll(FRAME.records, recordOf),
    receipts: readAll(FRAME.receipts, receiptOf),
  };
}

function summaryOf(fields: NativeFields): Summary {
  const highestStamp = fields.safeInteger(SUMMARY.highestStamp);
  return {
    digest: fields.safeInteger(SUMMARY.digest),
    highestStamp,
    isComplete: fields.flag(SUMMARY.isComplete),
    since: fields.safeInteger(SUMMARY.since),
    floor: Math.min(highestStamp, fields.safeInteger(SUMMARY.floor)),
  };
}

function callOf({ code, shard, key, value, stamp, timeMs, id, claimId, timeoutMs }: Item): Call {
  const name = OPERATIONS[code];
  const needsKey = name !== "keys" && name !== "clear";
  if (name === undefined || (needsKey && key === "") || timeMs > MAX_TTL_MS)
    throw new Error("A call to a store is invalid.");
  const ifVersion = stamp === 0 ? undefined : stamp - 1;
  const operation = { name, shard, key, value, ttlMs: timeMs, ifVersion };
  return { operation, id, claimId, timeoutMs: Math.min(timeoutMs, MAX_TIMEOUT_MS) };
}

function answerOf({ code, id, value, stamp, timeMs }: Item): Answer {
  const outcome = OUTCOMES[code];
  if (outcome === undefined) throw new Error("An answer of a store has an unknown outcome.");
  return { id, outcome, value, version: stamp, expiresAtMs: timeMs };
}

function recordOf({ shard, key, stamp, touched, value, timeMs }: Item): StoreRecord {
  if (key === "" || stamp === 0) throw new Error("A record of a store has no key or no stamp.");
  return { shard, key, stamp, touched, value, expiresAtMs: timeMs };
}

function receiptOf(item: Item): Receipt {
  if ((item.value?.length ?? 0) > MAX_RECEIPT_VALUE_BYTES)
    throw new Error("A receipt is too long.");
  return {
    caller: item.caller,
    oldestId: item.oldestId,
    shard: item.shard,
    answer: answerOf(item),
  };
}

/** The numbers of the item that is being read, by field. `NativeFields` would allocate three arrays for each. */
const NUMBERS = new Float64Array(13);

function readItem(reader: ByteReader, end: number): Item {
  let key = "";
  let value: string | undefined;
  NUMBERS.fill(0);
  while (reader.position < end) {
    const tag = reader.number();
    if (tag === ITEM.key) key = reader.text(sizeWithin(reader, 1, MAX_KEY_BYTES));
    // The first byte names the encoding.
    else if (tag === ITEM.value) value = reader.latin1(sizeWithin(reader, 1, 1 + MAX_VALUE_BYTES));
    else if (tag > ITEM.oldestId || tag < ITEM.code || (tag & 7) !== 0) reader.skip(tag);
    else NUMBERS[tag >>> 3] = reader.number();
  }
  reader.expectEnd(end);
  return {
    key,
    value,
    code: numberOf(ITEM.code),
    shard: numberOf(ITEM.shard),
    stamp: numberOf(ITEM.stamp),
    touched: numberOf(ITEM.touched),
    timeMs: numberOf(ITEM.timeMs),
    id: numberOf(ITEM.id),
    claimId: numberOf(ITEM.claimId),
    timeoutMs: numberOf(ITEM.timeoutMs),
    caller: numberOf(ITEM.caller),
    oldestId: numberOf(ITEM.oldestId),
  };
}

function numberOf(tag: number): number {
  const value = NUMBERS[tag >>> 3] ?? 0;
  if (value > Number.MAX_SAFE_INTEGER) throw new Error("A number of a store is above 2^53.");
  return value;
}

function sizeWithin(reader: ByteReader, least: number, most: number): number {
  const size = reader.size();
  if (size < least || size > most)
    throw new Error("A key or value of a store is empty or too long.");
  return size;
}
