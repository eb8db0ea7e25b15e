// Tests that shards and singletons keep their state and keep running despite splits, slow application code and failing
// members.

import { describe, expect, test } from "vitest";
import { SHUTDOWN_REASON } from "../../src/routing/core/working-members.js";
import { Simulator } from "../../src/simulator/index.js";
import { memoryLease } from "../support/memory-lease.js";
import { settle } from "./support/settle.js";

const KEYS = Array.from({ length: 40 }, (_, index) => `key-${index}`);
const encode = (counts) => Buffer.from(JSON.stringify(counts));
const decode = (bytes) => (bytes === undefined ? {} : JSON.parse(Buffer.from(bytes).toString()));
const sleep = (sim, ms) => new Promise((resolve) => sim.after(ms, resolve));
const never = () => new Promise(() => {});

/**
 * Starts a cluster in which every peer holds shards of counters. `optionsOf` can override the shard options for each
 * peer.
 */
async function counters(peers, optionsOf = (_sim, _index) => ({}), options = {}) {
  const sim = new Simulator({ seed: 1, peers, options });
  await sim.runForAsync(3_000);
  const errors = [];
  const sets = sim.peers.map(({ peer }, index) => {
    const set = peer.shards("counters", {
      count: 16,
      open: (_shard, bytes) => decode(bytes),
      close: encode,
      onError: (error) => errors.push(error),
      ...optionsOf(sim, index),
    });
    set.handle("add", {}, (counts, task, { key }) => {
      counts[key] = (counts[key] ?? 0) + decode(task);
      return counts[key];
    });
    return set;
  });
  /** Adds `amount` to every key through one peer, and returns the distinct resulting values. */
  const add = async (index, amount) => {
    const sums = KEYS.map((key) =>
      sets[index].request(key, "add", encode(amount), { timeoutMs: 30_000 }),
    );
    return [...new Set(await settle(sim, Promise.all(sums)))].sort((a, b) => a - b);
  };
  await sim.runForAsync(5_000);
  return { sim, sets, errors, add };
}

/** Isolates the first peer, adds 1 on its side and 100 on the other side, and heals the split. */
async function split({ sim, add }) {
  sim.partition([sim.peer(0)], sim.peers.slice(1));
  await sim.runForAsync(20_000);
  await add(0, 1);
  await add(1, 100);
  sim.heal();
  await sim.runForAsync(15_000);
}

const bothSides = (optionsOf?) => counters(3, optionsOf, { whenSplit: "continue" });

describe("after a split", () => {
  test("after a split heals, the larger side's copy of each shard wins, and the losing copies are reported as STATE_LOST", async () => {
    const cluster = await bothSides();
    await cluster.add(0, 10);
    await split(cluster);
    expect(await cluster.add(0, 0)).toEqual([100, 110]);
    expect(cluster.errors.map(({ code }) => code)).toContain("STATE_LOST");
  });

  test("after a split heals, a shard's `merge` function receives the losing copy's state exactly once", async () => {
    const cluster = await bothSides((sim) => ({
      async merge(counts, lost) {
        await sleep(sim, 200);
        for (const [key, count] of Object.entries(decode(lost)))
          counts[key] = (counts[key] ?? 0) + count;
      },
    }));
    await cluster.add(0, 10);
    await split(cluster);
    expect(await cluster.add(0, 0)).toEqual([111]);
    expect(cluster.errors).toEqual([]);
  });

  test.each([
    ["throws", () => Promise.reject(new Error("no"))],
    ["hangs", never],
  ])(
    "after a split heals, a shard's `merge` function that %s is reported through onError, and the winning copy keeps its state",
    async (_, merge) => {
      const cluster = await bothSides(() => ({ merge, timeoutMs: 2_000 }));
      await split(cluster);
      expect(await cluster.add(0, 0)).toEqual([100]);
      expect(cluster.errors[0].message).toContain("merge failed");
    },
  );
});

describe("a paused holder", () => {
  async function pauseFor(pauseMs) {
    const { sim, add } = await counters(3);
    await add(0, 10);
    sim.pause(sim.peer(2));
    await sim.runForAsync(pauseMs);
    return { sim, add, resume: () => sim.resume(sim.peer(2)) };
  }

  test.each([2_000, 5_000])(
    "no shard state is lost when a holder pauses for %i ms",
    async (pauseMs) => {
      const { sim, add, resume } = await pauseFor(pauseMs);
      resume();
      await sim.runForAsync(10_000);
      expect(await add(0, 1)).toEqual([11]);
    },
  );

  test("a holder that resumes after a 12 s pause gives up its shards to the members that took them over", async () => {
    const { sim, add, resume } = await pauseFor(12_000);
    await add(0, 100);
    resume();
    await sim.runForAsync(10_000);
    expect(await add(2, 0)).toEqual([100, 110]);
  });
});

test("requests to a crashed holder's shards are answered elsewhere within 500 ms", async () => {
  const { sim, add } = await counters(3);
  sim.crash(sim.peer(2));
  const crashedAtMs = sim.nowMs;
  await sim.runForAsync(100);
  await add(0, 1);
  expect(sim.nowMs - crashedAtMs).toBeLessThan(500);
});

test("a leaving member hands over its half of 1,024 shards within 8 s without losing state, although each `open` and `close` takes 500 ms", {
  tags: "slow",
}, async () => {
  const { sim, add, errors } = await counters(2, (sim) => ({
    count: 1_024,
    open: (_shard, bytes) => sleep(sim, 500).then(() => decode(bytes)),
    close: (counts) => sleep(sim, 500).then(() => encode(counts)),
  }));
  await add(0, 1);
  await sim.runForAsync(10_000);
  const startedAtMs = sim.nowMs;
  await settle(sim, sim.peer(1).peer.leave());
  expect(sim.nowMs - startedAtMs).toBeLessThan(8_000);
  expect(await add(0, 0)).toEqual([1]);
  expect(errors).toEqual([]);
});

test('a shard whose `open` finishes after its timeout is closed with the reason "conflict", and closing a shard aborts the signal passed to its `open`', async () => {
  const [reasons, signals] = [[], []];
  const { sim } = await counters(1, (sim) => ({
    count: 1,
    timeoutMs: 500,
    open: (_shard, _bytes, { signal }) => sleep(sim, signals.push(signal) === 1 ? 1_000 : 0),
    close: (_state, _shard, { reason }) => void reasons.push(reason),
  }));
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  await settle(sim, sim.peer(0).peer.leave());
  expect(reasons).toEqual(["conflict", "stop"]);
  expect(signals[1].aborted).toBe(true);
});

test("shards move away, with their state, from a member whose `open` keeps failing", async () => {
  const broken = { open: () => Promise.reject(new Error("no database")) };
  const { sim, add } = await counters(3, (_, index) => (index === 2 ? broken : {}));
  await add(0, 5);
  await sim.runForAsync(40_000);
  await settle(sim, sim.peer(1).peer.leave());
  expect(await add(0, 0)).toEqual([5]);
});

test("a member whose shard count differs from the other members' has a health warning", async () => {
  const { sim } = await counters(2, (_, index) => ({ count: 8 + index }));
  expect(sim.peer(1).peer.health().warnings.join()).toContain("count is 9 here and 8");
});

describe("a singleton at a faulty member", () => {
  /** Starts the singleton at the faulty first peer, and asserts that the second peer is running it `withinMs` later. */
  async function runsElsewhereWithin(withinMs, work, optionsOf = (_index) => ({})) {
    const sim = new Simulator({ seed: 1, peers: 2 });
    await sim.runForAsync(3_000);
    const start = (index, job) =>
      sim.peer(index).peer.singleton("job", job, { onError() {}, ...optionsOf(index) });
    start(0, work);
    await sim.runForAsync(200);
    const sound = start(1, () => {});
    await sim.runForAsync(withinMs);
    expect(sound.isRunning).toBe(true);
  }

  test("a singleton moves away from a member at which its function keeps throwing", async () => {
    await runsElsewhereWithin(15_000, () => Promise.reject(new Error("no")));
  });

  test("a singleton moves away from the only member that cannot reach the lease store", async () => {
    const records = new Map();
    const leases = [memoryLease(records, never), memoryLease(records)];
    await runsElsewhereWithin(3_000, never, (index) => ({ lease: leases[index] }));
  });
});

test("stopping a singleton releases its lease even if the write that acquired the lease never got an answer", async () => {
  const sim = new Simulator({ seed: 1, peers: 1 });
  const records = new Map();
  const sound = memoryLease(records);
  const write = (name, record, ...rest) =>
    sound.write(name, record, ...rest).then((revision) => (record.holder ? never() : revision));
  const lease = { ...sound, durationMs: 60_000, write };
  const job = sim.peer(0).peer.singleton("job", never, { lease });
  await sim.runForAsync(5_000);
  await settle(sim, job.stop());
  expect([...records.values()]).toMatchObject([{ holder: "", token: 1 }]);
});

test("a singleton that reacquires its lease after the lease record is deleted gets a higher fencing token", async () => {
  const sim = new Simulator({ seed: 1, peers: 1 });
  const [records, tokens] = [new Map(), []];
  const options = { lease: memoryLease(records), onError() {} };
  sim.peer(0).peer.singleton("job", ({ token }) => tokens.push(token), options);
  await sim.runForAsync(5_000);
  records.clear();
  await sim.runForAsync(5_000);
  expect(tokens).toEqual([1, 2]);
});

describe("the order of shard requests", () => {
  test("one caller's shard requests for a key run in order while the shard moves to another member", async () => {
    const { sim, sets } = await counters(3);
    const answers = [];
    for (let index = 0; index < 200; index += 1) {
      if (index === 20) void sim.peer(1).peer.leave();
      answers.push(Promise.all(KEYS.map((key) => sets[0].request(key, "add", encode(1)))));
      await sim.runForAsync(1);
    }
    const sums = await settle(sim, Promise.all(answers));
    expect(sums).toEqual(sums.map((_, index) => KEYS.map(() => index + 1)));
  });

  test.each(["key", "shard"])(
    'the shard option oneAtATime: "%s" prevents lost updates in an async handler',
    async (oneAtATime) => {
      const { sim, sets } = await counters(1, () => ({ oneAtATime }));
      sets[0].handle("slow", {}, async (counts, _task, { key }) => {
        const count = counts[key] ?? 0;
        await sleep(sim, 5);
        counts[key] = count + 1;
        return counts[key];
      });
      const sums = Array.from({ length: 100 }, () => sets[0].request("a", "slow"));
      expect((await settle(sim, Promise.all(sums))).at(-1)).toBe(100);
    },
  );

  test("with oneAtATime, a shard handler that awaits a request to its own key times out, and the key is usable afterwards", async () => {
    const { sim, sets, add } = await counters(1, () => ({ oneAtATime: "key" }));
    sets[0].handle("loop", {}, (_counts, _task, { key }) =>
      sets[0].request(key, "add", encode(1), { timeoutMs: 500 }),
    );
    await expect(settle(sim, sets[0].request(KEYS[0], "loop"))).rejects.toThrow();
    expect(await add(0, 1)).toEqual([1]);
  });
});

test("the report of state lost in a hand-over names the grace period, if the holder was shutting down", async () => {
  const { sim, errors } = await counters(2);
  const [leaving, staying] = sim.peers;
  // Keep the state from arriving before the crash.
  staying.peer.runtime.features.requests.request = never;
  void leaving.peer.cordon(SHUTDOWN_REASON);
  void leaving.peer.handOver();
  await sim.runForAsync(500);
  sim.crash(leaving);
  await sim.runForAsync(10_000);
  expect(errors.join()).toMatch(/failed while it was shutting down.*grace period/);
});
