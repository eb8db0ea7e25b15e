// Decodes the four frame kinds that a store call uses: `calls`, `writes`, `ack` and `answers`. They make up most of a
// store's traffic, so each is read in a single pass and built as a single object literal.

import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { Answer, Call, Caller, Receipt, StoreFrame } from "../core/model/store-frames.js";
import type { StoreRecord } from "../core/model/store-record.js";
import { FRAME } from "./frame-tags.js";
import type { ItemFields } from "./item-fields.js";
import { checkItemCount, readItem } from "./item-fields.js";
import * as items from "./store-items.js";

export function readCallFrame(
  kind: "calls" | "writes" | "ack" | "answers",
  reader: ByteReader,
  end: number,
): StoreFrame {
  let name = "";
  let clockMs = 0;
  let needsAll = false;
  let continues = false;
  let from: Caller | undefined;
  const calls: Call[] = [];
  const answers: Answer[] = [];
  const records: StoreRecord[] = [];
  const receipts: Receipt[] = [];
  while (reader.position < end) {
    const tag = reader.number();
    switch (tag) {
      case FRAME.name:
        name = reader.text(reader.size());
        break;
      case FRAME.clockMs:
        clockMs = reader.number();
        break;
      case FRAME.needsAll:
        needsAll = reader.number() !== 0;
        break;
      case FRAME.continues:
        continues = reader.number() !== 0;
        break;
      case FRAME.from:
        from = items.callerOf(nextItem(reader));
        break;
      case FRAME.calls:
        checkItemCount(calls.push(items.callOf(nextItem(reader), requireCaller(from))));
        break;
      case FRAME.answers:
        checkItemCount(answers.push(items.answerOf(nextItem(reader))));
        break;
      case FRAME.records:
        checkItemCount(records.push(items.changeOf(nextItem(reader))));
        break;
      case FRAME.receipts:
        checkItemCount(receipts.push(items.receiptOf(nextItem(reader))));
        break;
      default:
        reader.skip(tag);
    }
  }
  reader.expectEnd(end);
  if (!Number.isSafeInteger(clockMs)) throw new Error("The clock of a store is above 2^53.");
  const type = "store";
  if (kind === "ack") return { type, name, clockMs, kind, needsAll };
  if (kind === "answers") return { type, name, clockMs, kind, answers };
  if (kind === "writes") return { type, name, clockMs, kind, records, receipts, continues };
  return { type, name, clockMs, kind, from: requireCaller(from), calls, releases: receipts };
}

function nextItem(reader: ByteReader): ItemFields {
  return readItem(reader, reader.size() + reader.position);
}

/**
 * Throws if the frame's `from` field, which identifies the caller, has not been read yet. Every version of the library
 * encodes that field before the calls.
 */
function requireCaller(from: Caller | undefined): Caller {
  if (from === undefined) throw new Error("A call to a store has no caller.");
  return from;
}
