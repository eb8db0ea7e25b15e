// Sends a whole copy in pages, and merges one that arrives. A page has the records as they are when it is sent, so it
// never undoes a write that went before it over the same link.

import type { Channel } from "./channel.js";
import type { Copy } from "./copy.js";
import type { FrameBody, StoreRecord, Summary } from "./store-frames.js";
import { clockAt, FRAME_BYTES, ITEM_BYTES, sizeOf } from "./store-frames.js";

/** One sending of a copy. */
export interface Transfer {
  readonly kind: "page" | "fill" | "same";
  readonly round: number;
  readonly copy: Copy;
  isWanted(): boolean;
  onArrived?(): void;
}

/** A frame, and what it takes of a window. */
interface Page {
  readonly body: FrameBody;
  readonly bytes: number;
}

/** The pages of a copy, or of only some keys. The last page has the receipts, and no records. */
export function* pagesOf(
  copy: Copy,
  clock: { readonly ms: number },
  keys = copy.keys(),
): Generator<Page> {
  let next = 0;
  for (let isFirst = true, isLast = false; !isLast; isFirst = false) {
    isLast = next === keys.length;
    const receipts = isLast ? copy.receipts.all() : [];
    const records: StoreRecord[] = [];
    let bytes = ITEM_BYTES * (1 + receipts.length);
    for (; next < keys.length && bytes < FRAME_BYTES; next += 1) {
      const record = copy.get(keys[next] ?? "", clock.ms);
      if (record !== undefined) records.push(record);
      bytes += record === undefined ? 0 : sizeOf(record);
    }
    const { shard, summary } = copy;
    yield { body: { kind: "page", shard, summary, records, receipts, isFirst, isLast }, bytes };
  }
}

export function sendCopy(channel: Channel, transfer: Transfer, now: number): void {
  const { kind, round, copy, isWanted, onArrived } = transfer;
  const clock = { ms: 0 };
  let pages: Generator<Page> | undefined;
  const sendPage = (now: number): number => {
    if (!isWanted()) return 0;
    clock.ms = clockAt(now);
    pages ??= pagesOf(copy, clock, kind === "same" ? [] : copy.keys());
    const { body, bytes } = pages.next().value as Page;
    const onAck = (now: number): void => {
      if (body.isLast === true && isWanted()) onArrived?.();
      channel.pages.release(bytes);
      channel.pages.fill(now);
    };
    channel.send({ ...body, kind, round }, bytes, { onAck });
    if (body.isLast !== true) channel.pages.proceed(sendPage);
    return bytes;
  };
  channel.pages.begin(sendPage);
  channel.pages.fill(now);
}

/** A copy that arrives. */
export class Arrival {
  readonly #copy: Copy;
  /** Says which keys the sender had forgotten when it listed its keys. */
  #first: Summary | undefined;
  /** The keys that have arrived, if the sender may have forgotten one of ours. */
  #present: Set<string> | undefined;

  constructor(copy: Copy) {
    this.#copy = copy;
  }

  /** Returns true if the page has changed the copy. */
  add({ kind, summary, records = [], receipts = [], isLast }: FrameBody, now: number): boolean {
    const copy = this.#copy;
    if (summary === undefined) return false;
    let hasChanged = false;
    if (this.#first === undefined && kind !== "same" && summary.floor > 0 && copy.size > 0)
      this.#present = new Set();
    this.#first ??= summary;
    for (const record of records) {
      this.#present?.add(record.key);
      // A holder has merged its backup's copy before, so it knows better.
      if (kind === "page" && copy.hasForgotten(record)) continue;
      if (copy.merge(record)) hasChanged = true;
    }
    if (isLast !== true) return hasChanged;
    if (this.#present && summary.isComplete && copy.dropForgotten(this.#first, this.#present))
      hasChanged = true;
    for (const receipt of receipts) copy.receipts.add(receipt, now);
    copy.absorb(summary);
    if (kind !== "same") copy.isDoubtful = false;
    return hasChanged;
  }
}
