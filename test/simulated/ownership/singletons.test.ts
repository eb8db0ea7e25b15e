// Tests singletons, with and without a lease.

import { describe, expect, test } from "vitest";
import { memoryLease } from "../../support/memory-lease.js";
import { settle } from "../support/settle.js";
import { fail, never, startScene } from "./scene.js";

test("a singleton job that has finished is not moved or run again when a member that would be preferred for it registers the job", async () => {
  const scene = await startScene(2);
  await scene.runJob(1);
  await scene.runJob(0);
  await scene.runForAsync(5_000);
  expect(scene.happened).toEqual(["1 starts with token 0"]);
});

test.each([
  ["has returned", 2_000, 2_000],
  ["has ignored its abort signal for timeoutMs", 60_000, 5_000],
])(
  "after `stop`, a singleton job starts at the next member when the job's function at the old member %s",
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

test("a singleton restarts a throwing function with increasing backoff, and `shardStats` shows the error until the function has run cleanly for 5 s", async () => {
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

test("a singleton job moves from a paused member within 5 s, and is aborted at that member soon after the member resumes", async () => {
  const scene = await startScene(3);
  for (const index of [0, 1, 2]) await scene.runJob(index);
  scene.pause(scene.peer(0));
  expect(await scene.timeUntil("1 starts")).toBeLessThan(5_000);
  scene.resume(scene.peer(0));
  expect(await scene.timeUntil("0 is aborted")).toBeLessThan(2_000);
  expect(scene.happened).not.toContain("1 is aborted");
});

describe("a singleton with a lease of the default 15 s", () => {
  /**
   * Starts a leased singleton that runs at peer 0, with peer 1 on standby. Before every access to the lease store, each
   * peer calls the function at its index in `gates`, so that a test can delay or fail that access.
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

  test("a singleton with a lease runs on only one side of a network split", async () => {
    const { scene } = await leased();
    await scene.splitOff(0);
    await scene.runForAsync(20_000);
    expect([scene.openCounts, scene.happened]).toEqual([[1, 1, 0], ["0 starts with token 1"]]);
  });

  test("a singleton whose holder crashes restarts elsewhere only after its 15 s lease has expired, and with a higher fencing token", async () => {
    const { scene } = await leased();
    scene.crash(scene.peer(0));
    const waitedMs = await scene.timeUntil("1 starts with token 2");
    expect(waitedMs).toBeGreaterThanOrEqual(15_000);
    expect(waitedMs).toBeLessThan(18_000);
  });

  test("after a singleton's holder crashes, the successor waits the full lease duration even if its wall clock jumps ahead", async () => {
    const { scene } = await leased();
    scene.crash(scene.peer(0));
    scene.after(3_000, () => scene.jumpClock(scene.peer(1), 60_000));
    expect(await scene.timeUntil("1 starts")).toBeGreaterThanOrEqual(15_000);
  });

  test("a singleton releases its lease when it is stopped, so the next member starts within 500 ms", async () => {
    const { scene, jobs } = await leased();
    void jobs[0].stop();
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(500);
  });

  test("a singleton renews its lease four times per lease duration while its function runs, even after `stop`", async () => {
    const { scene, records, jobs } = await leased(never);
    await scene.runForAsync(15_000);
    expect(records.get("job").revision).toBe("5");
    void jobs[0].stop();
    await scene.runForAsync(15_000);
    expect(records.get("job").revision).toBe("9");
  });

  test("a singleton's function is aborted after 80% of the lease duration if a lease renewal hangs", async () => {
    const { scene, gates } = await leased();
    gates[0] = never;
    expect(await scene.timeUntil("0 is aborted")).toBeCloseTo(12_000, -3);
  });

  test("a singleton measures its lease's validity from the start of a slow renewal, and not from the renewal's completion", async () => {
    const { scene, gates } = await leased();
    gates[0] = () => {
      gates[0] = never;
      return scene.delay(3_000);
    };
    expect(await scene.timeUntil("0 is aborted")).toBeCloseTo(3_750 + 12_000, -3);
  });

  test("a singleton aborts its function when a renewal finds that another holder has the lease, and leaves that holder's lease record intact", async () => {
    const { scene, records } = await leased();
    records.set("job", { holder: "other", token: 2, durationMs: 15_000, revision: "7" });
    expect(await scene.timeUntil("0 is aborted")).toBeLessThan(4_000);
    expect(records.get("job").revision).toBe("7");
  });

  test("a singleton with a lease runs nowhere while the lease store is down, reports the cause, and runs again afterwards", async () => {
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

  test("after an unreachable lease store aborts a singleton job, another member starts the job about a quarter of the lease duration later", async () => {
    const { scene, gates } = await leased();
    gates[0] = fail;
    await scene.timeUntil("0 is aborted");
    await scene.runForAsync(3_500);
    expect(scene.openCounts).toEqual([1, 0, 0]);
    await scene.runForAsync(2_000);
    expect(scene.openCounts).toEqual([0, 1, 0]);
  });

  test("a singleton with a lease moves to another member even if its function ignores the abort signal after the lease is lost", async () => {
    const { scene, gates } = await leased(never, { timeoutMs: 1_000 });
    gates[0] = fail;
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(32_000);
  });

  test("a singleton with a lease moves to another member after `stop`, even if its function ignores the abort signal", async () => {
    const { scene, jobs } = await leased(never, { timeoutMs: 1_000 });
    await settle(scene, jobs[0].stop());
    expect(await scene.timeUntil("1 starts with token 2")).toBeLessThan(18_000);
  });
});
