// Sends a whole copy in pages.
//
// Invariant: the keys are listed with the first page, and each page has its records as they are when it is sent.

import { pageAt } from "../../../mesh/core/transfer-window.js";
import { RECEIPT_FRAME_BYTES } from "../compat/dialect.js";
import type { Copy } from "../copy/copy.js";
import { sizeOfReceipt } from "../copy/receipts.js";
import type { Page, PageFrame, Summary } from "../model/store-frames.js";
import { clockAt, FRAME_BYTES } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import { ITEM_BYTES, sizeOf } from "../model/store-record.js";
import type { Channel } from "./channel.js";

/** A whole window may be handled in one turn of the event loop, and small records take nearly as long as large ones. */
const RECORD_WINDOW_BYTES = 1_400;

/** One sending of a copy. */
export interface Transfer {
  readonly kind: PageFrame["kind"];
  readonly round: number;
  readonly copy: Copy;
  /** For a first resync: what the member said of its copy when it was adopted. */
  readonly theirs?: Summary | undefined;
  summary(): Summary;
  isWanted(): boolean;
  onArrived?(): void;
}

/** The pages of a copy. */
export function* pagesOf(
  { kind, copy, summary }: Pick<Transfer, "kind" | "copy" | "summary">,
  clock: { readonly ms: number },
): Generator<Page> {
  const { shard } = copy;
  const keys = kind === "same" ? [] : copy.records.keys();
  let head = { shard, summary: summary(), isFirst: true, isLast: false };
  const laterHead = { ...head, summary: { ...head.summary, marks: undefined }, isFirst: false };
  for (let next = 0; next < keys.length; head = laterHead) {
    const records: StoreRecord[] = [];
    for (let bytes = 0; next < keys.length && bytes < FRAME_BYTES; next += 1) {
      const record = copy.records.get(keys[next] ?? "", copy.expiryClock(clock.ms));
      if (record === undefined) continue;
      records.push(record);
      bytes += sizeOf(record);
    }
    yield { ...head, records, receipts: [] };
  }
  const all =
    kind === "resync" || kind === "same" ? copy.receipts.all() : copy.receipts.committed();
  for (let next = 0, isLast = false; !isLast; head = laterHead) {
    const receipts = pageAt(all, next, RECEIPT_FRAME_BYTES, sizeOfReceipt);
    next += receipts.length;
    isLast = next === all.length;
    yield { ...head, summary: summary(), records: [], receipts, isLast };
  }
}

export function sendCopy(channel: Channel, transfer: Transfer, now: number): void {
  const { kind, round, isWanted, onArrived } = transfer;
  const clock = { ms: 0 };
  const pages = pagesOf(transfer, clock);
  const sendPage = (now: number): number => {
    // The missing records of a released copy would count as deleted.
    if (!isWanted() || transfer.copy.isDiscarded) return 0;
    clock.ms = clockAt(now);
    const page = pages.next().value as Page;
    const bytes = sizeOfPage(page);
    const windowBytes = channel.windowBytesOf(
      Math.max(bytes, page.records.length * RECORD_WINDOW_BYTES),
    );
    const onAck = (now: number): void => {
      if (page.isLast && isWanted()) onArrived?.();
      channel.pages.release(windowBytes);
      channel.pages.startWaiting(now);
    };
    channel.send({ ...page, kind, round }, bytes, { onAck });
    if (!page.isLast) channel.pages.proceed(sendPage);
    return windowBytes;
  };
  // Calls wait for a pull, but not for a resync.
  channel.pages.begin(sendPage, kind === "page");
  channel.pages.startWaiting(now);
}

function sizeOfPage({ records, receipts }: Page): number {
  let bytes = ITEM_BYTES;
  for (const record of records) bytes += sizeOf(record);
  for (const receipt of receipts) bytes += sizeOfReceipt(receipt);
  return bytes;
}
