// Tests a single resync, in which a shard's holder brings the backup's copy up to date. The frames pass through the
// real encoder and decoder.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hashText } from "../../../src/base/core/members/fingerprint.js";
import { ByteReader } from "../../../src/base/protobuf/byte-reader.js";
import { ByteWriter } from "../../../src/base/protobuf/byte-writer.js";
import { readStoreFrame, writeStoreFrame } from "../../../src/store/codec/store-codec.js";
import { BackupFeed } from "../../../src/store/core/backup/backup-feed.js";
import { Channel } from "../../../src/store/core/channels/channel.js";
import { sendCopy } from "../../../src/store/core/channels/transfer.js";
import { Copy } from "../../../src/store/core/copy/copy.js";
import { clockAt, MAX_NAMES, shiftFrame } from "../../../src/store/core/model/store-frames.js";
import { forgotten } from "../../../src/store/core/model/store-record.js";
import { record } from "../../support/store/items.js";
import { emptyUsage } from "../../support/store/usage.js";

const OPEN_TERM = 2 ** 40;
const IN_AN_HOUR = clockAt(3_600_000);

function overTheWire(body) {
  const writer = new ByteWriter();
  writeStoreFrame(writer, { ...body, name: "s", clockMs: 0 });
  return readStoreFrame(new ByteReader(writer.kept()), writer.length);
}

function contentOf({ records, bytes, digest }) {
  const keys = records.keys().sort();
  return { records: keys.map((key) => records.get(key)), bytes, digest };
}

/** A holder's copy and a backup's copy that start with the same keys. */
class Pair {
  holder = new Copy(0, emptyUsage(), undefined);
  backup = new Copy(0, emptyUsage(), undefined);
  feed = new BackupFeed(this.backup);
  pages = [];
  #stamp = 10;

  constructor(keys = [], fields = {}) {
    const shared = keys.map((key) => this.next(key, { term: 1, ...fields }));
    for (const copy of [this.holder, this.backup]) {
      copy.versions.beginEmpty(1, false);
      for (const each of shared) copy.commit(each);
    }
  }

  get sentRecords() {
    return this.pages.reduce(
      (sum, page) => sum + page.records.length + (page.packed?.count ?? 0),
      0,
    );
  }

  next(key, fields = {}) {
    this.#stamp += 1;
    return record(this.#stamp, { key, term: OPEN_TERM, expiresAtMs: IN_AN_HOUR, ...fields });
  }

  /**
   * Brings the backup's copy up to date from the holder's copy. `afterPage` runs after the backup applies each frame
   * (page) of the transfer, before the holder builds further frames. With `isFull`, it names no record.
   */
  resync({ afterPage = () => {}, shiftMs = 0, isFull = false } = {}) {
    const { holder, feed, pages } = this;
    const channel = new Channel("a:1", {
      hasRoom: () => true,
      onDue: () => {},
      send: (body) => pages.push(overTheWire(body)),
    });
    channel.windowBytesOf = () => 2 ** 30;
    const ends = [];
    const transfer = {
      kind: "resync",
      round: 1,
      copy: holder,
      theirs: isFull ? undefined : this.backup.summary,
      summary: () => ({ ...holder.summary, openTerm: OPEN_TERM }),
      isWanted: () => true,
      onArrived: () => ends.push("arrived"),
    };
    sendCopy(channel, transfer, 0);
    channel.flush(0);
    for (const page of pages) {
      shiftFrame(page, shiftMs);
      if (feed.onPage(page, 0)) ends.push("whole");
      afterPage();
      channel.onAck(0, overTheWire({ kind: "ack", needsAll: feed.needsAll }));
      channel.endBurst();
      channel.flush(0);
    }
    expect(ends).toEqual(["whole", "arrived"]);
  }

  expectEqual() {
    expect(contentOf(this.backup)).toEqual(contentOf(this.holder));
  }
}

test("a resync sends a backup the version vector entries of the shard's previous holders only in its last frame", () => {
  const pair = new Pair(["a"]);
  pair.holder.commit(pair.next("b"));
  pair.resync();
  const terms = pair.pages.map(({ summary }) => summary.marks?.map(({ term }) => term));
  expect(terms).toEqual([[OPEN_TERM], undefined, [1, OPEN_TERM]]);
});

test("a resync sends a returning backup only the records that it missed, and deletes records that exist only at the backup", () => {
  const pair = new Pair(Array.from({ length: MAX_NAMES + 10 }, (_, index) => `${index}`));
  const { holder, backup } = pair;
  holder.commit(pair.next("new"));
  holder.commit(pair.next("0", { kind: "deleted" }));
  holder.commit({ ...holder.records.get("1"), touched: pair.next("1").stamp, term: OPEN_TERM });
  holder.forget(holder.records.get("2"));
  backup.put(pair.next("undone", { term: 2 }));
  pair.resync();
  pair.expectEqual();
  expect(pair.sentRecords).toBe(3);
});

test("a resync of a large shard compares no hashes, and still deletes records that exist only at the backup", () => {
  const pair = new Pair(Array.from({ length: 50_002 }, (_, index) => `${index}`));
  pair.holder.forget(pair.holder.records.get("2"));
  pair.resync();
  expect(pair.pages.filter(({ names }) => names?.length > 0)).toEqual([]);
  expect([pair.backup.records.get("2"), pair.backup.digest]).toEqual([
    undefined,
    pair.holder.digest,
  ]);
});

test("a resync does not overwrite a backup's newer, unacknowledged write with the holder's older record", () => {
  const pair = new Pair(["a", "b"]);
  const pending = pair.next("a");
  pair.feed.onWrite(pending, 0);
  pair.resync();
  expect([pair.sentRecords, pair.backup.records.get("a")]).toEqual([0, pending]);
});

test.each([
  [
    "been replaced by a write that was later undone",
    (pair) => pair.backup.put(pair.next("a", { term: 2 })),
  ],
  ["expired by the backup's own clock", ({ backup }) => backup.records.expire(IN_AN_HOUR)],
  ["been dropped", ({ backup }) => backup.forget(backup.records.get("a"))],
])(
  "a resync repairs a backup's copy of a shard in which a replicated record has %s",
  (_, damage) => {
    const pair = new Pair(["a", "b"]);
    damage(pair);
    pair.resync();
    pair.expectEqual();
  },
);

test("if a value has expired at the backup but not at the holder, a resync sends only that record instead of the whole shard", () => {
  const pair = new Pair(["a", "b"]);
  const brief = pair.next("brief", { term: 1, expiresAtMs: clockAt(500) });
  for (const copy of [pair.holder, pair.backup]) copy.commit(brief);
  pair.backup.records.expire(brief.expiresAtMs);
  pair.resync();
  expect(pair.sentRecords).toBe(1);
});

test.each(["onLoaded", "onClockStepped"])(
  "after %s() has made a backup's expiry times unreliable, a resync replaces them with the holder's and writes them to the backup's journal",
  (event) => {
    const pair = new Pair(["named"]);
    const journaled = [];
    pair.holder.commit(pair.next("packed"));
    pair.backup[event]();
    pair.backup.logTo({ add: (change) => change.type === "put" && journaled.push(change.record) });
    pair.resync({ shiftMs: -60_000 });
    const { records } = contentOf(pair.backup);
    expect(records.map(({ expiresAtMs }) => IN_AN_HOUR - expiresAtMs)).toEqual([60_000, 60_000]);
    expect([pair.sentRecords, journaled]).toEqual([1, records]);
  },
);

test.each([
  ["hashes", false],
  ["packed values", true],
])(
  "a resync with %s makes the copies equal, with random writes before it and between its frames",
  async (_, isFull) => {
    const twins = ["nxre91l", "389wjc4"];
    expect(hashText(twins[0], 1)).toBe(hashText(twins[1], 1));
    const keys = [...twins, "a", "b", "é", "😀", "k".repeat(512), "k".repeat(513)];
    const change = fc.tuple(
      fc.constantFrom(...keys),
      fc.constantFrom(1, 60_000, "deleted", "forgotten"),
    );
    const changes = fc.array(change, { maxLength: 12 });
    const holds = fc.property(fc.subarray(keys), changes, changes, (shared, before, between) => {
      const pair = new Pair(shared);
      const apply = ([key, what]) => {
        const fields = typeof what === "number" ? { value: "ÿ".repeat(what) } : { kind: "deleted" };
        const written = pair.next(key, { guessedSince: 1, used: 9_000, ...fields });
        pair.holder.commit(written);
        if (what === "forgotten") pair.holder.forget(written);
        pair.holder.usage.slabs.compact();
        return what === "forgotten" ? [written, forgotten(written)] : [written];
      };
      before.forEach(apply);
      const left = [...between];
      const afterPage = () => {
        for (const write of left.splice(0, 2).flatMap(apply)) pair.feed.onWrite(write, 0);
      };
      pair.resync({ afterPage, isFull });
      pair.expectEqual();
      expect(pair.pages.filter(({ isFirst }) => isFirst)).toHaveLength(1);
    });
    await fc.assert(holds, { seed: 1, numRuns: 200 });
  },
);

test.each([
  ["an empty key", (bytes) => bytes.set([0, 0, 2])],
  ["an empty value", (bytes) => bytes.set([2, 0, 0])],
  ["a value that extends past the end of the frame", (bytes) => bytes.writeUInt32LE(2, 2)],
  ["a write timestamp of zero", (bytes) => bytes.writeDoubleLE(0, 6)],
  [
    "a write timestamp above the highest that the frame declares",
    (bytes) => bytes.writeDoubleLE(2 ** 52, 6),
  ],
  [
    "a touch timestamp above the highest that the frame declares",
    (bytes) => bytes.writeDoubleLE(2 ** 52, 14),
  ],
  ["a term number of zero", (bytes) => bytes.writeDoubleLE(0, 22)],
  ["an expiry time of NaN", (bytes) => bytes.writeDoubleLE(Number.NaN, 38)],
])("the decoder rejects a shard transfer frame whose packed record has %s", (_, damage) => {
  const pair = new Pair();
  pair.holder.commit(pair.next("a"));
  pair.resync({ isFull: true });
  const [page] = pair.pages;
  const bytes = Buffer.from(page.packed.bytes);
  damage(bytes);
  expect(() => overTheWire({ ...page, packed: { bytes } })).toThrow("is invalid");
});
