// Singletons, with and without a lease.

import { describe, expect, test } from "vitest";
import { memoryLease } from "../../support/memory-lease.js";
import { settle } from "../support/settle.js";
import { fail, never, startScene } from "./scene.js";

test("a function that has returned stays at its member when others join, and does not run again", async () => {
  const scene = await startScene(2);
  await scene.runJob(1);
  await scene.runJob(0);
  await scene.runForAsync(5_000);
  expect(scene.happened).toEqual(["1 starts with token 0"]);
});

test.each([
  ["has returned", 2_000, 2_000],
  ["has ignored its signal for timeoutMs", 60_000, 5_000],
])("the successor starts once the function %s", async (_, runsMs, waitMs) => {
  const scene = await startScene(2);
  const job = await scene.runJob(0, () => scene.delay(runsMs), { timeoutMs: 5_000 });
  await scene.runJob(1);
  void job.stop();
  expect(await scene.timeUntil("0 is aborted")).toBeLessThan(200);
  expect(job.isRunning).toBe(false);
  expect(await scene.timeUntil("1 starts")).toBeCloseTo(waitMs, -3);
});

test("a function that throws starts again after a growing pause, and is listed with the cause for 5 s", async () => {
  const scene = await startScene(2);
  let runs = 0;
  await scene.runJob(0, () => ++runs < 5 && fail());
  const pausesMs = [];
  while (runs < 5) pausesMs.push(await scene.timeUntil("0 starts"));
  expect(pausesMs[3]).toBeGreaterThan(2 * pausesMs[1]);
  const listedFault = () => scene.peer(1).peer.shardStats()[0].holders[0].fault;
  await scene.runForAsync(4_500);
  expect([listedFault(), scene.codes]).toEqual([
    "the function failed: no database",
    ["SHARD_FAILED"],
  ]);
  await scene.runForAsync(1_000);
  expect(listedFault()).toBeUndefined();
});

test("a paused holder is replaced without a wait, and is aborted soon after it wakes", async () => {
  const scene = await startScene(3);
  for (const index of [0, 1]) await scene.runJob(index);
  scene.pause(scene.peer(0));
  expect(await scene.timeUntil("1 starts")).toBeLessThan(5_000);
  scene.resume(scene.peer(0));
  expect(await scene.timeUntil("0 is aborted")).toBeLessThan(2_000);
  expect(scene.happened).not.toContain("1 is aborted");
});

describe("with a lease of the default 15 s", () => {
  /** Peer 0 runs the function, and peer 1 stands by. Each calls its gate before it reaches the lease's store. */
  async function leased(work = () => {}, options = {}) {
    const scene = await startScene(3);
    const [records, gates, jobs] = [new Map(), [], []];
    for (const index of [0, 1]) {
      const lease = { ...memoryLease(records, () => gates[index]?.()), durationMs: undefined };
      jobs.push(await scene.runJob(index, work, { lease, ...options }));
    }
    return { scene, records, gates, jobs };
  }

  test("one side of a split runs the function", async () => {
    const { scene } = await leased();
    await scene.splitOff(0);
    await scene.runForAsync(20_000);
    expect([scene.openCounts, scene.happened]).toEqual([[1, 1, 0], ["0 starts with token 1"]]);
  });

  test("the successor of a crash waits for the duration, and gets a higher token", async () => {
    const { scene } = await leased();
    scene.crash(scene.peer(0));
    const waitedMs = await scene.timeUntil("1 starts with token 2");
    expect(waitedMs).toBeGreaterThanOrEqual(15_000);
    expect(waitedMs).toBeLessThan(18_000);
  });

  test("a step of the successor's clock does not shorten that wait", async () => {
    const { scene } = await leased();
    scene.crash(scene.peer(0));
    scene.after(3_000, () => scene.jumpClock(scene.peer(1), 60_000));
    expect(await scene.timeUntil("1 starts")).toBeGreaterThanOrEqual(15_000);
  });

  test("a planned move releases the lease at once", async () => {
    const { scene, jobs } = await leased();
    void jobs[0].stop();
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(500);
  });

  test("the holder renews four times in each duration, until the function has ended", async () => {
    const { scene, records, jobs } = await leased(never);
    await scene.runForAsync(15_000);
    expect(records.get("job").revision).toBe("5");
    void jobs[0].stop();
    await scene.runForAsync(15_000);
    expect(records.get("job").revision).toBe("9");
  });

  test("the signal aborts after 80 % of the duration, even while a renewal hangs", async () => {
    const { scene, gates } = await leased();
    gates[0] = never;
    expect(await scene.timeUntil("0 is aborted")).toBeCloseTo(12_000, -3);
  });

  test("that time counts from the start of a slow renewal", async () => {
    const { scene, gates } = await leased();
    gates[0] = () => {
      gates[0] = never;
      return scene.delay(3_000);
    };
    expect(await scene.timeUntil("0 is aborted")).toBeCloseTo(3_750 + 12_000, -3);
  });

  test("a holder whose record was taken aborts at its next renewal, and leaves the record alone", async () => {
    const { scene, records } = await leased();
    records.set("job", { holder: "other", token: 2, durationMs: 15_000, revision: "7" });
    expect(await scene.timeUntil("0 is aborted")).toBeLessThan(4_000);
    expect(records.get("job").revision).toBe("7");
  });

  test("while the store is down the function runs nowhere, and the cause is reported", async () => {
    const { scene, gates, jobs } = await leased();
    gates.push(fail, fail);
    await scene.runForAsync(25_000);
    expect([jobs[0].isRunning, jobs[1].isRunning, scene.codes]).toEqual([
      false,
      false,
      ["LEASE_FAILED"],
    ]);
    expect(scene.errors[0].cause.message).toBe("no database");
    expect(scene.peer(2).peer.shardStats()[0].holders[0].fault).toContain("no database");
    gates.length = 0;
    await scene.runForAsync(20_000);
    expect(jobs.filter(({ isRunning }) => isRunning)).toHaveLength(1);
  });

  test("a member steps aside once it has not reached the store for a quarter of the duration", async () => {
    const { scene, gates } = await leased();
    gates[0] = fail;
    await scene.timeUntil("0 is aborted");
    await scene.runForAsync(3_500);
    expect(scene.openCounts).toEqual([1, 0, 0]);
    await scene.runForAsync(2_000);
    expect(scene.openCounts).toEqual([0, 1, 0]);
  });

  test("a function that ignores the loss of its lease loses the singleton", async () => {
    const { scene, gates } = await leased(never, { timeoutMs: 1_000 });
    gates[0] = fail;
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(32_000);
  });

  test("a function that ignores a planned move loses its lease", async () => {
    const { scene, jobs } = await leased(never, { timeoutMs: 1_000 });
    await settle(scene, jobs[0].stop());
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(18_000);
  });
});
