// The snapshot file to which a member saves its copies when it stops. Every later version of the library must be able
// to read it: see test/released/store-1.bin.
//
// The file has a header and a checksum (see `sealed`), and contains the copies in batches, each encoded as
// `Message.store`. Expiry times are in milliseconds since 1970.

import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import type { FileFormat } from "../../base/system/sealed-file.js";
import { sealed, unsealed } from "../../base/system/sealed-file.js";
import type { Clock } from "../../base/time/clock.js";
import { readStoreFrame, STORE_TAG, writeStoreFrame } from "../codec/store-codec.js";
import { pagesOf } from "../core/channels/transfer.js";
import type { Copy } from "../core/copy/copy.js";
import { Merge } from "../core/copy/merge.js";
import type { Page } from "../core/model/store-frames.js";
import { clockAt, FRAME_BYTES, shiftPage } from "../core/model/store-frames.js";
import type { LoadedCopies } from "./loaded-copies.js";

const FORMAT: FileFormat = { magic: "GOSSIPSTORE", version: 1, noun: "a store file" };

export function writeStoreFile(name: string, copies: Copy[], clock: Clock): Iterable<Uint8Array> {
  return sealed(FORMAT, chunksOf(name, copies, clock));
}

function* chunksOf(name: string, copies: Copy[], clock: Clock): Generator<Uint8Array> {
  const writer = new ByteWriter();
  const own = { ms: clockAt(clock.now()) };
  const clockMs = Math.floor(clock.wallClockMs());
  for (const copy of copies) {
    for (const page of pagesOf({ kind: "page", copy, summary: () => copy.summary }, own)) {
      // Clone the stored write results (`receipts`), because `shiftPage` changes their times in place and the live
      // shard copy still uses them. The records need no cloning, because they are already fresh objects.
      const receipts = page.receipts.map((each) => ({ ...each, answer: { ...each.answer } }));
      const body = { ...page, receipts, kind: "page" } as const;
      shiftPage(body, clockMs - own.ms);
      const start = writer.open(STORE_TAG);
      writeStoreFrame(writer, {
        ...body,
        type: "store",
        name,
        clockMs,
      });
      writer.close(start);
      if (writer.length < FRAME_BYTES) continue;
      yield writer.kept();
      writer.rewind(0);
    }
  }
  yield writer.kept();
}

/**
 * Merges a snapshot file into the copies, one batch in each event-loop iteration. If it rejects, the error message is a
 * predicate, such as "has an unknown page", which the caller appends to the file's name.
 */
export async function mergeStoreFile(
  file: Buffer,
  copies: LoadedCopies,
  clock: Clock,
  isOld = false,
): Promise<void> {
  const content = unsealed(FORMAT, file);
  if (typeof content === "string") throw new Error(content);
  let merge: Merge | undefined;
  let isOutdated = false;
  for (const page of pagesIn(content, copies.shardCount)) {
    const copy = copies.of(page.shard);
    const now = clock.now();
    if (page.isFirst) {
      const isCurrent = copy.versions.isComplete && !copy.versions.isOld;
      const summary = { ...page.summary, isRecovered: true, isOld };
      merge = isCurrent && copy.hasDigest(summary.digest) ? undefined : new Merge(copy, summary);
      isOutdated ||= isCurrent && merge !== undefined && copy.highestStamp > summary.highestStamp;
    }
    // If the clock was set back, treat the time offline as zero.
    shiftPage(page, clockAt(now) - Math.max(page.clockMs, Math.floor(clock.wallClockMs())));
    merge?.add(page, now);
    copy.log?.flush();
    await clock.nextTurn?.();
  }
  if (isOutdated && !isOld)
    throw new Error(
      "is older than the journal, whose changes stand: to restore a backup, empty the directory first",
    );
}

/** Yields the batches of records in a snapshot file's content. Throws if the content is malformed. */
export function* pagesIn(
  content: Uint8Array,
  shardCount: number,
): Generator<Page & { clockMs: number }> {
  const reader = new ByteReader(content);
  while (reader.position < content.length) {
    if (reader.number() !== STORE_TAG) throw new Error("has an unknown field");
    const end = reader.size() + reader.position;
    const page = readStoreFrame(reader, end);
    if (page.kind !== "page" || page.shard >= shardCount) throw new Error("has an unknown page");
    reader.position = end;
    yield page;
  }
}
