// Shards and singletons keep their state, and keep running, through conflicts, slow code and broken members.

import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { memoryLease } from "../support/memory-lease.js";
import { settle } from "./support/settle.js";

const KEYS = Array.from({ length: 40 }, (_, index) => `key-${index}`);
const encode = (counts) => Buffer.from(JSON.stringify(counts));
const decode = (bytes) => (bytes === undefined ? {} : JSON.parse(Buffer.from(bytes).toString()));
const sleep = (sim, ms) => new Promise((resolve) => sim.after(ms, resolve));
const never = () => new Promise(() => {});

/** Counters by key at every peer. `optionsOf` may replace the options of one peer. */
async function counters(peers, optionsOf = (_sim, _index) => ({})) {
  const sim = new Simulator({ seed: 1, peers });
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
  /** Adds to every key through one peer, and returns the distinct sums. */
  const add = async (index, amount) => {
    const sums = KEYS.map((key) =>
      sets[index].request(key, "add", encode(amount), { timeoutMs: 30_000 }),
    );
    return [...new Set(await settle(sim, Promise.all(sums)))].sort((a, b) => a - b);
  };
  await sim.runForAsync(5_000);
  return { sim, sets, errors, add };
}

/** Cuts the first peer off, and adds 1 on its side and 100 on the other. */
async function split({ sim, add }) {
  sim.partition([sim.peer(0)], sim.peers.slice(1));
  await sim.runForAsync(20_000);
  await add(0, 1);
  await add(1, 100);
  sim.heal();
  await sim.runForAsync(15_000);
}

describe("after a split", () => {
  test("the larger side keeps its copies, and the loss of the others is reported", async () => {
    const cluster = await counters(3);
    await cluster.add(0, 10);
    await split(cluster);
    expect(await cluster.add(0, 0)).toEqual([100, 110]);
    expect(cluster.errors.map(({ code }) => code)).toContain("STATE_LOST");
  });

  test("merge gets the other copy once", async () => {
    const cluster = await counters(3, (sim) => ({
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
  ])("a merge that %s is reported, and the winner keeps its state", async (_, merge) => {
    const cluster = await counters(3, () => ({ merge, timeoutMs: 2_000 }));
    await split(cluster);
    expect(await cluster.add(0, 0)).toEqual([100]);
    expect(cluster.errors[0].message).toContain("merge failed");
  });
});

describe("a paused holder", () => {
  async function pauseFor(pauseMs) {
    const { sim, add } = await counters(3);
    await add(0, 10);
    sim.pause(sim.peer(2));
    await sim.runForAsync(pauseMs);
    return { sim, add, resume: () => sim.resume(sim.peer(2)) };
  }

  test.each([2_000, 5_000])("loses nothing in %i ms", async (pauseMs) => {
    const { sim, add, resume } = await pauseFor(pauseMs);
    resume();
    await sim.runForAsync(10_000);
    expect(await add(0, 1)).toEqual([11]);
  });

  test("yields to the member that took over", async () => {
    const { sim, add, resume } = await pauseFor(12_000);
    await add(0, 100);
    resume();
    await sim.runForAsync(10_000);
    expect(await add(2, 0)).toEqual([100, 110]);
  });
});

test("a crashed holder is not waited for", async () => {
  const { sim, add } = await counters(3);
  sim.crash(sim.peer(2));
  const crashedAtMs = sim.nowMs;
  await sim.runForAsync(100);
  await add(0, 1);
  expect(sim.nowMs - crashedAtMs).toBeLessThan(500);
});

test("a leave hands over 1,024 slow shards within the time of a shutdown", async () => {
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

test("an open that ends too late is closed as a conflict, and a signal ends with its shard", async () => {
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

test("shards leave a member whose open keeps failing, with their state", async () => {
  const broken = { open: () => Promise.reject(new Error("no database")) };
  const { sim, add } = await counters(3, (_, index) => (index === 2 ? broken : {}));
  await add(0, 5);
  await sim.runForAsync(40_000);
  await settle(sim, sim.peer(1).peer.leave());
  expect(await add(0, 0)).toEqual([5]);
});

test("a replica with another count says so in its health", async () => {
  const { sim } = await counters(2, (_, index) => ({ count: 8 + index }));
  expect(sim.peer(1).peer.health().warnings.join()).toContain("count is 9 here and 8");
});

describe("a singleton leaves the member", () => {
  /** The first peer holds the singleton, and is the broken one. */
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

  test("where it keeps throwing", async () => {
    await runsElsewhereWithin(15_000, () => Promise.reject(new Error("no")));
  });

  test("that alone cannot reach the store of its lease", async () => {
    const records = new Map();
    const leases = [memoryLease(records, never), memoryLease(records)];
    await runsElsewhereWithin(3_000, never, (index) => ({ lease: leases[index] }));
  });
});

test("a lease whose acquisition got no answer is released too", async () => {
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

test("a runner's tokens rise even if the record of its lease is deleted", async () => {
  const sim = new Simulator({ seed: 1, peers: 1 });
  const [records, tokens] = [new Map(), []];
  const options = { lease: memoryLease(records), onError() {} };
  sim.peer(0).peer.singleton("job", ({ token }) => tokens.push(token), options);
  await sim.runForAsync(5_000);
  records.clear();
  await sim.runForAsync(5_000);
  expect(tokens).toEqual([1, 2]);
});

describe("order", () => {
  test("one caller's requests to a key run in order through a move", async () => {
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

  test.each(["key", "shard"])("oneAtATime %s makes an async handler safe", async (oneAtATime) => {
    const { sim, sets } = await counters(1, () => ({ oneAtATime }));
    sets[0].handle("slow", {}, async (counts, _task, { key }) => {
      const count = counts[key] ?? 0;
      await sleep(sim, 5);
      counts[key] = count + 1;
      return counts[key];
    });
    const sums = Array.from({ length: 100 }, () => sets[0].request("a", "slow"));
    expect((await settle(sim, Promise.all(sums))).at(-1)).toBe(100);
  });

  test("a handler that waits for its own key times out, and the key works again", async () => {
    const { sim, sets, add } = await counters(1, () => ({ oneAtATime: "key" }));
    sets[0].handle("loop", {}, (_counts, _task, { key }) =>
      sets[0].request(key, "add", encode(1), { timeoutMs: 500 }),
    );
    await expect(settle(sim, sets[0].request(KEYS[0], "loop"))).rejects.toThrow();
    expect(await add(0, 1)).toEqual([1]);
  });
});
