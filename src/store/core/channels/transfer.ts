// Sends a shard's copy to another member in batches (pages). When it resynchronises an existing copy, it abbreviates
// each record that the receiver has already seen to the record's hashes and expiry time (called its "name"). If the
// receiver turns out to lack such a record, the transfer restarts with all records in full.
//
// Invariant: the transfer covers every key that exists from its first page to its last, and each page contains its
// records as they are when that page is sent.

import { pageAt } from "../../../mesh/core/transfer-window.js";
import type { Copy } from "../copy/copy.js";
import { NO_TERM } from "../copy/floor.js";
import { RECEIPT_FRAME_BYTES, sizeOfReceipt } from "../copy/receipts.js";
import { VersionVector } from "../copy/version-vector.js";
import type { AckFrame, Page, PageFrame, Summary } from "../model/store-frames.js";
import { clockAt, FRAME_BYTES, MAX_NAMES } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { ITEM_BYTES, sizeOf } from "../model/store-record.js";
import type { Channel } from "./channel.js";

/**
 * The minimum number of bytes that the flow-control window is charged for each record, and for each hash (`name`) sent
 * in place of a record. The minimum bounds the receiver's work: it may handle a full window in one event-loop
 * iteration, and a small record takes nearly as long as a large one.
 */
const WINDOW_BYTES_OF = { record: 1_400, name: 50 };
const NAME_BYTES = 15;
/**
 * A copy with more records is always sent in full. Both members compare the hashes in one step, and would stall for so
 * long that the holder replaced its backup.
 */
export const MAX_NAMED_RECORDS = 50_000;
/** The maximum time by which a value may expire earlier in one copy of a shard than in another. */
export const EXPIRY_LAG_MS = 5_000;

/** One transfer of a copy to another member. */
export interface Transfer {
  readonly kind: PageFrame["kind"];
  readonly round?: number | undefined;
  readonly copy: Copy;
  /**
   * What the receiver has reported about its existing copy: a hash of its records (digest) and its version vector. Set
   * only for the first attempt to resynchronise that copy.
   */
  readonly theirs?: Summary | undefined;
  /** If it is set, it chooses the records. */
  readonly resumable?: { contents(clock: Clock): Iterable<Content>; onAck(): void } | undefined;
  summary(): Summary;
  isWanted(): boolean;
  onArrived?(): void;
}

type Source = Pick<Transfer, "kind" | "copy" | "summary" | "theirs">;
export type Content = Partial<Pick<Page, "names" | "packed" | "records">>;

/** The current time on the store's clock. The sender updates it before it generates each batch of records. */
export interface Clock {
  readonly ms: number;
}

/** Splits a copy into batches (pages) for sending. By default they contain every record in full. */
export function* pagesOf(
  source: Source,
  clock: Clock,
  contentsOf = plainContents,
): Generator<Page> {
  const { kind, copy } = source;
  const { shard } = copy;
  const first = kind === "resync" ? withOpenMarks(source.summary()) : source.summary();
  let isFirst = true;
  for (const { names, packed, records = [] } of contentsOf(source, clock)) {
    const { highestStamp } = copy;
    const summary = isFirst ? first : { ...first, highestStamp, marks: undefined };
    yield { shard, summary, names, packed, records, receipts: [], isFirst, isLast: false };
    isFirst = false;
  }
  const all =
    kind === "resync" || kind === "same" ? copy.receipts.all() : copy.receipts.committed();
  for (let next = 0, isLast = false; !isLast; isFirst = false) {
    const receipts = pageAt(all, next, RECEIPT_FRAME_BYTES, sizeOfReceipt);
    next += receipts.length;
    isLast = next === all.length;
    yield { shard, summary: source.summary(), records: [], receipts, isFirst, isLast };
  }
}

/**
 * Returns the copy's metadata (`summary`) with a shortened version vector, for the first frame of a resync. The
 * remaining entries show the backup which writes the holder has committed in its current uninterrupted run of writes
 * (its term).
 */
function withOpenMarks(summary: Summary): Summary {
  const marks = summary.marks?.filter(({ term }) => term === summary.openTerm || term === NO_TERM);
  return { ...summary, marks };
}

function plainContents({ kind, copy }: Source, clock: Clock): Iterable<Content> {
  return kind === "same" ? [] : recordsOf(copy, copy.records.keys(), clock);
}

function* compactContents({ copy, theirs }: Source, clock: Clock): Iterable<Content> {
  const mayName = theirs?.isComplete === true && copy.records.size <= MAX_NAMED_RECORDS;
  const seenBy = mayName ? VersionVector.from(theirs) : undefined;
  // A value that expires soon is sent in full instead of as a hash, because the receiver may have dropped the value
  // before the hash arrives.
  const snapshot = copy.records.snapshot(seenBy, clock.ms + EXPIRY_LAG_MS);
  const names = [...snapshot.names.values()];
  for (let next = 0; next < names.length; next += MAX_NAMES)
    yield { names: names.slice(next, next + MAX_NAMES) };
  while (!snapshot.isPacked) yield { packed: snapshot.packNext(FRAME_BYTES) };
  yield* recordsOf(copy, [...snapshot.keys], clock);
}

function* recordsOf(copy: Copy, keys: readonly string[], clock: Clock): Iterable<Content> {
  for (let next = 0; next < keys.length;) {
    const records: StoreRecord[] = [];
    for (let bytes = 0; next < keys.length && bytes < FRAME_BYTES; next += 1) {
      const record = copy.records.get(keys[next] ?? "", copy.expiryClock(clock.ms));
      if (record === undefined) continue;
      records.push(record);
      bytes += sizeOf(record);
    }
    yield { records };
  }
}

export function sendCopy(channel: Channel, transfer: Transfer, now: number): void {
  const { kind, round, resumable, isWanted, onArrived } = transfer;
  const clock = { ms: 0 };
  const contentsOf = kind === "resync" ? compactContents : plainContents;
  const pages = pagesOf(transfer, clock, resumable ? () => resumable.contents(clock) : contentsOf);
  const onLastAck = (now: number, ack: AckFrame | undefined): void => {
    if (ack?.needsAll !== true || transfer.theirs === undefined) onArrived?.();
    else sendCopy(channel, { ...transfer, theirs: undefined }, now);
  };
  const sendPage = (sentAtMs: number): number => {
    // Stop if the transfer is cancelled or the copy has been discarded. A discarded copy is empty, so the receiver
    // would treat all its remaining records as deleted.
    if (!isWanted() || transfer.copy.state === "discarded") return 0;
    clock.ms = clockAt(sentAtMs);
    const page = pages.next().value as Page;
    const bytes = sizeOfPage(page);
    const windowBytes = channel.windowBytesOf(bytes, workOf(page));
    const onAck = (now: number, ack?: AckFrame): void => {
      channel.pace.onAck(bytes, sentAtMs, now);
      if (isWanted()) resumable?.onAck();
      if (page.isLast && isWanted()) onLastAck(now, ack);
      channel.pages.release(windowBytes);
      channel.pages.startWaiting(now);
    };
    const receipts = transfer.copy.receipts.withAges(page.receipts, sentAtMs);
    // Only a frame of the kind `resync` can carry packed values. The first frame's kind is that of the transfer.
    const frameKind: Transfer["kind"] = page.packed === undefined ? kind : "resync";
    channel.send(Object.assign(page, { kind: frameKind, round, receipts }), bytes, { onAck });
    if (!page.isLast) channel.pages.proceed(sendPage);
    return windowBytes;
  };
  // A transfer that a new holder has requested (kind `page`) takes priority over a backup's resync, because calls wait
  // for the former but not for the latter.
  channel.pages.begin(sendPage, kind === "page");
  channel.pages.startWaiting(now);
}

/** The receiver's cost of processing one batch of a copy, expressed in bytes of the flow-control window. */
function workOf({ names = [], packed, records }: Page): number {
  const recordCount = records.length + (packed?.count ?? 0);
  return names.length * WINDOW_BYTES_OF.name + recordCount * WINDOW_BYTES_OF.record;
}

function sizeOfPage({ names = [], packed, records, receipts }: Page): number {
  let bytes = ITEM_BYTES + names.length * NAME_BYTES + (packed?.bytes.length ?? 0);
  for (const record of records) bytes += sizeOf(record);
  for (const receipt of receipts) bytes += sizeOfReceipt(receipt);
  return bytes;
}
