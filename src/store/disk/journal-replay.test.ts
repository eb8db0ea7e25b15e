import { expect, test } from "vitest";
import { receipt, record, summary } from "../../../test/support/store/items.js";
import { emptyUsage } from "../../../test/support/store/usage.js";
import { clockAt } from "../core/model/store-frames.js";
import { BlockWriter, SEGMENT_HEADER } from "./journal-format.js";
import { JournalReplay } from "./journal-replay.js";
import { LoadedCopies } from "./loaded-copies.js";

const WRITER = new BlockWriter();
const WALL_MS = 1e12;
const WHOLE = { type: "summary", shard: 0, summary: summary() };
const PARTIAL = { ...WHOLE, summary: summary({ isComplete: false }) };
const COMPLETE = { type: "complete" };
const KEEP = { type: "keep", shard: 0 };
const START = { type: "start", id: 7 };
const UNCONNECTED = { ...START, previousBytes: 1 };
const put = (key, fields = {}) => ({ type: "put", record: record(5, { key, ...fields }) });
const COMPACTED = [START, put("a"), WHOLE, COMPLETE];

/**
 * Builds and replays a journal. `segments` maps each file name to its entries, and each entry is written as a separate
 * block.
 */
async function replayed(segments, { hasEnd = true, ageMs = 0 } = {}) {
  const files = {};
  let previousBytes = 0;
  for (const [name, entries] of Object.entries(segments)) {
    const blocks = entries.map((entry) => {
      WRITER.add({ type: "clock", clockMs: 500, wallMs: WALL_MS - ageMs });
      WRITER.add({ previousBytes, ...entry });
      return Buffer.from(WRITER.take());
    });
    files[name] = [SEGMENT_HEADER, ...blocks];
    previousBytes = Buffer.concat(files[name]).length;
  }
  const clock = { now: () => 0, wallClockMs: () => WALL_MS };
  const copies = new LoadedCopies(emptyUsage(), 2);
  const replay = new JournalReplay(
    { clock, disk: { read: (name) => files[name], pathOf: String } },
    copies,
  );
  await replay.run(Object.keys(files), 7, hasEnd);
  const copy = copies.all.get(0);
  return { replay, copies, copy, outline: copy && outlineOf(copy) };
}

function outlineOf({ summary: { isComplete, isOld }, records }) {
  const age = isOld ? "old" : "current";
  return `${isComplete ? age : "partial"} ${records.keys().toSorted()}`;
}

test.each([
  [
    "applies the changes in their order",
    [put("b"), { ...put("a"), type: "remove" }],
    "current b",
    false,
  ],
  ["omits a copy that was dropped", [{ type: "release", shard: 0 }], undefined, false],
  ["loads a copy that was dropped with 'keep' as outdated", [KEEP], "old a", true],
  [
    "merges a later partial copy into the outdated copy",
    [KEEP, put("b"), PARTIAL],
    "old a,b",
    true,
  ],
  [
    "replaces an outdated copy with a later complete copy",
    [KEEP, put("b"), WHOLE],
    "current b",
    false,
  ],
  [
    "keeps an outdated copy when another shard gets a complete copy",
    [KEEP, { ...WHOLE, shard: 1 }],
    "old a",
    true,
  ],
  ["drops the outdated copies at the end of a compaction", [KEEP, COMPLETE], undefined, false],
])("a journal replay %s", async (_, entries, expected, differs) => {
  const { replay, outline } = await replayed({ first: COMPACTED, second: [START, ...entries] });
  expect(outline).toBe(expected);
  expect(replay).toMatchObject({ differs, isComplete: true, fault: undefined, foreign: [] });
});

test.each([
  [
    "its last segment is marked as stale",
    { first: COMPACTED, second: [START], "third.old": [START] },
    "old a",
    undefined,
  ],
  [
    "a stale segment is followed by a segment that does not continue it",
    { "first.old": COMPACTED, second: [UNCONNECTED] },
    "old a",
    undefined,
  ],
  ["its compaction is unfinished", { first: [START, put("a"), WHOLE] }, "partial a", undefined],
  [
    "a copy was dropped before the compaction finished",
    { first: [START, put("a"), WHOLE, KEEP, KEEP] },
    "partial a",
    undefined,
  ],
  [
    "a segment is lost",
    { first: COMPACTED, third: [UNCONNECTED, put("b"), WHOLE] },
    "old a,b",
    "third does not continue the segment before it",
  ],
  [
    "damage",
    { first: COMPACTED, second: [put("b")], third: [put("c")] },
    "old a",
    "second has no start",
  ],
  [
    "a record has an unknown shard",
    { first: [...COMPACTED, put("b", { shard: 2 })] },
    "old a",
    "first has an unknown shard",
  ],
])(
  "replaying a journal yields no up-to-date shard copy (cause: %s)",
  async (_, segments, expected, fault) => {
    const { replay, outline } = await replayed(segments);
    expect([outline, replay.fault, replay.isComplete]).toEqual([expected, fault, false]);
  },
);

test("replaying a journal whose newest segment is missing marks the loaded shard copies as outdated", async () => {
  expect((await replayed({ first: COMPACTED }, { hasEnd: false })).outline).toBe("old a");
});

test("journal segments from another data directory, and empty segments, are not replayed", async () => {
  const { replay, outline } = await replayed({ other: [{ ...START, id: 8 }, put("b")], empty: [] });
  expect([outline, replay.foreign, replay.segments]).toEqual([undefined, ["other"], []]);
  expect(replay.roster).toEqual({ ownId: 0, ids: [], missing: [] });
});

test("a journal replay discards a shard's saved write results when it reads a later metadata entry (`summary`) for that shard", async () => {
  const [early, late] = [1, 2].map((id) => ({ type: "receipt", receipt: receipt(id) }));
  const { copy } = await replayed({ first: [...COMPACTED, early, WHOLE, late] });
  expect(copy.receipts.all().map(({ answer }) => answer.id)).toEqual([2]);
});

test.each([
  [3_000, 7_000, 3_100, false],
  [-1_000, 11_000, 100, false],
  [-1_001, 10_000, 100, true],
])(
  "a journal replay subtracts the downtime from a key's 10 s TTL, unless the clock went back by over a second (downtime: %i ms, TTL left: %i ms)",
  async (ageMs, leftMs, missingForMs, isSetBack) => {
    const roster = {
      type: "roster",
      ownId: 3,
      ids: [4],
      missing: [{ address: "m:1", missingForMs: 100 }],
    };
    const { replay, copy } = await replayed(
      { first: [...COMPACTED, put("b", { expiresAtMs: 10_500 }), roster] },
      { ageMs },
    );
    expect(copy.records.get("b").expiresAtMs).toBe(clockAt(leftMs));
    expect([replay.differs, copy.isDoubtful]).toEqual([isSetBack, isSetBack]);
    expect(replay.roster).toEqual({
      ownId: 3,
      ids: [4],
      missing: [{ address: "m:1", missingForMs }],
    });
  },
);
