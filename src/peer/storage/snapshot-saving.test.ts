// Tests the timing of snapshot writes, and the warning about a clock that was set back. The clock and timers are fake.
// The snapshot's content and effects are tested elsewhere.

import { readdirSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../../../test/support/eventually.js";
import { testFolder } from "../../../test/support/folder.js";
import { RecordingLogger } from "../../../test/support/recording-logger.js";
import { takeSharedThreads } from "../../../test/support/shared-threads.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { DataDir } from "./data-dir.js";
import { SnapshotKeeper } from "./snapshot-saving.js";

const SAVE_DELAY_MS = 1_000;
const SAVE_PERIOD_MS = 60_000;
const LAST_WRITE_MS = 2_000;
const CLOCK_WARNING_MS = 60_000;
const WALL_CLOCK_MS = Date.UTC(2030, 0, 1);
const OWN = "127.0.0.1:7946";

/** Opens a `SnapshotKeeper` on the folder, and returns it with its log and its pending timers. */
async function openKeeper(dataDir: string, wallClockMs = WALL_CLOCK_MS) {
  const logger = new RecordingLogger();
  const timers: { readonly delayMs: number; run(): void }[] = [];
  const environment = {
    now: () => 0,
    wallClockMs: () => wallClockMs,
    setTimer: (run: () => void, delayMs: number) => {
      const timer = { delayMs, run };
      timers.push(timer);
      return () => void timers.splice(timers.indexOf(timer), 1);
    },
  };
  const keeper = new SnapshotKeeper({
    dataDir,
    options: { cluster: "", limits: DEFAULT_LIMITS, logger },
    environment,
  });
  onTestFinished(() => keeper.close());
  const beginning = await keeper.open();
  return { keeper, beginning, logger, timers };
}

test("the membership snapshot is written one second after a change, and otherwise once a minute", async () => {
  const { keeper, beginning, timers } = await openKeeper(testFolder());
  const { generation, version } = beginning;
  await keeper.begin(OWN, beginning);
  keeper.keep(() => ({ generation, version, savedAt: generation, members: [] }));
  const delays = () => timers.map(({ delayMs }) => delayMs);
  expect(delays()).toEqual([SAVE_PERIOD_MS]);
  keeper.onChange();
  keeper.onChange();
  expect(delays()).toEqual([SAVE_DELAY_MS]);
  expect(keeper.figures.snapshotsWritten).toBe(1);
  timers.shift()?.run();
  expect(delays()).toEqual([SAVE_PERIOD_MS]);
  await eventually(() => expect(keeper.figures.snapshotsWritten).toBe(2));
});

test("the final snapshot write at shutdown times out with a warning if the application occupies the whole thread pool", async () => {
  const dataDir = testFolder();
  const { keeper, beginning, timers, logger } = await openKeeper(dataDir);
  const { generation, version } = beginning;
  await keeper.begin(OWN, beginning);
  keeper.keep(() => ({ generation, version, savedAt: generation + 1, members: [] }));
  const release = takeSharedThreads();
  const closing = keeper.close();
  const [timer] = timers;
  expect(timer?.delayMs).toBe(LAST_WRITE_MS);
  timer?.run();
  await closing;
  expect(logger.messages).toEqual([expect.stringContaining("lacks the latest changes")]);
  await release();
  // The write that timed out removes its temporary file, and another peer can then open the directory.
  await eventually(() => expect(readdirSync(dataDir)).toEqual(["snapshot.json"]));
  const next = await openKeeper(dataDir);
  expect(next.beginning.generation).toBe(generation + 1);
});

test("on a file system without fsync, snapshots are still written, and the lack of fsync is logged once", async () => {
  vi.spyOn(DataDir.prototype, "write").mockResolvedValue(false);
  onTestFinished(() => void vi.restoreAllMocks());
  const { keeper, beginning, logger } = await openKeeper(testFolder());
  await keeper.begin(OWN, beginning);
  await keeper.begin(OWN, beginning);
  expect(keeper.figures).toMatchObject({ snapshotsWritten: 2, snapshotsFailed: 0 });
  expect(logger.messages).toEqual([expect.stringContaining("cannot be flushed to the disk")]);
});

test.each([
  ["exactly 60 s behind the snapshot's time logs no warning", CLOCK_WARNING_MS, 0],
  ["more than 60 s behind the snapshot's time logs a warning", CLOCK_WARNING_MS + 1, 1],
])("a peer that starts with its clock %s", async (_, behindMs, warnings) => {
  const dataDir = testFolder();
  const before = await openKeeper(dataDir);
  await before.keeper.begin(OWN, before.beginning);
  await before.keeper.close();
  const { logger } = await openKeeper(dataDir, WALL_CLOCK_MS - behindMs);
  expect(logger.messages.filter((message) => message.startsWith("the clock is"))).toHaveLength(
    warnings,
  );
});
