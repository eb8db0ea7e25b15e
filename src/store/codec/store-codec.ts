// Encodes, decodes and validates store frames (`Store` in proto/gossip/v1/gossip.proto). A store's file on disk
// contains the same frames, so every later release must be able to read what this release writes.

import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";
import type { FrameCodec } from "../../mesh/message-codec.js";
import { MAX_TERMS } from "../core/copy/version-vector.js";
import { MAX_MISSING } from "../core/directory/missing-holders.js";
import type {
  CopyFrame,
  FrameBody,
  Notice,
  StoreFrame,
  Summary,
} from "../core/model/store-frames.js";
import { readCallFrame } from "./call-frames.js";
import { FRAME } from "./frame-tags.js";
import { readAll } from "./item-fields.js";
import { readResyncFields, writeResyncFields } from "./resync-fields.js";
import * as items from "./store-items.js";

/** The protobuf field tag of `Message.store`. */
export const STORE_TAG = 0x142;

const NOTICES: readonly string[] = [
  "renew",
  "lease",
  "revoke",
  "revoked",
  "uses",
  "ping",
  "pong",
  "signal",
] satisfies Notice["kind"][];
const KINDS: readonly FrameBody["kind"][] = [
  "calls",
  "answers",
  "adopt",
  "summary",
  "refusal",
  "pull",
  "page",
  "resync",
  "same",
  "writes",
  "release",
  "ack",
  "keep",
  ...(NOTICES as Notice["kind"][]),
];
const NOTICE = { id: 0x28, allowsCache: 0x38, allowsOwn: 0x40, items: 0x5a } as const;
const SUMMARY = {
  digest: 0x08,
  highestStamp: 0x10,
  isComplete: 0x18,
  since: 0x20,
  floor: 0x28,
  wasLost: 0x30,
  foldedUntil: 0x38,
  openTerm: 0x40,
  openStamp: 0x48,
  isRecovered: 0x60,
  isAllSeen: 0x68,
  isOld: 0x70,
} as const;
const SUMMARY_HAS_MARKS = 0x50;
const SUMMARY_MARKS = 0x5a;

export function storeCodec(): FrameCodec<StoreFrame> {
  return { tags: { store: STORE_TAG }, write: writeStoreFrame, read: readStoreFrame };
}

export function writeStoreFrame(writer: ByteWriter, frame: StoreFrame): void {
  const { kind } = frame;
  writer.number(FRAME.kind, KINDS.indexOf(kind === "write-refused" ? "refusal" : kind) + 1);
  writer.text(FRAME.name, frame.name);
  writer.number(FRAME.clockMs, frame.clockMs);
  if (kind === "ack") return writer.flag(FRAME.needsAll, frame.needsAll === true);
  if (kind === "answers") return writeAll(writer, FRAME.answers, frame.answers, items.writeAnswer);
  if (kind === "calls") {
    writeAll(writer, FRAME.from, [frame.from], items.writeCaller);
    writeAll(writer, FRAME.calls, frame.calls, items.writeCall);
    return writeAll(writer, FRAME.receipts, frame.releases, items.writeReceipt);
  }
  if (kind === "writes") {
    writer.flag(FRAME.continues, frame.continues === true);
    writeAll(writer, FRAME.records, frame.records, items.writeRecord);
    return writeAll(writer, FRAME.receipts, frame.receipts, items.writeReceipt);
  }
  if ("shard" in frame) writeCopyFrame(writer, frame);
  else writeNotice(writer, frame);
}

/** Encodes a frame that concerns one shard's copy. On the wire, an undefined `round` or `digest` is written as 0. */
function writeCopyFrame(writer: ByteWriter, frame: CopyFrame): void {
  const { kind } = frame;
  writer.number(FRAME.shard, frame.shard);
  if ("round" in frame) writer.number(FRAME.round, frame.round ?? 0);
  if (kind === "adopt") writer.number(FRAME.holderEpoch, frame.holderEpoch);
  if (kind === "summary") writer.number(FRAME.previousRound, frame.previousRound ?? 0);
  if ("isFirst" in frame) {
    writer.flag(FRAME.isFirst, frame.isFirst);
    writer.flag(FRAME.isLast, frame.isLast);
  }
  if ("summary" in frame) {
    // If the frame omits the receipts (stored write results that deduplicate retries), omit the copy's digest too. A
    // holder of any library version that gets no digest fetches the whole copy, and so gets the receipts.
    const summary = frame.receipts ? frame.summary : { ...frame.summary, digest: undefined };
    writeAll(writer, FRAME.summary, [summary], writeSummary);
  }
  if ("records" in frame) writeAll(writer, FRAME.records, frame.records, items.writeRecord);
  if ("receipts" in frame)
    writeAll(writer, FRAME.receipts, frame.receipts ?? [], items.writeReceipt);
  if ("missing" in frame) writeAll(writer, FRAME.missing, frame.missing, items.writeMissing);
  if (kind === "resync") writeResyncFields(writer, frame);
}

function writeNotice(writer: ByteWriter, notice: Notice): void {
  if ("id" in notice) writer.number(NOTICE.id, notice.id);
  if (notice.kind === "revoke") writeAll(writer, NOTICE.items, notice.hashes, items.writeHash);
  if (notice.kind === "uses") writeAll(writer, NOTICE.items, notice.keys, items.writeKey);
  if (notice.kind === "signal") writeAll(writer, NOTICE.items, [notice.text], items.writeValue);
  if (notice.kind === "renew") writer.flag(NOTICE.allowsOwn, notice.isForOwn);
  if (notice.kind !== "lease") return;
  writer.flag(NOTICE.allowsCache, notice.allowsCache);
  writer.flag(NOTICE.allowsOwn, notice.allowsOwn);
}

function isNotice(kind: FrameBody["kind"]): kind is Notice["kind"] {
  return NOTICES.includes(kind);
}

function readNotice(kind: Notice["kind"], fields: NativeFields): Notice {
  const id = fields.safeInteger(NOTICE.id);
  switch (kind) {
    case "ping":
    case "pong":
      return { kind };
    case "uses":
      return { kind, keys: readAll(fields, NOTICE.items, ({ key }) => key) };
    case "signal": {
      const [text] = readAll(fields, NOTICE.items, ({ value }) => value, 1);
      if (!text) throw new Error("A signal of a store has no text.");
      return { kind, text };
    }
    case "revoke":
      return { kind, id, hashes: readAll(fields, NOTICE.items, items.hashIn) };
    case "lease":
      return {
        kind,
        id,
        allowsCache: fields.flag(NOTICE.allowsCache),
        allowsOwn: fields.flag(NOTICE.allowsOwn),
      };
    case "renew":
      return { kind, id, isForOwn: fields.flag(NOTICE.allowsOwn) };
    default:
      return { kind, id };
  }
}

export function writeAll<Part>(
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

export function writeSummary(writer: ByteWriter, summary: Summary): void {
  for (const [name, tag] of Object.entries(SUMMARY))
    writer.number(tag, Number(summary[name as keyof typeof SUMMARY] ?? 0));
  writer.flag(SUMMARY_HAS_MARKS, summary.marks !== undefined);
  writeAll(writer, SUMMARY_MARKS, summary.marks ?? [], items.writeMark);
}

/** Reads a frame that ends at `end`. Throws if it is malformed. */
export function readStoreFrame(reader: ByteReader, end: number): StoreFrame {
  const kind = peekKind(reader, end);
  if (kind === "calls" || kind === "writes" || kind === "ack" || kind === "answers")
    return readCallFrame(kind, reader, end);
  const fields = new NativeFields(reader, end);
  const name = fields.text(FRAME.name);
  const clockMs = fields.safeInteger(FRAME.clockMs);
  const body = isNotice(kind) ? readNotice(kind, fields) : readCopyFrame(kind, reader, fields);
  return Object.assign(body, { type: "store" as const, name, clockMs });
}

function peekKind(reader: ByteReader, end: number): FrameBody["kind"] {
  const start = reader.position;
  let kind: FrameBody["kind"] | undefined;
  while (kind === undefined && reader.position < end) {
    const tag = reader.number();
    if (tag === FRAME.kind) kind = KINDS[reader.number() - 1];
    else reader.skip(tag);
  }
  if (kind === undefined) throw new Error("A message of a store has an unknown kind.");
  reader.position = start;
  return kind;
}

function readCopyFrame(
  kind: CopyFrame["kind"],
  reader: ByteReader,
  fields: NativeFields,
): CopyFrame {
  const receipts = readAll(fields, FRAME.receipts, items.receiptOf);
  const records = readAll(fields, FRAME.records, items.recordOf);
  const adoption = { shard: fields.uint32(FRAME.shard), round: fields.safeInteger(FRAME.round) };
  if (records.some(({ shard }) => shard !== adoption.shard))
    throw new Error("A page of a store has a record of another shard.");
  if (kind === "write-refused" || (kind === "refusal" && adoption.round === 0))
    return { kind: "write-refused", shard: adoption.shard };
  if (kind === "refusal" || kind === "pull" || kind === "release") return { kind, ...adoption };
  const missing = readAll(fields, FRAME.missing, items.missingOf, MAX_MISSING);
  if (kind === "adopt")
    return { kind, ...adoption, holderEpoch: fields.safeInteger(FRAME.holderEpoch), missing };
  const summaryEnd = fields.begin(FRAME.summary);
  if (summaryEnd === undefined) throw new Error("A copy of a store has no summary.");
  const summary = summaryOf(new NativeFields(reader, summaryEnd));
  if (kind === "summary") {
    const previousRound = fields.safeInteger(FRAME.previousRound) || undefined;
    const mayLackSome = summary.digest === undefined && !summary.isRecovered;
    return {
      kind,
      ...adoption,
      previousRound,
      summary,
      receipts: mayLackSome ? undefined : receipts,
      missing,
    };
  }
  const [isFirst, isLast] = [fields.flag(FRAME.isFirst), fields.flag(FRAME.isLast)];
  const page = { kind, summary, records, receipts, isFirst, isLast, ...adoption };
  return kind === "resync" ? Object.assign(page, readResyncFields(fields, summary)) : page;
}

/**
 * Decodes the summary of a shard's copy: its digest, version vector and flags. All timestamps are capped at
 * `highestStamp`, so a forged summary cannot claim that the copy has seen later writes.
 */
export function summaryOf(fields: NativeFields): Summary {
  const highestStamp = fields.safeInteger(SUMMARY.highestStamp);
  const stampOf = (tag: number): number => Math.min(highestStamp, fields.safeInteger(tag));
  return {
    digest: fields.safeInteger(SUMMARY.digest) || undefined,
    highestStamp,
    isComplete: fields.flag(SUMMARY.isComplete),
    since: stampOf(SUMMARY.since),
    floor: stampOf(SUMMARY.floor),
    wasLost: fields.flag(SUMMARY.wasLost),
    isOld: fields.flag(SUMMARY.isOld),
    foldedUntil: stampOf(SUMMARY.foldedUntil),
    openTerm: fields.safeInteger(SUMMARY.openTerm),
    openStamp: stampOf(SUMMARY.openStamp),
    isRecovered: fields.flag(SUMMARY.isRecovered),
    isAllSeen: fields.flag(SUMMARY.isAllSeen),
    marks: fields.flag(SUMMARY_HAS_MARKS)
      ? readAll(fields, SUMMARY_MARKS, (item) => items.markOf(item, highestStamp), MAX_TERMS)
      : undefined,
  };
}
