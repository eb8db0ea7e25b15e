// Tests which data of a store survives when several members fail together. Covers the journal, the wait for other
// members' journals after a crash, the placement of copies at recently joined members, and the hand-over of the data
// when the last holder leaves.

import { describe, expect, test, vi } from "vitest";
import { SHUTDOWN_REASON } from "../../../src/routing/core/working-members.js";
import { Simulator } from "../../../src/simulator/index.js";
import { testEach } from "../../support/test-sets.js";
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
  const accept = (index) => run(stores[index].acceptOldCopies());
  const crashAll = () => sim.running.map((peer) => sim.crash(peer));
  const shareOf = (index) => sim.peer(index).peer.storeStats()[0]?.own;
  for (let index = 0; index < running; index += 1) start(index);
  await sim.runForAsync(3_000);
  await write(0, 1);
  return { sim, errors, stores, run, open, boot, start, write, read, accept, crashAll, shareOf };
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

test("store keys do not expire early after a member has run briefly with its clock two hours ahead and has then restarted with a correct clock", {
  tags: "slow",
}, async () => {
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

test("a restarted member does not overwrite a newer store value with an unacknowledged write from its journal", async () => {
  const { sim, stores, run, start, accept, crashAll, write, read } = await cluster(3);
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
  await accept(0);
  await write(0, 3);
  start(2);
  await sim.runForAsync(5_000);
  expect(await run(read(0))).toEqual([3]);
});

describe("a store's journal", () => {
  test("a store's only holder restores values, deletes and TTLs from its journal, and serves reads within three seconds of its restart", async () => {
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
    "acknowledged writes survive the crash of both holders of a store, even if member %i never returns with its journal",
    async (lost) => {
      const { run, start, read, accept, crashAll } = await cluster(2);
      crashAll();
      start(1 - lost);
      await accept(1 - lost);
      expect(await run(read(1 - lost))).toEqual([1]);
    },
  );

  test.each([1, 2])(
    "a store applies a retried increment only once, even if all holders crash and restart from their journals before the retry (holders: %i)",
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

  test("a store with a journal keeps the writes that were made two seconds before a power cut", async () => {
    const { sim, run, start, write, read } = await cluster(1);
    await sim.runForAsync(5_000);
    await write(0, 2);
    await sim.runForAsync(2_000);
    sim.cutPower(sim.peer(0));
    start(0);
    expect(await run(read(0))).toEqual([2]);
  });

  test("a store loses no key if all members lose power while shards are moving to new holders with slow disks", {
    tags: "slow",
  }, async () => {
    const { sim, run, start, read, accept } = await cluster(6, { running: 2 });
    await sim.runForAsync(2_000);
    for (const index of [2, 3, 4, 5]) {
      sim.slowDisk(sim.peer(index), 900);
      start(index);
    }
    await sim.runForAsync(1_500);
    for (const peer of sim.peers) sim.cutPower(peer);
    for (const { index } of sim.peers) start(index);
    // The newcomers' journals had not reached their disks, so they never return.
    await sim.runForAsync(10_000);
    await accept(0);
    expect(await run(read(0))).toEqual([1]);
  });

  test("a store's journal stays within its size limit, and restores the latest values after a crash in the middle of a compaction", async () => {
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

  test("a store reports a full disk without failing writes, and its journal works again within a minute after space is freed", async () => {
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

  test("after a crash, a store loads a journal that a full disk has left incomplete, and reports that the data may be stale", async () => {
    const { sim, run, start, write, read, accept, crashAll, errors } = await cluster(1);
    sim.fillDisk(sim.peer(0));
    await write(0, 2);
    crashAll();
    start(0);
    await accept(0);
    expect(await run(read(0))).toEqual([1]);
    await sim.runForAsync(1_000);
    expect(errors.join()).toMatch(/journal was stale.*from old copies/);
  });

  test.each(["crash", "leave"])(
    "a store frees disk space when its own journal has filled the disk, so that the latest write survives the member's %s",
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

  test("a store's journal keeps its existing files, even large ones, if deleting files does not free any disk space", async () => {
    const { sim, run, start, write, read, accept, crashAll } = await cluster(1);
    for (const value of ["".padEnd(20_000), 2]) await write(0, value);
    sim.fillDisk(sim.peer(0));
    await write(0, 3);
    await sim.runForAsync(10_000);
    crashAll();
    start(0);
    await accept(0);
    expect(await run(read(0))).toEqual([2]);
  });

  test("a store recovers from the snapshot of its last clean stop if a full disk has prevented all journal writes before a crash", async () => {
    const { sim, run, start, write, read, accept, crashAll, errors } = await cluster(1, {
      journal: false,
    });
    await run(sim.peer(0).peer.leave());
    sim.fillDisk(sim.peer(0));
    await run(start(0, { journal: true }).ready());
    await write(0, 2);
    crashAll();
    start(0, { journal: true });
    await accept(0);
    expect(await run(read(0))).toEqual([1]);
    sim.fillDisk(sim.peer(0), false);
    await sim.runForAsync(10_000);
    expect(errors.join()).toMatch(/from old copies/);
    expect([...sim.peer(0).files.files.keys()].join()).not.toMatch(/\.(bin|old)/);
  });

  test("a store's keys do not expire early after a restart if the wall clock jumped forward before the crash", async () => {
    const { sim, run, start, read, crashAll } = await cluster(1, { ttlMs: 600_000 });
    sim.jumpClock(sim.peer(0), 7_200_000);
    await sim.runForAsync(3_000);
    crashAll();
    start(0);
    expect(await run(read(0))).toEqual([1]);
  });

  test("a member that restarts with its clock two hours ahead takes the keys' expiry times from the running member, so the keys do not expire early", async () => {
    const { sim, run, start, read } = await cluster(2, { ttlMs: 600_000 });
    sim.crash(sim.peer(1));
    sim.jumpClock(sim.peer(1), 7_200_000);
    await run(start(1).ready());
    await sim.runForAsync(3_000);
    sim.crash(sim.peer(0));
    expect(await run(read(1))).toEqual([1]);
  });

  test("a member whose disk is slow to sync reports a health warning, and does not keep store.ready() from resolving", async () => {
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
  ])(
    "a store that is opened with the options %o reports its journal as %s",
    async (options, state) => {
      const { sim, shareOf } = await cluster(1, options);
      const hasJournal = [...sim.peer(0).files.files.keys()].some((name) =>
        name.endsWith("journal"),
      );
      expect([shareOf(0).journal, hasJournal]).toEqual([state, state !== "off"]);
    },
  );
});

describe("a stale copy of a shard on disk", () => {
  test("a member keeps a stale shard copy across a restart, but does not save it in a .bin file, which would count as current", async () => {
    const { sim, run, start, read, accept } = await cluster(2, { shards: 2 });
    for (const { peer } of sim.peers) await run(peer.leave());
    start(0);
    await sim.runForAsync(1_000);
    await run(sim.peer(0).peer.leave());
    expect([...sim.peer(0).files.files.keys()].join()).not.toMatch(/\.bin/);
    start(0);
    await accept(0);
    expect(await run(read(0))).toEqual([1]);
  });

  test("a store keeps its latest tombstones for more than ten minutes even if no holder is missing, so that stale copies can be merged safely", async () => {
    const { sim, run, stores, shareOf } = await cluster(1, { shards: 1 });
    await run(stores[0].clear());
    await sim.runForAsync(700_000);
    expect(shareOf(0).bytes).toBeGreaterThan(0);
  });
});

describe("a data directory", () => {
  test("a store rewrites its files if its data directory is emptied while the member runs, so the keys survive a crash", async () => {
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
  ])(
    "a store reports an error if its data directory has lost its %s file",
    async (ending, message) => {
      const { sim, run, start, crashAll, errors } = await cluster(1);
      crashAll();
      const { files } = sim.peer(0).files;
      files.delete([...files.keys()].find((name) => name.endsWith(ending)));
      await run(start(0).ready());
      expect(errors).toEqual([expect.stringMatching(message)]);
    },
  );

  test.each([
    ["loads the restored data if all files were restored", /./, 1, /a backup has been copied/],
    [
      "keeps its newer journal if only the .bin file was restored",
      /\.bin$/,
      2,
      /older than the journal/,
    ],
  ])(
    "after files from a disk backup are copied over its data directory, a store reports an error and %s",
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

  test("after a crash, a store waits for the journals of both members even if one member's data directory was cloned from the other's", async () => {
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
  testEach({
    quick: [[2, 7_200_000, /different clocks/]],
    slow: [
      [3, 7_200_000, /^$/],
      [3, -7_200_000, /^$/],
    ],
  })(
    "store keys expire on time if one of %i restarted members has a clock that is off by %i ms",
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
    "a store does not extend TTLs if its member restarts with a clock that is two hours behind (journal: %s)",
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

  test("a store keeps writes made after a shard restarted empty, even against a returning member's older writes with timestamps two hours ahead", async () => {
    const { sim, run, start, write, read, accept } = await cluster(3, { running: 2 });
    sim.jumpClock(sim.peer(2), 7_200_000);
    start(2);
    await sim.runForAsync(3_000);
    await write(0, 2);
    for (const peer of sim.peers.slice(1)) sim.crash(peer);
    await sim.runForAsync(3_000);
    await accept(0);
    await write(0, 3);
    for (const index of [1, 2]) start(index);
    await sim.runForAsync(3_000);
    expect(await run(read(0))).toEqual([3]);
  });
});

describe("a store's wait for other members' journals after a crash", () => {
  test("after all members crash, a store blocks reads until the members with newer journals have returned", async () => {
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

  test("after all members crash, a store recovers without errors from journals whose members return at new addresses", async () => {
    const { sim, run, start, read, crashAll, errors } = await cluster(4, { running: 2 });
    crashAll();
    for (const index of [2, 3]) start(index, {}, sim.peer(index - 2));
    expect(await run(read(2))).toEqual([1]);
    expect(errors).toEqual([]);
  });

  test("a store's surviving holder waits for crashed members' journals only for the shards of which it has no copy", async () => {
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

  test("a store's timeout for crashed members to return with their journals starts again when the first of them restarts, even with an empty disk", {
    tags: "slow",
  }, async () => {
    const { sim, run, start, read } = await cluster(3, { shards: 24 });
    for (const peer of sim.peers.slice(1)) sim.crash(peer);
    await sim.runForAsync(6_000);
    start(1, {}, "lost");
    const values = read(0);
    await sim.runForAsync(7_000);
    start(2);
    expect(await run(values)).toEqual([1]);
  });

  test("with the default recoveryMs, ready() resolves at its timeout while a store waits for missing journals, and calls fail", async () => {
    const { run, start, read } = await afterCrashes();
    await run(start(0, { timeoutMs: 900 }).ready({ timeoutMs: 4_000 }));
    await expect(run(read(0))).rejects.toThrow("return with their journals");
  });

  test("after an outage, calls that are about to time out do not shorten a store's wait for members to return with their journals", async () => {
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

  test("with an explicit recoveryMs, a store keeps waiting for missing journals even if calls time out as a result", async () => {
    const { run, start, read } = await afterCrashes();
    start(0, { recoveryMs: 60_000 });
    await expect(run(read(0))).rejects.toThrow(/waits for members to return/);
  });

  test("after both members of a store have left, the member that left last reopens the store without waiting, but the member that left first waits for the other", async () => {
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
    ["becomes ready if its member was the last to crash", 0, [1]],
    ["fails with NOT_READY if its member was not the last to crash", 1, "NOT_READY"],
  ])("a store that restarts while no seed answers %s", async (_, index, result) => {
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

  test("a non-holder journals the keys that it receives from a store's last leaving holder, and recovers them after a crash", async () => {
    const { sim, run, boot, start, read, accept, crashAll } = await cluster(2, {
      running: 1,
      shards: 64,
    });
    boot(1);
    await sim.runForAsync(3_000);
    await run(sim.peer(0).peer.leave());
    await sim.runForAsync(1_000);
    crashAll();
    start(1);
    await accept(1);
    expect(await run(read(1))).toEqual([1]);
  });

  test("after a crash, a store recovers its keys from restarted members' journals even if those members have not opened the store yet", async () => {
    const { run, boot, start, read, errors } = await afterCrashes();
    for (const index of [1, 2]) boot(index);
    start(0);
    expect([await run(read(0)), errors]).toEqual([[2], []]);
  });
});

describe("a store without a data directory", () => {
  test("a store without a data directory loses no key if all newly joined members crash together while the older members survive", async () => {
    const { sim, run, start, read } = await cluster(5, { running: 2, dataDir: "" });
    await sim.runForAsync(15_000);
    for (const index of [2, 3, 4]) start(index);
    await sim.runForAsync(60_000);
    for (const peer of sim.peers.slice(2)) sim.crash(peer);
    expect(await run(read(0))).toEqual([1]);
  });

  test.each([
    ["both new members crash", [1, 2], 0],
    ["the older member crashes together with the new member on the same machine", [0, 1], 2],
  ])(
    "a store without a data directory, with one older member and two new members, loses no key if %s",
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

  test("a store without a data directory loses no key when all members whose metadata names the same machine crash together", async () => {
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

  test("an operator's inspection of a store leaves no entry in the inspecting member's storeStats() after the store's holder crashes", async () => {
    const { sim, run, boot } = await cluster(2, { running: 1, dataDir: "" });
    boot(1);
    await sim.runForAsync(3_000);
    const { peer } = sim.peer(1);
    expect(await run(peer.runtime.features.stores.visit("s").get("k0"))).toBe(1);
    sim.crash(sim.peer(0));
    await sim.runForAsync(3_000);
    expect(peer.storeStats()).toEqual([]);
  });

  test("an in-memory store's data survives its last holder's leave, because members that have not opened the store keep the data until a new holder starts", async () => {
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

  test("the last holder of an in-memory store hands the data to two uncordoned members when it leaves", async () => {
    const { sim, run, boot, shareOf } = await cluster(5, { running: 1, dataDir: "" });
    for (const index of [1, 2, 3, 4]) boot(index);
    void sim.peer(1).peer.cordon("repairs");
    await sim.runForAsync(3_000);
    await run(sim.peer(0).peer.leave());
    expect([2, 3, 4].filter((index) => shareOf(index)?.bytes > 0)).toHaveLength(2);
    expect(shareOf(1)).toBeUndefined();
  });

  test.each([
    [
      "reports lost keys if the only other member is cordoned for maintenance",
      "new disks",
      [expect.stringMatching(/are lost/)],
    ],
    ["reports no lost keys if the only other member is shutting down too", SHUTDOWN_REASON, []],
  ])("the last holder of an in-memory store, when it leaves, %s", async (_, reason, reports) => {
    const { sim, run, boot, errors } = await cluster(2, { running: 1, dataDir: "" });
    boot(1);
    await sim.runForAsync(1_000);
    await run(sim.peer(1).peer.cordon(reason));
    await run(sim.peer(0).peer.leave());
    expect(errors).toEqual(reports);
  });

  test("the last holder of an in-memory store reports its keys as lost when it leaves, if the only other member has hold: false", async () => {
    const { sim, run, start, errors, shareOf } = await cluster(2, { running: 1, dataDir: "" });
    await run(start(1, { hold: false }).ready());
    await run(sim.peer(0).peer.leave());
    expect([shareOf(1).bytes, errors]).toEqual([0, [expect.stringMatching(/are lost/)]]);
  });
});

test.each([
  ["had announced their shutdown", true, (peer) => peer.cordon(SHUTDOWN_REASON)],
  ["had begun to leave", true, (peer) => peer.leave()],
  ["were only cordoned", false, (peer) => peer.cordon("repairs")],
])(
  "if killed holders %s, the report of the loss names the grace period: %s",
  async (_, isNamed, begin) => {
    const { sim, errors } = await cluster(3, { dataDir: "" });
    const killed = [sim.peer(0), sim.peer(1)];
    const { peer } = sim.peer(2);
    const hasHeard = ({ address }) =>
      peer.detail(address).phase === "cordoned" || !peer.storeStats()[0].holders.includes(address);
    for (const each of killed) void begin(each.peer);
    sim.runUntil(() => killed.some(hasHeard), { withinMs: 1_000 });
    for (const each of killed) sim.crash(each);
    await sim.runForAsync(15_000);
    expect(errors.join()).toContain("opened empty");
    expect(/failed while it was shutting down.*grace period/.test(errors.join())).toBe(isNamed);
  },
);
