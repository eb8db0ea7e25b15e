// Singletons, with and without a lease.

import { describe, expect, test } from "vitest";
import { memoryLease } from "../../support/memory-lease.js";
import { settle } from "../support/settle.js";
import { fail, never, startScene } from "./scene.js";

test("a singleton whose function has returned neither moves nor runs again when a preferred candidate joins", async () => {
  const scene = await startScene(2);
  await scene.runJob(1);
  await scene.runJob(0);
  await scene.runForAsync(5_000);
  expect(scene.happened).toEqual(["1 starts with token 0"]);
});

test.each([
  ["has returned", 2_000, 2_000],
  ["has ignored its signal for timeoutMs", 60_000, 5_000],
])(
  "after `stop`, the next candidate starts only when the old function %s",
  async (_, runsMs, waitMs) => {
    const scene = await startScene(2);
    const job = await scene.runJob(0, () => scene.delay(runsMs), { timeoutMs: 5_000 });
    await scene.runJob(1);
    void job.stop();
    expect(await scene.timeUntil("0 is aborted")).toBeLessThan(200);
    expect(job.isRunning).toBe(false);
    expect(await scene.timeUntil("1 starts")).toBeCloseTo(waitMs, -3);
  },
);

test("a singleton function that throws is restarted with increasing backoff, and `shardStats` shows the cause until it has run for 5 s", async () => {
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

test("a singleton's paused holder is replaced without a grace period, and its function is aborted soon after it resumes", async () => {
  const scene = await startScene(3);
  for (const index of [0, 1]) await scene.runJob(index);
  scene.pause(scene.peer(0));
  expect(await scene.timeUntil("1 starts")).toBeLessThan(5_000);
  scene.resume(scene.peer(0));
  expect(await scene.timeUntil("0 is aborted")).toBeLessThan(2_000);
  expect(scene.happened).not.toContain("1 is aborted");
});

describe("a singleton with a lease of the default 15 s", () => {
  /**
   * Starts a singleton that peer 0 runs, with peer 1 on standby. Each peer calls its entry in `gates` before every
   * access to the lease store, so that a test can delay or fail that access.
   */
  async function leased(work = () => {}, options = {}) {
    const scene = await startScene(3);
    const [records, gates, jobs] = [new Map(), [], []];
    for (const index of [0, 1]) {
      const lease = { ...memoryLease(records, () => gates[index]?.()), durationMs: undefined };
      jobs.push(await scene.runJob(index, work, { lease, ...options }));
    }
    return { scene, records, gates, jobs };
  }

  test("runs on only one side of a split", async () => {
    const { scene } = await leased();
    await scene.splitOff(0);
    await scene.runForAsync(20_000);
    expect([scene.openCounts, scene.happened]).toEqual([[1, 1, 0], ["0 starts with token 1"]]);
  });

  test("restarts elsewhere after a crash only when the lease has expired, and with a higher token", async () => {
    const { scene } = await leased();
    scene.crash(scene.peer(0));
    const waitedMs = await scene.timeUntil("1 starts with token 2");
    expect(waitedMs).toBeGreaterThanOrEqual(15_000);
    expect(waitedMs).toBeLessThan(18_000);
  });

  test("waits the full lease duration after a crash even if the successor's wall clock jumps ahead", async () => {
    const { scene } = await leased();
    scene.crash(scene.peer(0));
    scene.after(3_000, () => scene.jumpClock(scene.peer(1), 60_000));
    expect(await scene.timeUntil("1 starts")).toBeGreaterThanOrEqual(15_000);
  });

  test("releases the lease immediately in a planned move", async () => {
    const { scene, jobs } = await leased();
    void jobs[0].stop();
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(500);
  });

  test("renews the lease four times per duration while its function runs, even after `stop`", async () => {
    const { scene, records, jobs } = await leased(never);
    await scene.runForAsync(15_000);
    expect(records.get("job").revision).toBe("5");
    void jobs[0].stop();
    await scene.runForAsync(15_000);
    expect(records.get("job").revision).toBe("9");
  });

  test("aborts its function after 80% of the lease duration if a renewal hangs", async () => {
    const { scene, gates } = await leased();
    gates[0] = never;
    expect(await scene.timeUntil("0 is aborted")).toBeCloseTo(12_000, -3);
  });

  test("measures the lease's validity from the start of a slow renewal, and not from its completion", async () => {
    const { scene, gates } = await leased();
    gates[0] = () => {
      gates[0] = never;
      return scene.delay(3_000);
    };
    expect(await scene.timeUntil("0 is aborted")).toBeCloseTo(3_750 + 12_000, -3);
  });

  test("aborts its function at the next renewal if another holder has taken the lease, and does not overwrite that record", async () => {
    const { scene, records } = await leased();
    records.set("job", { holder: "other", token: 2, durationMs: 15_000, revision: "7" });
    expect(await scene.timeUntil("0 is aborted")).toBeLessThan(4_000);
    expect(records.get("job").revision).toBe("7");
  });

  test("runs nowhere while the lease store is down, and reports the cause", async () => {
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

  test("moves to another member when its holder has been unable to reach the lease store for a quarter of the duration", async () => {
    const { scene, gates } = await leased();
    gates[0] = fail;
    await scene.timeUntil("0 is aborted");
    await scene.runForAsync(3_500);
    expect(scene.openCounts).toEqual([1, 0, 0]);
    await scene.runForAsync(2_000);
    expect(scene.openCounts).toEqual([0, 1, 0]);
  });

  test("moves to another member even if its function ignores the loss of the lease", async () => {
    const { scene, gates } = await leased(never, { timeoutMs: 1_000 });
    gates[0] = fail;
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(32_000);
  });

  test("moves to another member even if its function ignores the abort signal of a planned move", async () => {
    const { scene, jobs } = await leased(never, { timeoutMs: 1_000 });
    await settle(scene, jobs[0].stop());
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(18_000);
  });
});
