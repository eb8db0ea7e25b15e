// Tests which data survives when several members fail together. Covers the journal, the recovery gate, probation and
// heirs.

import { describe, expect, test, vi } from "vitest";
import { SHUTDOWN_REASON } from "../../../src/routing/core/working-members.js";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

const KEYS = Array.from({ length: 60 }, (_, index) => `k${index}`);

/** Returns a cluster in which the first `running` members have opened one store, and every key has the value 1. */
async function cluster(peers, { running = peers, dataDir = "disk", shards = 8, ...options } = {}) {
  const sim = new Simulator({
    seed: peers,
    peers,
    start: "stopped",
    options: dataDir ? { dataDir } : {},
  });
  const errors = [];
  const stores = [];
  const run = (promise) => settle(sim, promise);
  const open = (index, own = {}) => {
    const all = { onError: ({ message }) => errors.push(message), ...options, ...own };
    stores[index] = sim.peer(index).peer.runtime.features.stores.open("s", all, shards);
    return stores[index];
  };
  const boot = (index, disk?) =>
    sim.restart(sim.peer(index), { seeds: sim.running.map(({ address }) => address), disk });
  const start = (index, own?, disk?) => {
    boot(index, disk);
    return open(index, own);
  };
  const write = (index, value) =>
    run(Promise.all(KEYS.map((key) => stores[index].set(key, value))));
  const read = async (index) => [
    ...new Set(await Promise.all(KEYS.map((key) => stores[index].get(key)))),
  ];
  const crashAll = () => sim.running.map((peer) => sim.crash(peer));
  const shareOf = (index) => sim.peer(index).peer.storeStats()[0]?.own;
  for (let index = 0; index < running; index += 1) start(index);
  await sim.runForAsync(3_000);
  await write(0, 1);
  return { sim, errors, stores, run, open, boot, start, write, read, crashAll, shareOf };
}

/**
 * Returns a cluster whose members have all crashed. Member 0 has the stale value 1 in its journal, and members 1 and 2
 * have the value 2.
 */
async function afterCrashes(peers = 3) {
  const world = await cluster(peers, { running: 3 });
  world.sim.crash(world.sim.peer(0));
  await world.write(1, 2);
  world.crashAll();
  return world;
}

test("a start with a clock that is ahead does not make keys expire at the next start with a correct clock", async () => {
  const { sim, stores, run, start, crashAll, read } = await cluster(3);
  await run(Promise.all(KEYS.map((key) => stores[0].touch(key, 3_600_000))));
  crashAll();
  sim.jumpClock(sim.peer(1), 7_200_000);
  start(1);
  await sim.runForAsync(500);
  crashAll();
  sim.jumpClock(sim.peer(1), -7_200_000);
  for (const index of [0, 1, 2]) start(index);
  expect(await run(read(0))).toEqual([1]);
});

test("an unacknowledged write in the journal of a member that returns late does not overwrite a later write", async () => {
  const { sim, stores, run, start, crashAll, write, read } = await cluster(3);
  const writeUntilCrash = (key, index) =>
    stores[index % 3].set(key, 2).then(
      () => writeUntilCrash(key, index),
      () => {},
    );
  KEYS.forEach(writeUntilCrash);
  await sim.runForAsync(28);
  crashAll();
  for (const index of [0, 1]) start(index);
  await sim.runForAsync(15_000);
  await write(0, 3);
  start(2);
  await sim.runForAsync(5_000);
  expect(await run(read(0))).toEqual([3]);
});

describe("the journal", () => {
  test("persists values, deletes and TTLs, and a sole holder restarts without waiting for other members", async () => {
    const { sim, stores, run, start, crashAll, errors } = await cluster(1);
    await run(
      Promise.all([
        stores[0].delete("k0"),
        stores[0].touch("k1", 5_000),
        stores[0].touch("k2", 60_000),
      ]),
    );
    crashAll();
    await sim.runForAsync(6_000);
    const [store, startMs] = [start(0), sim.nowMs];
    expect(await run(Promise.all(KEYS.slice(0, 4).map((key) => store.get(key))))).toEqual([
      undefined,
      undefined,
      1,
      1,
    ]);
    expect(sim.nowMs - startMs).toBeLessThan(3_000);
    expect(errors).toEqual([]);
  });

  test.each([0, 1])(
    "stores each acknowledged write on two disks, so losing disk %i loses no data",
    async (lost) => {
      const { run, start, read, crashAll } = await cluster(2);
      crashAll();
      start(1 - lost);
      expect(await run(read(1 - lost))).toEqual([1]);
    },
  );

  test.each([1, 2])(
    "persists receipts, so a retried increment is applied once after all holders crash (holders: %i)",
    async (running) => {
      const { sim, run, start, read } = await cluster(3, { running });
      const [caller, holders] = [start(2, { hold: false }), sim.peers.slice(0, running)];
      await run(read(2));
      const counted = Promise.all(KEYS.map((key) => caller.increment(key)));
      const before = holders[0].files.bytes;
      sim.runUntil(() => holders[0].files.bytes > before, { withinMs: 1_000 });
      sim.resetConnections(sim.peer(2));
      for (const holder of holders) sim.crash(holder);
      for (const { index } of holders) start(index);
      await run(counted);
      expect(await run(read(2))).toEqual([2]);
    },
  );

  test("loses no write older than two seconds in a power cut", async () => {
    const { sim, run, start, write, read } = await cluster(1);
    await sim.runForAsync(5_000);
    await write(0, 2);
    await sim.runForAsync(2_000);
    sim.cutPower(sim.peer(0));
    start(0);
    expect(await run(read(0))).toEqual([2]);
  });

  test("keeps a moved copy until the new holder has synced it to disk", async () => {
    const { sim, run, start, read } = await cluster(6, { running: 2 });
    await sim.runForAsync(2_000);
    for (const index of [2, 3, 4, 5]) {
      sim.slowDisk(sim.peer(index), 900);
      start(index);
    }
    await sim.runForAsync(1_500);
    for (const peer of sim.peers) sim.cutPower(peer);
    for (const { index } of sim.peers) start(index);
    expect(await run(read(0))).toEqual([1]);
  });

  test("stays within its size limit, and survives a crash in the middle of a compaction", async () => {
    const { sim, run, start, write, read, crashAll } = await cluster(1);
    const { files } = sim.peer(0);
    let value = "";
    for (let round = 0; round < 25; round += 1) {
      value = `${round}`.padEnd(20_000);
      await write(0, value);
      await sim.runForAsync(20);
      expect(files.bytes).toBeLessThan(3 * KEYS.length * value.length + 2 ** 24);
    }
    sim.slowDisk(sim.peer(0), 2_000);
    const segments = () => [...files.files].filter(([name]) => name.endsWith(".journal"));
    while (segments().length < 2) await write(0, value);
    crashAll();
    segments().at(-1)[1].chunks.length = 3;
    start(0);
    expect(await run(read(0))).toEqual([value]);
  });

  test("reports a full disk without failing any call, and resumes within a minute after space is freed", async () => {
    const { sim, run, start, write, read, crashAll, errors, shareOf } = await cluster(1);
    sim.fillDisk(sim.peer(0));
    await write(0, 2);
    expect(errors).toEqual([expect.stringMatching(/journal cannot be written \(ENOSPC/)]);
    expect(shareOf(0).journal).toBe("stale");
    expect(sim.peer(0).peer.stats().stateLosses).toBe(0);
    expect(sim.peer(0).peer.health().warnings.join()).toMatch(/journal cannot be written/);
    await sim.runForAsync(130_000);
    sim.fillDisk(sim.peer(0), false);
    await sim.runForAsync(60_000);
    expect(shareOf(0).journal).toBe("working");
    crashAll();
    start(0);
    expect(await run(read(0))).toEqual([2]);
  });

  test("that went stale on a full disk is loaded as an old copy after a crash, and this is reported", async () => {
    const { sim, run, start, write, read, crashAll, errors } = await cluster(1);
    sim.fillDisk(sim.peer(0));
    await write(0, 2);
    crashAll();
    start(0);
    expect(await run(read(0))).toEqual([1]);
    await sim.runForAsync(1_000);
    expect(errors.join()).toMatch(/journal was stale.*from old copies/);
  });

  test.each(["crash", "leave"])(
    "that has filled its disk frees space, so that the latest write survives a %s",
    async (end) => {
      const { sim, run, stores, start, write, shareOf } = await cluster(1);
      const { files, peer } = sim.peer(0);
      const isFull = vi.fn(() => files.bytes > 1_000_000);
      Object.defineProperty(files, "isFull", { get: isFull });
      await write(0, "".padEnd(8_000));
      while (shareOf(0).journal === "working") await run(stores[0].set("k0", "".padEnd(50_000)));
      await run(stores[0].set("k0", 2));
      // Simulate that the next journal file does not fit on the disk next to the old files.
      isFull.mockReturnValueOnce(true);
      if (end === "leave") await run(peer.leave());
      else await sim.runForAsync(3_000).then(() => sim.crash(sim.peer(0)));
      expect(await run(start(0).get("k0"))).toBe(2);
    },
  );

  test("keeps its old files, even large ones, if the disk stays full whatever is deleted", async () => {
    const { sim, run, start, write, read, crashAll } = await cluster(1);
    for (const value of ["".padEnd(20_000), 2]) await write(0, value);
    sim.fillDisk(sim.peer(0));
    await write(0, 3);
    await sim.runForAsync(10_000);
    crashAll();
    start(0);
    expect(await run(read(0))).toEqual([2]);
  });

  test("keeps the file saved at the last stop as an old copy for as long as the journal cannot be written", async () => {
    const { sim, run, start, write, read, crashAll, errors } = await cluster(1, { journal: false });
    await run(sim.peer(0).peer.leave());
    sim.fillDisk(sim.peer(0));
    await run(start(0, { journal: true }).ready());
    await write(0, 2);
    crashAll();
    start(0, { journal: true });
    expect(await run(read(0))).toEqual([1]);
    sim.fillDisk(sim.peer(0), false);
    await sim.runForAsync(10_000);
    expect(errors.join()).toMatch(/from old copies/);
    expect([...sim.peer(0).files.files.keys()].join()).not.toMatch(/\.(bin|old)/);
  });

  test("expires no key after a restart because the wall clock jumped forward before the crash", async () => {
    const { sim, run, start, read, crashAll } = await cluster(1, { ttlMs: 600_000 });
    sim.jumpClock(sim.peer(0), 7_200_000);
    await sim.runForAsync(3_000);
    crashAll();
    start(0);
    expect(await run(read(0))).toEqual([1]);
  });

  test("is corrected with the TTLs of the running members when its member restarts with a wrong clock", async () => {
    const { sim, run, start, read } = await cluster(2, { ttlMs: 600_000 });
    sim.crash(sim.peer(1));
    sim.jumpClock(sim.peer(1), 7_200_000);
    await run(start(1).ready());
    await sim.runForAsync(3_000);
    sim.crash(sim.peer(0));
    expect(await run(read(1))).toEqual([1]);
  });

  test("warns about a slow disk, and does not delay shard moves for it", async () => {
    const { sim, stores, run, start, errors } = await cluster(3, { running: 2 });
    sim.slowDisk(sim.peer(2), 600_000);
    await run(start(2).ready());
    await sim.runForAsync(4_000);
    await run(stores[0].ready({ timeoutMs: 1_000 }));
    expect([sim.peer(2).peer.health().warnings, errors]).toEqual([
      [expect.stringMatching(/to sync/)],
      [],
    ]);
  });

  test.each([
    [{ journal: false }, "off"],
    [{ whenFull: "evict" }, "off"],
    [{ whenFull: "evict", journal: true }, "working"],
  ])("has, with the store options %o, the state %s", async (options, state) => {
    const { sim, shareOf } = await cluster(1, options);
    expect([shareOf(0).journal, sim.peer(0).files.bytes > 0]).toEqual([state, state !== "off"]);
  });
});

describe("an old copy", () => {
  test("stays on the disk of a member that leaves, and writes based on its stale values lose to the changes that it missed", async () => {
    const { sim, run, stores, start, errors } = await cluster(3, { running: 2, shards: 2 });
    await run(sim.peer(0).peer.leave());
    await run(
      Promise.all([stores[1].delete("k0"), stores[1].set("k1", 50), stores[1].set("n", 7)]),
    );
    await run(sim.peer(1).peer.leave());
    const [store] = [start(0), start(2)];
    const keys = ["k0", "k1", "k2", "n"];
    const read = () => run(Promise.all(keys.map((key) => store.get(key))));
    expect(await read()).toEqual([1, 1, 1, undefined]);
    await run(
      Promise.all([store.set("k0", 2), ...keys.slice(1).map((key) => store.increment(key))]),
    );
    start(1);
    await sim.runForAsync(3_000);
    expect(await read()).toEqual([undefined, 50, 2, 7]);
    expect(errors.join()).toMatch(/may be missing or old.*lost their latest writes/);
  });

  test("lets its writes lose to missed changes only for ten minutes after it first serves, even across a move and a restart", async () => {
    const { sim, run, stores, start, write } = await cluster(3, { running: 2, shards: 1 });
    await run(sim.peer(0).peer.leave());
    await write(1, "missed");
    await run(sim.peer(1).peer.leave());
    await sim.runForAsync(3_600_000);
    await run(start(0).set("k0", "early"));
    await run(start(2).ready());
    for (const index of [0, 2]) await run(sim.peer(index).peer.leave());
    await sim.runForAsync(600_000);
    await run(start(2).set("k1", "late"));
    start(1);
    await sim.runForAsync(3_000);
    const values = await run(Promise.all(["k0", "k1"].map((key) => stores[2].get(key))));
    expect(values).toEqual(["missed", "late"]);
  });

  test("is reported if it adds keys to a store that has opened empty", async () => {
    const { sim, run, start, errors } = await cluster(3, { running: 2, shards: 1 });
    for (const index of [0, 1]) await run(sim.peer(index).peer.leave());
    await run(start(2).ready());
    await sim.runForAsync(20_000);
    start(0);
    await sim.runForAsync(15_000);
    expect(errors).toEqual([expect.stringMatching(/60 keys were added from an old copy/)]);
  });

  test("is not saved in a .bin file, which an earlier release would load", async () => {
    const { sim, run, start, read } = await cluster(2, { shards: 2 });
    for (const { peer } of sim.peers) await run(peer.leave());
    start(0);
    await sim.runForAsync(1_000);
    await run(sim.peer(0).peer.leave());
    expect([...sim.peer(0).files.files.keys()].join()).not.toMatch(/\.bin/);
    start(0);
    expect(await run(read(0))).toEqual([1]);
  });

  test("can be merged safely because the latest tombstones are kept beyond ten minutes, even if no holder is missing", async () => {
    const { sim, run, stores, shareOf } = await cluster(1, { shards: 1 });
    await run(stores[0].clear());
    await sim.runForAsync(700_000);
    expect(shareOf(0).bytes).toBeGreaterThan(0);
  });
});

describe("a data directory", () => {
  test("that is emptied while its member runs is rewritten", async () => {
    const { sim, run, start, read, crashAll } = await cluster(1);
    sim.peer(0).files.files.clear();
    await sim.runForAsync(10_000);
    crashAll();
    start(0);
    expect(await run(read(0))).toEqual([1]);
  });

  test.each([
    ["journal", /lacks its newest file/],
    ["directory-id", /does not have the id/],
  ])("that has lost its %s file is reported", async (ending, message) => {
    const { sim, run, start, crashAll, errors } = await cluster(1);
    crashAll();
    const { files } = sim.peer(0).files;
    files.delete([...files.keys()].find((name) => name.endsWith(ending)));
    await run(start(0).ready());
    expect(errors).toEqual([expect.stringMatching(message)]);
  });

  test.each([
    ["opens it", /./, 1, /a backup has been copied/],
    ["reports one of an earlier release", /\.bin$/, 2, /older than the journal/],
  ])(
    "is overwritten with the files of a backup: the store %s",
    async (_, copied, value, message) => {
      const { sim, run, start, write, read, errors } = await cluster(1);
      const stop = () => run(sim.peer(0).peer.leave());
      await stop();
      const backup = sim.peer(0).files.clone();
      start(0);
      await write(0, 2);
      await stop();
      for (const [name, file] of backup.files)
        if (copied.test(name)) sim.peer(0).files.files.set(name, file);
      start(0);
      expect([await run(read(0)), errors]).toEqual([[value], [expect.stringMatching(message)]]);
    },
  );

  test("and its clone count as separate journals, so recovery waits for both", async () => {
    const { sim, run, start, write, read, crashAll, errors } = await cluster(2, { running: 1 });
    start(1, {}, sim.peer(0));
    await sim.runForAsync(3_000);
    sim.crash(sim.peer(1));
    await write(0, 2);
    crashAll();
    start(1);
    sim.after(6_000, () => start(0));
    expect([await run(read(1)), errors]).toEqual([[2], []]);
  });
});

describe("a wrong clock", () => {
  test.each([
    [3, 7_200_000, /^$/],
    [3, -7_200_000, /^$/],
    [2, 7_200_000, /different clocks/],
  ])(
    "at one of %i restarted members, off by %i ms, does not change when keys expire",
    async (count, errorMs, reports) => {
      const { sim, run, start, read, crashAll, errors } = await cluster(count, { ttlMs: 600_000 });
      crashAll();
      await sim.runForAsync(580_000);
      sim.jumpClock(sim.peer(1), errorMs);
      for (const { index } of sim.peers) start(index);
      expect(await run(read(0))).toEqual([1]);
      await sim.runForAsync(21_000);
      expect(await run(read(0))).toEqual([undefined]);
      expect(errors.join()).toMatch(reports);
    },
  );

  test.each([true, false])(
    "that is behind at a restart does not extend TTLs (journal: %s)",
    async (journal) => {
      const { sim, run, start, read } = await cluster(1, { ttlMs: 10_000, journal });
      await run(sim.peer(0).peer.leave());
      sim.jumpClock(sim.peer(0), -7_200_000);
      start(0);
      expect(await run(read(0))).toEqual([1]);
      await sim.runForAsync(11_000);
      expect(await run(read(0))).toEqual([undefined]);
    },
  );

  test("that was ahead does not let old writes win over later writes to a shard that opened empty", async () => {
    const { sim, run, start, write, read } = await cluster(3, { running: 2 });
    sim.jumpClock(sim.peer(2), 7_200_000);
    start(2);
    await sim.runForAsync(3_000);
    await write(0, 2);
    for (const peer of sim.peers.slice(1)) sim.crash(peer);
    await write(0, 3);
    for (const index of [1, 2]) start(index);
    await sim.runForAsync(3_000);
    expect(await run(read(0))).toEqual([3]);
  });
});

describe("the recovery gate (the wait for journals after a crash)", () => {
  test("blocks reads until the members with newer journals have returned", async () => {
    const { sim, run, start, read, errors, shareOf } = await afterCrashes();
    start(0);
    const values = read(0);
    await sim.runForAsync(4_000);
    expect(shareOf(0).awaitedJournals).toBe(2);
    start(1);
    await sim.runForAsync(4_000);
    start(2);
    expect(await run(values)).toEqual([2]);
    expect(errors).toEqual([]);
  });

  test("recognises a journal whose member returns at a new address", async () => {
    const { sim, run, start, read, crashAll, errors } = await cluster(4, { running: 2 });
    crashAll();
    for (const index of [2, 3]) start(index, {}, sim.peer(index - 2));
    expect(await run(read(2))).toEqual([1]);
    expect(errors).toEqual([]);
  });

  test("makes a survivor wait only for the shards of which it has no copy", async () => {
    const { sim, stores, run, start, errors } = await cluster(3, { shards: 24 });
    for (const peer of sim.peers.slice(1)) sim.crash(peer);
    const values = [];
    const reads = KEYS.map(async (key) => values.push(await stores[0].get(key)));
    await sim.runForAsync(5_000);
    expect(values.length).toBeGreaterThan(0);
    expect(values.length).toBeLessThan(KEYS.length);
    for (const index of [1, 2]) start(index);
    await run(Promise.all(reads));
    expect([new Set(values), errors]).toEqual([new Set([1]), []]);
  });

  test("starts a survivor's wait when the first crashed member restarts, even if that member has lost its disk", async () => {
    const { sim, run, start, read } = await cluster(3, { shards: 24 });
    for (const peer of sim.peers.slice(1)) sim.crash(peer);
    await sim.runForAsync(6_000);
    start(1, {}, "lost");
    const values = read(0);
    await sim.runForAsync(7_000);
    start(2);
    expect(await run(values)).toEqual([1]);
  });

  test("opens ten seconds after the first start, and reports that keys may be old", async () => {
    const { sim, run, start, read, errors } = await afterCrashes();
    start(0);
    await sim.runForAsync(8_000);
    const startMs = sim.nowMs;
    start(1);
    expect(await run(read(1))).toEqual([2]);
    expect(sim.nowMs - startMs).toBeLessThan(2_500);
    await sim.runForAsync(1_000);
    expect(errors[0]).toMatch(/keys may be missing or old/);
  });

  test("does not make calls or ready() time out when recoveryMs has its default", async () => {
    const { run, start, read } = await afterCrashes();
    await run(start(0, { timeoutMs: 900 }).ready({ timeoutMs: 4_000 }));
    expect(await run(read(0))).toContain(1);
  });

  test("does not open early for calls that used up most of their timeout during the outage", async () => {
    const { sim, run, start, read } = await afterCrashes(4);
    start(3, { hold: false });
    read(3).catch(() => {});
    await sim.runForAsync(12_000);
    start(0);
    const values = read(0);
    await sim.runForAsync(6_000);
    for (const index of [1, 2]) start(index);
    expect(await run(values)).toEqual([2]);
  });

  test("stays closed for an explicit recoveryMs, even if calls time out as a result", async () => {
    const { run, start, read } = await afterCrashes();
    start(0, { recoveryMs: 60_000 });
    await expect(run(read(0))).rejects.toThrow(/waits for members to return/);
  });

  test("waits for the member that left last, while that member restarts without waiting", async () => {
    const { sim, run, start, write, read, errors } = await cluster(2);
    await run(sim.peer(0).peer.leave());
    await write(1, 2);
    await run(sim.peer(1).peer.leave());
    await run(start(1, { recoveryMs: 60_000 }).ready({ timeoutMs: 5_000 }));
    await run(sim.peer(1).peer.leave());
    start(0);
    const values = read(0);
    await sim.runForAsync(6_000);
    start(1);
    expect([await run(values), errors]).toEqual([[2], []]);
  });

  test.each([
    ["opens for the last holder", 0, [1]],
    ["stays closed for an earlier one", 1, "NOT_READY"],
  ])("%s to crash, if no seed answers when that holder restarts", async (_, index, result) => {
    const { sim, run, open, read } = await cluster(2, { shards: 2 });
    for (const peer of sim.peers.toReversed()) {
      sim.crash(peer);
      await sim.runForAsync(3_000);
    }
    sim.restart(sim.peer(index), { seeds: [sim.peer(1 - index).address] });
    const outcome = open(index)
      .ready({ timeoutMs: 12_000 })
      .then(() => read(index));
    expect(await run(outcome.catch(({ code }) => code))).toEqual(result);
  });

  test("recovers keys from the journal that an heir has written", async () => {
    const { sim, run, boot, start, read, crashAll } = await cluster(2, { running: 1, shards: 64 });
    boot(1);
    await sim.runForAsync(3_000);
    await run(sim.peer(0).peer.leave());
    await sim.runForAsync(1_000);
    crashAll();
    start(1);
    expect(await run(read(1))).toEqual([1]);
  });

  test("recovers keys from the journals of members that have not opened the store yet", async () => {
    const { run, boot, start, read, errors } = await afterCrashes();
    for (const index of [1, 2]) boot(index);
    start(0);
    expect([await run(read(0)), errors]).toEqual([[2], []]);
  });
});

describe("a store without a data directory", () => {
  test("loses nothing if all newly joined members crash together while older members survive", async () => {
    const { sim, run, start, read } = await cluster(5, { running: 2, dataDir: "" });
    await sim.runForAsync(15_000);
    for (const index of [2, 3, 4]) start(index);
    await sim.runForAsync(60_000);
    for (const peer of sim.peers.slice(2)) sim.crash(peer);
    expect(await run(read(0))).toEqual([1]);
  });

  test.each([
    ["the new members crash", [1, 2], 0],
    ["its machine fails", [0, 1], 2],
  ])(
    "with one older member and two new members, loses nothing if %s",
    async (_, crashing, survivor) => {
      const { sim, run, boot, open, read } = await cluster(3, {
        running: 1,
        dataDir: "",
        shards: 16,
      });
      await sim.runForAsync(15_000);
      for (const index of [1, 2]) boot(index);
      const machine = sim.peer(0).address.split(":")[0];
      sim.peer(1).peer.updateInfo({ name: "", metadata: { machine } });
      for (const index of [1, 2]) open(index);
      await sim.runForAsync(3_000);
      for (const index of crashing) sim.crash(sim.peer(index));
      expect(await run(read(survivor))).toEqual([1]);
    },
  );

  test("does not place both copies of a shard on members whose metadata names the same machine", async () => {
    const { sim, run, boot, open, read } = await cluster(4, { running: 1, dataDir: "" });
    for (const index of [1, 2, 3]) {
      boot(index);
      sim.peer(index).peer.updateInfo({ name: "", metadata: { machine: "node-1" } });
      open(index);
    }
    await sim.runForAsync(3_000);
    for (const peer of sim.peers.slice(1)) sim.crash(peer);
    expect(await run(read(0))).toEqual([1]);
  });

  test("is not listed after its holders have gone by a member that only inspected it for an operator", async () => {
    const { sim, run, boot } = await cluster(2, { running: 1, dataDir: "" });
    boot(1);
    await sim.runForAsync(3_000);
    const { peer } = sim.peer(1);
    expect(await run(peer.runtime.features.stores.visit("s").get("k0"))).toBe(1);
    sim.crash(sim.peer(0));
    await sim.runForAsync(3_000);
    expect(peer.storeStats()).toEqual([]);
  });

  test("is handed from member to member after its last holder leaves, without making these members holders", async () => {
    const { sim, run, boot, start, read, shareOf, errors } = await cluster(4, {
      running: 1,
      dataDir: "",
      shards: 64,
    });
    for (const index of [1, 2]) {
      boot(index);
      await sim.runForAsync(3_000);
      await run(sim.peer(index - 1).peer.leave());
    }
    expect(sim.peer(2).peer.storeStats()).toMatchObject([{ holders: [] }]);
    await run(start(3).ready());
    expect([await run(read(3)), shareOf(2), errors]).toEqual([[1], undefined, []]);
  });

  test("is handed to two members when its last holder leaves, and never to a cordoned member", async () => {
    const { sim, run, boot, shareOf } = await cluster(5, { running: 1, dataDir: "" });
    for (const index of [1, 2, 3, 4]) boot(index);
    void sim.peer(1).peer.cordon("repairs");
    await sim.runForAsync(3_000);
    await run(sim.peer(0).peer.leave());
    expect([2, 3, 4].filter((index) => shareOf(index)?.bytes > 0)).toHaveLength(2);
    expect(shareOf(1)).toBeUndefined();
  });

  test.each([
    ["is cordoned", "new disks", [expect.stringMatching(/are lost/)]],
    ["shuts down too", SHUTDOWN_REASON, []],
  ])(
    "reports lost keys at its last holder's leave only if another member stays running: the other member %s",
    async (_, reason, reports) => {
      const { sim, run, boot, errors } = await cluster(2, { running: 1, dataDir: "" });
      boot(1);
      await sim.runForAsync(1_000);
      await run(sim.peer(1).peer.cordon(reason));
      await run(sim.peer(0).peer.leave());
      expect(errors).toEqual(reports);
    },
  );

  test("is not handed to a member with hold: false, and the loss of its keys is reported", async () => {
    const { sim, run, start, errors, shareOf } = await cluster(2, { running: 1, dataDir: "" });
    await run(start(1, { hold: false }).ready());
    await run(sim.peer(0).peer.leave());
    expect([shareOf(1).bytes, errors]).toEqual([0, [expect.stringMatching(/are lost/)]]);
  });
});
