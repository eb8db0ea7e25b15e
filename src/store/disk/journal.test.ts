import { describe, expect, test, vi } from "vitest";
import { ManualClock } from "../../../test/support/manual-clock.js";
import { receipt, record } from "../../../test/support/store/items.js";
import { emptyUsage } from "../../../test/support/store/usage.js";
import type { AppendOnlyFile } from "../../base/system/disk.js";
import { SimDisk } from "../../simulator/world/sim-disk.js";
import { Copy } from "../core/copy/copy.js";
import { clockAt } from "../core/model/store-frames.js";
import { Journal } from "./journal.js";
import type { JournalEntry } from "./journal-format.js";
import { entriesIn, SegmentReader } from "./journal-format.js";
import { JournalSegments } from "./journal-segments.js";

/** Long enough for a few syncs, but much shorter than the sync period. */
const MOMENT_MS = 50;
const SPARE_BYTES = 8 * 2 ** 20;
/** Two values of this size fill the batch that a compaction writes in one event-loop iteration. */
const HALF_PAGE = "x".repeat(33_000);
const HEAD = ["start", "roster"];

function compacted(...keys: string[]): string[] {
  return [...HEAD, ...keys, "summary", "complete"];
}

function entriesOf(chunks: Uint8Array[]): JournalEntry[] {
  return [...new SegmentReader().add(Buffer.concat(chunks))].flatMap(entriesIn);
}

/** Summarises a file as the keys of its records and the types of its other entries. */
function outlineOf(chunks: Uint8Array[]): string[] {
  const entries = entriesOf(chunks).filter(({ type }) => type !== "clock");
  return entries.map((entry) => ("record" in entry ? entry.record.key : entry.type));
}

function failWith(code: string): () => never {
  return () => {
    throw Object.assign(new Error(code), { code });
  };
}

/** A test fixture: a journal for one shard copy, on an in-memory disk that already has segments from earlier runs. */
class Rig {
  readonly clock = new ManualClock();
  readonly drive = new SimDisk();
  readonly #disk = this.drive.attach((call, delayMs) => this.clock.setTimer(call, delayMs));
  readonly create = vi.fn((name: string) => this.#timed(this.#disk.create(name)));
  readonly sync = vi.fn(this.#disk.sync);
  readonly remove = vi.fn(this.#disk.remove);
  readonly saveId = vi.fn(async () => {});
  readonly onFailed = vi.fn();
  readonly warn = vi.fn();
  readonly roster = { ownId: 0, ids: [2], missing: [] };
  readonly copy = new Copy(0, emptyUsage(), undefined);
  readonly segments: JournalSegments;
  readonly journal: Journal;
  appendMs = 0;
  isRetiring = false;
  areOthersQuick = true;

  constructor({ isComplete = true, segmentCount = 1 } = {}) {
    const { clock, create, sync, remove, saveId, copy, onFailed, warn } = this;
    const names = Array.from({ length: segmentCount }, (_, index) => `s.${index}.journal`);
    for (const name of names) this.#disk.create(name);
    const earlier = names.map((name) => ({ name, bytes: 500 }));
    const disk = { ...this.#disk, create, sync, remove };
    this.segments = new JournalSegments(disk, "s", names, earlier);
    const parts = {
      clock,
      prepare: saveId,
      isRetiring: () => this.isRetiring,
      segments: this.segments,
      spare: { growWith() {}, release() {}, canBeWritten: () => false },
      areOthersQuick: () => this.areOthersQuick,
      announce() {},
      id: 7,
      usage: copy.usage,
      copies: () => [copy],
      roster: () => this.roster,
      run: (call: () => void) => call(),
      onFailed,
      warn,
    };
    this.journal = new Journal(parts, isComplete);
    copy.logTo(this.journal);
  }

  get files(): string[][] {
    return this.filesNamed(".journal");
  }

  filesNamed(ending: string): string[][] {
    const files = [...this.drive.files].filter(([name]) => name.endsWith(ending));
    return files.map(([, { chunks }]) => outlineOf(chunks));
  }

  get newest() {
    return [...this.drive.files.values()].at(-1);
  }

  /** The part of the newest file that would survive a power cut. */
  get synced(): string[] {
    return outlineOf(this.newest.chunks.slice(0, this.newest.syncedChunks));
  }

  write(key: string, value = "v"): void {
    this.copy.put(record(1, { key, value }));
    this.journal.flush();
  }

  failWrite(key: string): void {
    this.drive.isFull = true;
    this.write(key);
    this.drive.isFull = false;
  }

  /**
   * Calls `whenSynced`. When the journal calls back, the contents synced at that moment are added to the returned list.
   */
  awaitSync(): string[][] {
    const calls: string[][] = [];
    this.journal.whenSynced(() => calls.push(this.synced));
    return calls;
  }

  /** Moves the wall clock. The default step is large enough to trigger a compaction. */
  stepClock(byMs = 5_000): void {
    this.clock.wallOffsetMs += byMs;
    this.journal.onClockStepped();
  }

  /** Returns whether a write starts a compaction if it brings the files to the size `bytes`. */
  async compactsAt(bytes: number): Promise<boolean> {
    const before = this.newest;
    Object.defineProperty(this.segments, "bytes", { value: bytes, configurable: true });
    this.journal.onRosterChanged();
    this.journal.flush();
    Reflect.deleteProperty(this.segments, "bytes");
    await this.clock.advance(MOMENT_MS);
    return this.newest !== before;
  }

  #timed(file: AppendOnlyFile): AppendOnlyFile {
    const append = (bytes: Uint8Array) => {
      this.clock.nowMs += this.appendMs;
      file.append(bytes);
    };
    return { ...file, append };
  }
}

/** Opens a journal, writes a large value for each key, and waits until it is idle. */
async function opened(...keys: string[]): Promise<Rig> {
  const rig = new Rig();
  await rig.journal.open();
  for (const key of keys) rig.write(key, HALF_PAGE);
  await rig.clock.advance(10_000);
  return rig;
}

describe("opening a journal", () => {
  test("opening a complete journal adds a new segment that records the previous segment's length", async () => {
    const rig = await opened();
    expect(entriesOf(rig.newest.chunks)).toEqual([
      { type: "clock", clockMs: clockAt(0), wallMs: 1e12 },
      { type: "start", id: 7, previousBytes: 500 },
      { type: "roster", ownId: 0, ids: [2], missing: [] },
    ]);
    expect([rig.synced, rig.journal.bytes]).toEqual([HEAD, 500 + rig.drive.bytes]);
  });

  test.each([
    ["are incomplete", false, (rig: Rig) => rig.copy.records.put(record(1))],
    ["have missed a change", true, (rig: Rig) => rig.write("k")],
  ])("opening a journal rewrites its files if they %s", async (_, isComplete, addKey) => {
    const rig = new Rig({ isComplete });
    addKey(rig);
    await rig.journal.open();
    await rig.clock.advance(MOMENT_MS);
    expect(rig.files).toEqual([compacted("k")]);
  });

  test.each([
    [4, [[], [], [], [], HEAD]],
    [5, [compacted()]],
  ])(
    "opening a complete journal waits for a compaction if there are five segments, but not if there are four (%i segments)",
    async (segmentCount, files) => {
      const rig = new Rig({ segmentCount });
      const onOpen = vi.fn();
      void rig.journal.open().then(() => onOpen(rig.files));
      await rig.clock.advance(MOMENT_MS);
      expect(onOpen).toHaveBeenCalledWith(files);
    },
  );

  test("a journal writes nothing until the data directory's id is saved", async () => {
    const rig = new Rig({ segmentCount: 0 });
    rig.saveId.mockImplementationOnce(failWith("EROFS"));
    await rig.journal.open();
    rig.write("a");
    expect([rig.files, rig.journal.fault]).toEqual([[], expect.stringContaining("EROFS")]);
    await rig.clock.advance(2_000);
    expect([rig.files, rig.journal.fault]).toEqual([[compacted("a")], undefined]);
  });
});

test("a journal flush writes all changes since the previous flush as one block", async () => {
  const { journal, copy, roster, newest } = await opened();
  copy.put(record(1));
  roster.ids = [3];
  journal.onRosterChanged();
  expect(newest.chunks).toHaveLength(1);
  journal.flush();
  journal.flush();
  expect(newest.chunks).toHaveLength(2);
  expect(entriesOf(newest.chunks).slice(3)).toMatchObject([
    { type: "clock", clockMs: clockAt(10_000) },
    { type: "put", record: record(1) },
    { type: "roster", ids: [3] },
  ]);
});

describe("a sync", () => {
  test("a journal syncs one second after a write, and later writes do not postpone that sync", async () => {
    const rig = await opened();
    for (const key of ["a", "b", "c"]) {
      rig.write(key);
      await rig.clock.advance(333);
    }
    expect(rig.synced).toEqual(HEAD);
    await rig.clock.advance(MOMENT_MS);
    expect([rig.synced, rig.clock.hasTimers]).toEqual([[...HEAD, "a", "b", "c"], false]);
  });

  test("a journal syncs without the one-second delay if a caller awaits the sync, and includes changes that were not yet flushed", async () => {
    const rig = await opened();
    rig.copy.put(record(1));
    const calls = rig.awaitSync();
    await rig.clock.advance(MOMENT_MS);
    expect(calls).toEqual([[...HEAD, "k"]]);
  });

  test("an explicitly awaited journal sync cancels the pending periodic sync", async () => {
    const rig = await opened();
    for (const key of ["a", "b"]) {
      rig.write(key);
      rig.awaitSync();
      await rig.clock.advance(1);
    }
    await rig.clock.advance(MOMENT_MS);
    expect(rig.clock.hasTimers).toBe(false);
    rig.write("c");
    rig.awaitSync();
    await rig.clock.advance(MOMENT_MS);
    expect(rig.clock.hasTimers).toBe(false);
  });

  test("a caller that awaits a journal sync for a new change waits for the next sync, not for the one already in progress", async () => {
    const rig = await opened();
    rig.write("a");
    const first = rig.awaitSync();
    await rig.clock.advance(1);
    rig.write("b");
    const second = rig.awaitSync();
    await rig.clock.advance(MOMENT_MS);
    expect([...first, ...second]).toEqual([
      [...HEAD, "a"],
      [...HEAD, "a", "b"],
    ]);
  });

  test("a journal sync that becomes due during another sync runs afterwards", async () => {
    const rig = await opened();
    rig.drive.syncMs = 1_500;
    rig.write("a");
    await rig.clock.advance(1_001);
    rig.write("b");
    await rig.clock.advance(4_000);
    expect(rig.synced).toEqual([...HEAD, "a", "b"]);
  });

  test("a healthy journal calls back the callers that await a sync only when its files contain all shard copies", async () => {
    const rig = new Rig({ isComplete: false });
    const calls = rig.awaitSync();
    await rig.clock.advance(MOMENT_MS);
    await rig.journal.open();
    await rig.clock.advance(MOMENT_MS);
    expect(calls).toEqual([compacted()]);
  });

  test("a journal unblocks the callers that await a sync after three seconds, even if the sync has not finished", async () => {
    const rig = await opened();
    rig.drive.syncMs = 5_000;
    rig.write("a");
    const first = rig.awaitSync();
    await rig.clock.advance(2_999);
    const second = rig.awaitSync();
    expect([first, second, rig.journal.fault]).toEqual([[], [], undefined]);
    await rig.clock.advance(1);
    expect([first, second, rig.awaitSync()]).toEqual([[HEAD], [HEAD], [HEAD]]);
  });

  test("slow journal syncs log a single warning, and the journal reports a fault until a sync is fast again", async () => {
    const rig = await opened();
    rig.drive.syncMs = 5_000;
    for (const key of ["a", "b"]) {
      rig.write(key);
      await rig.clock.advance(6_001);
      expect(rig.warn.mock.calls).toEqual([[rig.journal.fault]]);
    }
    expect(rig.journal.fault).toContain("over 3000 ms to sync");
    await rig.clock.advance(1_000);
    expect(rig.journal.fault).toBeUndefined();
  });

  test("a journal sync does not count as slow if the process was only stalled", async () => {
    const rig = await opened();
    rig.drive.syncMs = 12_000;
    rig.write("a");
    const calls = rig.awaitSync();
    await rig.clock.advance(MOMENT_MS);
    rig.clock.nowMs += 12_000;
    await rig.clock.advance(MOMENT_MS);
    expect([calls.length, rig.warn.mock.calls, rig.journal.fault]).toEqual([1, [], undefined]);
  });

  test.each(["EMFILE", "ENFILE"])(
    "a journal sync is retried after %s, without marking the journal as failed",
    async (code) => {
      const rig = await opened();
      rig.sync.mockImplementationOnce(failWith(code));
      rig.write("a");
      const calls = rig.awaitSync();
      await rig.clock.advance(1_000 + MOMENT_MS);
      expect([calls, rig.journal.fault]).toEqual([[[...HEAD, "a"]], undefined]);
    },
  );
});

describe("a compaction", () => {
  test("a journal compaction starts when the files exceed 1.5 times the size of the records and stored write results, plus 8 MiB", async () => {
    const rig = await opened("a");
    rig.copy.receipts.add(receipt(1), 0);
    const limit = 1.5 * (rig.copy.bytes + rig.copy.receipts.bytes) + SPARE_BYTES;
    const results = [];
    for (const bytes of [limit, limit + 1, limit, limit + 1])
      results.push(await rig.compactsAt(bytes));
    expect(results).toEqual([false, true, false, true]);
  });

  test("a journal raises its compaction threshold for keys that are larger on disk than in memory", async () => {
    const rig = await opened();
    for (const letter of "日本語") rig.write(letter.repeat(300));
    await rig.compactsAt(Infinity);
    expect(await rig.compactsAt(1.3 * rig.drive.bytes + SPARE_BYTES)).toBe(false);
    expect(await rig.compactsAt(1.5 * rig.drive.bytes + SPARE_BYTES)).toBe(true);
  });

  test.each([
    [2_000, 0],
    [2_001, 1],
    [-2_001, 1],
  ])(
    "a journal is compacted if the wall clock jumps by more than two seconds (jump: %i ms, compactions: %i)",
    async (stepMs, count) => {
      const rig = await opened();
      rig.create.mockClear();
      rig.stepClock(stepMs);
      await rig.clock.advance(MOMENT_MS);
      expect(rig.create).toHaveBeenCalledTimes(count);
      expect(rig.clock.hasTimers).toBe(false);
    },
  );

  test("a journal compaction writes one batch in each event-loop iteration, and a larger batch if the store is writing heavily", async () => {
    const rig = await opened(..."abcdefghij");
    rig.stepClock();
    await rig.clock.step();
    await rig.clock.step();
    rig.write("X", HALF_PAGE.slice(1_000));
    await rig.clock.step();
    expect(rig.files.at(-1)).toEqual([...HEAD, ..."abcdXefgh"]);
  });

  test.each([
    ["key that is removed", (copy: Copy) => copy.records.remove("c"), ["summary"]],
    ["copy that is discarded", (copy: Copy) => copy.discard(), ["release"]],
    ["copy that moves to another journal", (copy: Copy) => copy.logTo(new Rig().journal), []],
  ])(
    "a journal compaction skips the remaining records of a %s during the compaction",
    async (_, drop, rest) => {
      const rig = await opened("a", "b", "c");
      rig.stepClock();
      await rig.clock.step();
      drop(rig.copy);
      await rig.clock.advance(MOMENT_MS);
      expect(rig.files).toEqual([[...HEAD, "a", "b", ...rest, "complete"]]);
    },
  );

  test("a journal aborts its compaction when a shard is handed over to another member, and compacts again when its own member accepts work again", async () => {
    const rig = await opened("a", "b", "c");
    rig.stepClock();
    await rig.clock.step();
    rig.isRetiring = true;
    rig.copy.discard();
    rig.journal.flush();
    await rig.clock.advance(10_000);
    expect(rig.files).toEqual([[], [...HEAD, ..."abc"], [...HEAD, "a", "b", "keep"]]);
    rig.isRetiring = false;
    expect(await rig.compactsAt(0)).toBe(true);
  });

  test("a journal postpones a due compaction for a minute after a hand-over to another member, and then warns that it drops the handed-over copies", async () => {
    const rig = await opened("a");
    rig.isRetiring = true;
    rig.copy.discard();
    expect(await rig.compactsAt(Infinity)).toBe(false);
    await rig.clock.advance(60_000);
    expect(await rig.compactsAt(Infinity)).toBe(true);
    expect(rig.warn.mock.calls).toEqual([[expect.stringContaining("drops the old copies")]]);
  });

  test("a journal drops large handed-over copies one minute after the hand-over, even without further writes", async () => {
    const rig = await opened();
    rig.write("a", "x".repeat(SPARE_BYTES));
    rig.isRetiring = true;
    rig.copy.discard();
    rig.journal.flush();
    await rig.clock.advance(59_000);
    expect(rig.journal.bytes).toBeGreaterThan(SPARE_BYTES);
    await rig.clock.advance(2_000);
    expect(rig.files).toEqual([[...HEAD, "complete"]]);
  });

  test("a journal compaction removes the older files only after all of its own output is synced", async () => {
    const rig = await opened("a", "b", "c");
    rig.write("d");
    rig.awaitSync();
    rig.stepClock();
    while (rig.remove.mock.calls.length === 0 && rig.clock.nowMs < 10_000 + MOMENT_MS)
      await rig.clock.advance(1);
    expect(rig.synced).toEqual(compacted(..."abcd"));
  });

  test("a journal compaction that becomes due during another compaction runs afterwards", async () => {
    const rig = await opened();
    rig.create.mockClear();
    for (const stepMs of [5_000, 5_000]) {
      rig.stepClock(stepMs);
      await rig.clock.advance(1);
    }
    expect(rig.create).toHaveBeenCalledTimes(1);
    await rig.clock.advance(MOMENT_MS);
    expect(rig.create).toHaveBeenCalledTimes(2);
  });

  test("a journal compaction is retried after one second if no file descriptor is free, while writes continue", async () => {
    const rig = await opened();
    rig.create.mockImplementationOnce(failWith("EMFILE"));
    rig.stepClock();
    await rig.clock.step();
    rig.write("a");
    await rig.clock.advance(999);
    expect(rig.files).toEqual([[], [...HEAD, "a"]]);
    await rig.clock.advance(MOMENT_MS);
    expect(rig.files).toEqual([compacted("a")]);
  });
});

describe("when the disk fails", () => {
  test("a journal whose write fails renames its files to *.old before the flush returns, and unblocks the callers that await a sync", async () => {
    const rig = await opened("a");
    const calls = rig.awaitSync();
    rig.failWrite("b");
    expect([rig.files, calls.length, rig.awaitSync().length]).toEqual([[], 1, 1]);
    expect(rig.onFailed.mock.calls).toEqual([[expect.stringContaining("ENOSPC")]]);
    expect(rig.filesNamed(".old")).toEqual([[], [...HEAD, "a"]]);
    await rig.clock.advance(2_000 + MOMENT_MS);
    expect(rig.filesNamed("")).toEqual([compacted("a", "b")]);
  });

  test("after repeated fsync failures, a journal keeps only the newest of the files that it has renamed to *.old", async () => {
    const rig = await opened();
    rig.sync.mockImplementation(async (name) => name && failWith("EIO")());
    for (const [index, key] of [..."abcd"].entries()) {
      rig.write(key);
      await rig.clock.advance(1_000 * 2 ** index + MOMENT_MS);
    }
    rig.write("e");
    expect(rig.filesNamed(".old")).toEqual([compacted(..."abcd")]);
  });

  test.each(["sync", "create", "remove"] as const)(
    "after the disk's %s call fails, the journal's files stay in place until a record changes",
    async (call) => {
      const rig = await opened("a");
      rig[call].mockImplementationOnce(failWith("EIO"));
      rig.stepClock();
      await rig.clock.advance(MOMENT_MS);
      const { files, journal, copy } = rig;
      const { bytes } = journal;
      copy.logSummary();
      copy.commitReceipt(receipt(1));
      journal.onRosterChanged();
      journal.flush();
      rig.stepClock();
      await rig.clock.advance(MOMENT_MS);
      expect(journal.fault).toContain("EIO");
      expect([rig.files, journal.bytes]).toEqual([files, bytes]);
      rig.write("b");
      expect(rig.files).toEqual([]);
    },
  );

  test("a journal entry that was not yet flushed when the disk failed does not count towards the journal's size", async () => {
    const rig = await opened();
    rig.sync.mockImplementationOnce(() => {
      rig.journal.onRosterChanged();
      return failWith("EIO")();
    });
    rig.write("a");
    const { bytes } = rig.journal;
    await rig.clock.advance(1_000);
    rig.journal.flush();
    expect(rig.journal.bytes).toBe(bytes);
  });

  test("a journal does not treat a compaction as synced when an fsync that began before a disk failure completes", async () => {
    const rig = await opened("a");
    rig.drive.syncMs = 1_200;
    rig.stepClock();
    await rig.clock.advance(1);
    rig.drive.isFull = true;
    rig.journal.onRosterChanged();
    rig.journal.flush();
    rig.drive.isFull = false;
    await rig.clock.advance(2_500);
    expect([rig.synced, rig.files[1]]).toEqual([[], [...HEAD, "a"]]);
    await rig.clock.advance(10_000);
    expect(rig.files).toEqual([compacted("a")]);
  });

  test("a journal starts no compaction until its next retry if the disk fails while older files are being removed", async () => {
    const rig = await opened();
    rig.remove.mockImplementationOnce(async () => {
      rig.stepClock();
      rig.failWrite("a");
    });
    rig.stepClock();
    await rig.clock.advance(1_999);
    expect(rig.files).toEqual([]);
  });

  test("a journal reports a fault if it cannot open its first segment because no file descriptor is free", async () => {
    const { journal, create } = new Rig();
    create.mockImplementationOnce(failWith("EMFILE"));
    await journal.open();
    expect(journal.fault).toContain("EMFILE");
  });

  test.each([
    ["a run of 150 ms appends", Array(11).fill(150), 0, true],
    ["three appends of over 200 ms", [201, 201, 201], 0, true],
    ["a hundred 20 ms appends, as on a network disk", Array(100).fill(20), 0, false],
    ["150 ms appends that are two seconds apart", Array(11).fill(150), 2_000, false],
    ["very slow appends that are interrupted by a fast one", [9_000, 9_000, 1, 9_000], 0, false],
  ])(
    "a journal reports a fault for slow appends only if they keep blocking the process: %s",
    async (_, durationsMs, gapMs, isFault) => {
      const rig = await opened();
      for (const appendMs of durationsMs) {
        rig.appendMs = appendMs;
        rig.write("a");
        await rig.clock.advance(gapMs);
      }
      expect(/blocks the process/.test(rig.journal.fault)).toBe(isFault);
    },
  );

  test("a journal that was suspended for being slow resumes when the other members' journals become slow too", async () => {
    const rig = await opened();
    rig.appendMs = 150;
    while (rig.journal.isWhole) rig.write("a");
    rig.areOthersQuick = false;
    rig.write("b");
    await rig.clock.advance(500);
    expect(rig.journal.isWhole).toBe(true);
  });

  test("a journal whose disk has failed keeps its old files while its member hands its shards over to other members", async () => {
    const rig = await opened("a");
    rig.failWrite("b");
    rig.isRetiring = true;
    rig.copy.discard();
    await rig.clock.advance(10_000);
    expect(rig.filesNamed(".old")).toContainEqual([...HEAD, "a"]);
  });

  test("a journal's disk failure is reported once, and the retry backoff doubles up to one minute", async () => {
    const rig = await opened();
    const seconds: number[] = [];
    const failedAtMs = rig.clock.nowMs;
    rig.saveId.mockImplementation(
      async () => void seconds.push((rig.clock.nowMs - failedAtMs) / 1_000),
    );
    rig.drive.isFull = true;
    rig.write("a");
    await rig.clock.advance(200_000);
    expect(seconds).toEqual([2, 6, 14, 30, 62, 122, 182]);
    expect(rig.onFailed).toHaveBeenCalledOnce();
  });

  test("a journal rewrites all shard copies when its disk works again, and treats a later failure as a new failure", async () => {
    const rig = await opened();
    for (const key of ["a", "b"]) {
      rig.failWrite(key);
      await rig.clock.advance(2_000 + MOMENT_MS);
    }
    expect([rig.files, rig.journal.fault]).toEqual([[compacted("a", "b")], undefined]);
    expect(rig.onFailed).toHaveBeenCalledTimes(2);
  });

  test.each([0, 1, 2, 3])(
    "if a write fails after %i steps of a compaction, the journal writes nothing more until the next retry",
    async (turns) => {
      const rig = await opened("a", "b", "c");
      rig.stepClock();
      for (let turn = 0; turn < turns; turn += 1) await rig.clock.step();
      rig.failWrite("d");
      await rig.clock.advance(1_999);
      expect(rig.files).toEqual([]);
      await rig.clock.advance(MOMENT_MS);
      expect(rig.files).toEqual([compacted(..."abcd")]);
    },
  );

  test.each([0, 1])(
    "if the disk fills up in step %i of a compaction, the journal keeps its older files until the next retry",
    async (turn) => {
      const rig = await opened("a", "b", "c");
      rig.stepClock();
      if (turn > 0) await rig.clock.step();
      rig.journal.onRosterChanged();
      rig.drive.isFull = true;
      await rig.clock.advance(1_999);
      expect(rig.files[1]).toEqual([...HEAD, ..."abc"]);
      rig.drive.isFull = false;
      await rig.clock.advance(MOMENT_MS);
      expect(rig.files).toEqual([compacted(..."abc")]);
    },
  );
});

describe("closing a journal", () => {
  test("closing a journal flushes it, releases all sync waiters, cancels all timers, and stops further writes", async () => {
    const rig = await opened();
    rig.copy.put(record(1));
    const calls = rig.awaitSync();
    rig.journal.close();
    rig.write("late");
    expect(rig.files).toEqual([[], [...HEAD, "k"]]);
    expect([calls.length, rig.awaitSync().length, rig.clock.hasTimers]).toEqual([1, 1, false]);
  });

  test("closing a journal while it is opening creates no new file", async () => {
    const { journal, create } = new Rig();
    const opening = journal.open();
    journal.close();
    await opening;
    expect(create).not.toHaveBeenCalled();
  });

  test.each(["EIO", "EMFILE"])(
    "closing a journal during a sync that fails with %s leaves no fault and no timer",
    async (code) => {
      const rig = await opened();
      rig.sync.mockImplementationOnce(() => {
        rig.journal.close();
        return failWith(code)();
      });
      rig.write("a");
      await rig.clock.advance(1_000);
      expect([rig.journal.fault, rig.clock.hasTimers]).toEqual([undefined, false]);
    },
  );
});
