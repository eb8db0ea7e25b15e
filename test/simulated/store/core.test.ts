// Tests the rules of the store's replication state machine on a scripted network, which lets each test control the
// order in which frames are delivered.

import { describe, expect, test } from "vitest";
import { MAX_RECEIPT_BYTES } from "../../../src/store/core/copy/receipts.js";
import { MAX_TERMS } from "../../../src/store/core/copy/version-vector.js";
import { DAY_MS } from "../../../src/store/core/directory/missing-holders.js";
import { FRAME_BYTES } from "../../../src/store/core/model/store-frames.js";
import { StoreNet } from "../../support/store/net.js";

const MINUTE_MS = 60_000;
const range = (length) => Array.from({ length }, (_, index) => index);
const without = (kind) => (frame) => frame.kind !== kind;
const valueAt = (member, key) => member.copy?.records.get(key)?.value?.slice(1);
const resultsOf = (calls) => calls.map(({ result }) => result.value?.slice(1) ?? result.outcome);

/**
 * Creates a simulated store with `holders` holders, in which the key `k` has the value 1. Returns its members by role.
 */
function store(holders, rules?) {
  const net = new StoreNet(holders, rules);
  net.caller.run("set", "k", { value: 1 });
  const { caller, holder, backup, spare } = net;
  return { net, caller, holder, backup, spare };
}

describe("a write to a store", () => {
  test("a store write is neither acknowledged nor visible to reads until the backup has it", () => {
    const { net, caller, holder } = store(2);
    const write = caller.call("set", "k", { value: 2 });
    net.runFor(100, without("writes"));
    const reads = [holder.call("get", "k"), holder.call("keys", ""), holder.call("get", "other")];
    net.runFor(100, without("writes"));
    expect([write, ...reads].map(({ result }) => result?.outcome)).toEqual([
      undefined,
      undefined,
      undefined,
      "absent",
    ]);
    net.settle();
    expect(resultsOf([write, reads[0]])).toEqual(["done", "2"]);
  });

  test("a store write at a holder that has been replaced is refused by the backup, and is not acknowledged", () => {
    const { net, holder, backup, spare } = store(3);
    net.moveTo(spare, holder);
    holder.core.holder.onCopiesChanged = () => {};
    net.runFor(100);
    const write = holder.call("set", "k", { value: 2 });
    net.runFor(300);
    expect([write.result, valueAt(holder, "k"), valueAt(backup, "k")]).toEqual([
      undefined,
      "1",
      "1",
    ]);
  });

  test("store reads and writes wait while the holder is marked as paused, and complete afterwards", () => {
    const { net, caller, holder } = store(2);
    holder.isPaused = true;
    const calls = [caller.call("get", "k"), caller.call("set", "k", { value: 2 })];
    net.runFor(1_000);
    expect(calls.filter(({ result }) => result)).toEqual([]);
    holder.isPaused = false;
    net.settle();
    expect(resultsOf(calls)).toEqual(["1", "done"]);
  });

  test("a store write is replicated to a new backup after the first backup has been unresponsive for 500 ms", () => {
    const { net, caller, backup, spare } = store(3);
    backup.isStalled = true;
    const write = caller.call("set", "k", { value: 2 });
    net.runFor(400);
    expect(write.result).toBeUndefined();
    net.runFor(300);
    expect([write.result.outcome, valueAt(spare, "k")]).toEqual(["done", "2"]);
  });

  test("a store write that timed out while waiting for a required backup is not applied when a backup appears later", () => {
    const { net, caller, holder, backup } = store(2, { timeoutMs: 1_000 });
    holder.mayWriteAlone = false;
    net.crash(backup);
    const calls = [caller.call("touch", "absent"), caller.call("set", "k", { value: 2 })];
    net.runFor(2_000);
    expect(calls.map(({ result }) => result.outcome)).toEqual(["absent", "timed-out"]);
    net.start();
    expect(caller.run("get", "k")).toBe("1");
  });

  test("a caller's store read sees its preceding write, even if the write reached the holder twice and the backup then crashed", () => {
    const { net, caller, holder, backup } = store(2);
    backup.isStalled = true;
    const calls = [caller.call("set", "k", { value: 2 })];
    for (const name of ["get", "take", "get"]) calls.push(caller.call(name, "k"));
    net.skip(50);
    const firstWay = net.ways.find(({ from, to }) => from === caller && to === holder);
    net.relink(caller, true);
    net.runFor(100, (_, way) => way !== firstWay);
    net.runFor(100);
    net.crash(backup);
    net.settle();
    expect(resultsOf(calls)).toEqual(["done", "2", "2", "absent"]);
  });

  test("each write to a store key gets a higher version than the previous write, even if the clock has not advanced", () => {
    const { net, holder } = store(1);
    const calls = range(3).map(() => holder.call("increment", "k", { value: 1 }));
    net.settle();
    expect(calls.map(({ result }) => result.version - calls[0].result.version)).toEqual([0, 1, 2]);
  });
});

describe("moving a store's shard", () => {
  /**
   * Returns a store that is in the middle of replacing a shard's backup. The new backup has received the whole copy of
   * the shard except for the last frame.
   */
  function copying() {
    const world = store(3);
    world.backup.setWeight(0);
    world.net.runFor(100, (frame) => !(frame.kind === "resync" && frame.isLast));
    return world;
  }

  test("a store write waits for the new backup's acknowledgement while a shard's backup is being replaced, even if the old backup already has the write", () => {
    const { net, holder, backup, spare } = copying();
    const write = holder.call("set", "k", { value: 2 });
    net.runFor(100, (_, { to }) => to !== spare);
    expect([valueAt(backup, "k"), write.result]).toEqual(["2", undefined]);
    net.settle();
    expect([valueAt(spare, "k"), backup.copy, write.result.outcome]).toEqual([
      "2",
      undefined,
      "done",
    ]);
  });

  test("a store shard's old backup stays up to date if the transfer to a new backup is abandoned", () => {
    const { net, holder, backup, spare } = copying();
    const { round } = spare.core.copies.all.get(0);
    const write = holder.call("set", "k", { value: 2 });
    net.runFor(1_000, (_, { from }) => from !== spare);
    const [kept, dropped] = [backup, spare].map(({ core }) => core.copies.all.get(0));
    expect([write.result.outcome, kept.isCurrent]).toEqual(["done", true]);
    expect(kept.round).toBeGreaterThan(round);
    expect(dropped.isCurrent).toBe(false);
  });

  test("when a store shard moves, its old copies are released only after the new backup has a complete copy", () => {
    const { net, holder, backup, spare } = store(4);
    for (const member of [holder, backup]) member.setWeight(0);
    net.moveTo(spare);
    net.runFor(300, (frame) => !(frame.kind === "resync" && frame.isLast));
    expect([valueAt(holder, "k"), valueAt(backup, "k")]).toEqual(["1", "1"]);
    expect(spare.directory.stateOf(0)).toBe("unbacked");
    net.settle();
    expect([holder.copy, backup.copy, spare.directory.stateOf(0)]).toEqual([
      undefined,
      undefined,
      "backed",
    ]);
  });

  test("a store shard's new holder answers no read until it has received a copy, even if the transfer stalls for 3 s", () => {
    const { net, caller, spare } = store(3);
    net.moveTo(spare);
    const read = caller.call("get", "k");
    net.runFor(3_000, without("page"));
    expect(read.result).toBeUndefined();
  });

  test("a store shard moves without waiting for an unresponsive backup, and a rolled-back write left on that backup never becomes visible", () => {
    const { net, caller, backup, spare } = store(3, { timeoutMs: 300 });
    caller.call("set", "k", { value: 2 });
    net.runFor(400, without("ack"));
    backup.isStalled = true;
    net.moveTo(spare);
    net.runFor(700);
    expect(caller.run("get", "k")).toBe("1");
    backup.isStalled = false;
    net.settle();
    expect(caller.run("get", "k")).toBe("1");
  });
});

describe.each([
  ["the caller's link is replaced", ({ net, caller }) => net.relink(caller)],
  ["the holder crashes", ({ net, holder }) => net.crash(holder)],
  ["the shard moves", ({ net, spare }) => net.moveTo(spare)],
])("store calls that are retried after %s", (_, incident) => {
  test.each(["answers", "ack"])(
    "retried store calls return their original results when the first attempt's `%s` frames were lost",
    (lost) => {
      const world = store(3, { maxBytes: 300 });
      const { net, caller } = world;
      const calls = [
        caller.call("get", "k"),
        caller.call("get", "k"),
        caller.call("set", "k", { value: 5, ifVersion: 0 }),
        caller.call("set", "large", { value: "x".repeat(150) }),
        caller.call("increment", "k", { value: 1 }),
        caller.call("take", "k"),
        caller.call("get", "k"),
      ];
      net.runFor(200, without(lost));
      incident(world);
      net.settle();
      expect(resultsOf(calls)).toEqual(["1", "1", "other-version", "full", "2", "2", "absent"]);
    },
  );

  test("each of 18,000 retried store increments is counted exactly once", { tags: "slow" }, () => {
    const world = store(3);
    for (const _ of range(18_000)) world.caller.call("increment", "k", { value: 1 });
    world.net.runFor(1_000, without("answers"));
    incident(world);
    expect(world.caller.run("get", "k")).toBe("18001");
  });
});

describe("receipts (stored results that deduplicate retries)", () => {
  test("a store read between two writes returns the first write's value, even if the holder's link to the backup is replaced twice and frames are lost", () => {
    const { net, holder, backup } = store(2);
    const calls = [
      holder.call("set", "k", { value: 2 }),
      holder.call("get", "k"),
      holder.call("delete", "k"),
    ];
    for (const lost of ["ack", "summary"]) {
      net.runFor(100, without(lost));
      net.relink(backup);
    }
    net.settle();
    expect(resultsOf(calls)).toEqual(["done", "2", "done"]);
  });

  test("a store applies an increment only once when the original request arrives two minutes after the retry", () => {
    const { net, caller } = store(2);
    caller.call("increment", "k", { value: 1 });
    const hung = [...net.ways];
    net.relink(caller, true);
    net.runFor(100, (_, way) => !(way.from === caller && hung.includes(way)));
    net.skip(2 * MINUTE_MS);
    net.settle();
    expect(caller.run("get", "k")).toBe("2");
  });

  test("a store applies backpressure to callers while its stored results for deduplicating retries exceed their memory limit", () => {
    const { net, caller, holder } = store(1);
    const value = "x".repeat(1_000_000);
    for (const key of range(80)) caller.run("set", `${key}`, { value });
    const calls = range(80).map((key) => caller.call("take", `${key}`));
    net.runFor(200, without("answers"));
    expect(holder.core.usage.receiptBytes).toBeLessThan(MAX_RECEIPT_BYTES + 2 * value.length);
    net.runFor(8_000);
    expect(calls.filter(({ result }) => result.value.length > value.length)).toHaveLength(80);
    expect(holder.core.usage.receiptBytes).toBe(0);
  });
});

describe("garbage collection of tombstones and expired keys", () => {
  /**
   * Returns a store whose holder and backup are partitioned from each other. `healed` heals the partition and reads the
   * given keys.
   */
  function split(rules?) {
    const world = store(2, rules);
    world.net.split([world.backup]);
    const healed = (...keys) => {
      world.net.heal();
      world.net.runFor(1_100);
      return keys.map((key) => world.caller.run("get", key));
    };
    return { ...world, healed };
  }

  test("a store's holder and backup free expired keys, and the deduplication results of those keys' writes, within seconds", () => {
    const { net, caller, holder, backup } = store(2);
    for (const key of range(1_000)) caller.call("increment", `${key}`, { value: 1, ttlMs: 500 });
    net.runFor(3_000);
    for (const { core } of [holder, backup])
      expect(core.usage).toMatchObject({ recordBytes: 103, receiptBytes: 0 });
  });

  test("a store keeps the tombstone of a deleted key for ten minutes", () => {
    const { net, caller, holder } = store(2);
    caller.run("delete", "k");
    net.skip(9 * MINUTE_MS);
    expect(holder.copy.records.size).toBe(1);
    net.skip(2 * MINUTE_MS);
    expect(holder.copy.records.size).toBe(0);
  });

  test("a store keeps its latest tombstones for 29 days while one holder is unreachable, even if the store is full", () => {
    const { net, caller, backup, healed } = split({ maxBytes: 350 });
    for (const key of ["deleted", "kept"]) backup.run("set", key, { value: 1 });
    caller.run("delete", "deleted");
    for (const key of ["a", "b"]) caller.run("set", key, { value: 1 });
    net.skip(29 * DAY_MS);
    expect(healed("deleted", "kept", "b")).toEqual([undefined, "1", "1"]);
  });

  test("a store with an unreachable holder keeps all 5,000 tombstones for a day, and only then starts to drop some", () => {
    const { net, holder } = split();
    for (const key of range(5_000)) holder.call("delete", `${key}`.padEnd(1_000));
    net.runFor(3_000);
    net.skip(DAY_MS - MINUTE_MS);
    expect(holder.copy.records.size).toBe(5_001);
    net.skip(2 * MINUTE_MS);
    expect(holder.copy.records.size).toBeLessThan(4_000);
  });

  test("a deleted store key stays deleted after a split heals, even if the shard moved to a holder that started during the split", () => {
    const { net, caller, backup, healed } = split();
    backup.run("set", "kept", { value: 1 });
    net.moveTo(net.start());
    caller.run("delete", "k");
    net.skip(DAY_MS);
    expect(healed("k", "kept")).toEqual([undefined, "1"]);
  });

  test("a store reports STATE_LOST instead of resurrecting a deleted key whose tombstone was garbage-collected during a 31-day split", () => {
    const { net, caller, holder, backup, healed } = split();
    caller.run("delete", "k");
    backup.run("touch", "k");
    backup.run("set", "later", { value: 1 });
    net.skip(31 * DAY_MS);
    expect(healed("k", "later")).toEqual([undefined, "1"]);
    expect(holder.reports).toEqual([expect.stringMatching(/^STATE_LOST: 1 keys/)]);
  });

  test("a store keeps the keys written on one side of a split, even if the other side has garbage-collected an expired key", () => {
    const { net, caller, backup, healed } = split();
    backup.run("set", "kept", { value: 1 });
    caller.run("set", "k", { value: 2, ttlMs: 100 });
    net.skip(31 * DAY_MS);
    expect(healed("k", "kept")).toEqual([undefined, "1"]);
  });

  test("a store keeps its keys when it merges with a separate cluster's store that has already garbage-collected tombstones", () => {
    const { net, caller } = store(2);
    const stranger = net.start({ side: 1 });
    net.moveTo(stranger);
    stranger.run("delete", "other");
    net.skip(11 * MINUTE_MS);
    net.heal(stranger);
    expect(caller.run("get", "k")).toBe("1");
  });

  test("a store shard's version vector stays bounded after many holder changes, and loading an old file still resurrects no deleted key", {
    tags: "slow",
  }, () => {
    const { net, caller, holder } = store(1);
    caller.run("set", "kept", { value: 1 });
    const file = holder.save();
    caller.run("delete", "k");
    net.skip(11 * MINUTE_MS);
    for (const key of range(MAX_TERMS + 10)) {
      net.moveTo(holder);
      holder.call("set", `${key}`, { value: 1 });
      net.skip(5);
    }
    expect(holder.copy.summary.marks.length).toBeLessThanOrEqual(MAX_TERMS);
    net.moveTo(net.start({ file }));
    expect(["k", "kept", "0"].map((key) => caller.run("get", key))).toEqual([undefined, "1", "1"]);
  });
});

test("a store's last holder hands its copy over to a non-holder member, and does not fetch the copy back", () => {
  const { net, caller, holder } = store(1);
  holder.directory.copiesOf = () => new Map([[caller.address, { holderEpoch: 1 }]]);
  holder.core.handOffLastCopies([caller.address], () => {});
  net.settle();
  expect([holder.core.handoff.heirCount, valueAt(caller, "k")]).toEqual([1, "1"]);
});

test("a member marks its copy of a store shard as incomplete if it refused part of the handover from the last holder", () => {
  const { net, caller: heir, holder } = store(1);
  for (const key of range(3)) holder.run("set", `${key}`, { value: "x".repeat(FRAME_BYTES) });
  holder.core.handOffLastCopies([heir.address], () => {});
  net.update();
  for (const refusesCopies of [false, true, false]) {
    heir.core.shortage.allowance = { ...heir.core.shortage.allowance, refusesCopies };
    expect(net.deliver(({ kind }) => kind === "keep")).toBe(true);
    net.deliver(({ kind }) => kind === "ack");
  }
  net.settle();
  expect([holder.core.handoff.heirCount, heir.copy.versions.isComplete]).toEqual([0, false]);
});

test("a member that keeps a store's data for the departed last holder frees the expired keys, and keeps the other keys", () => {
  const { net, caller: heir, holder } = store(1);
  heir.run("set", "brief", { value: "x".repeat(1_000), ttlMs: MINUTE_MS });
  holder.core.handOffLastCopies([heir.address], () => {});
  net.settle();
  net.skip(2 * MINUTE_MS);
  expect(heir.copy.records.get("brief").kind).toBe("expired");
  net.skip(10 * MINUTE_MS);
  expect(heir.copy.records.keys()).toEqual(["k"]);
  expect(heir.core.usage.receiptBytes).toBe(0);
});

test("a store holder with a nearly full heap queues writes while the backup is slow, and resumes them as soon as the backup acknowledges", () => {
  const { net, caller, holder } = store(2);
  const { guard } = holder.core.usage;
  Object.assign(guard, { isHeapShort: true, onGrown: () => {} });
  const value = "x".repeat(100_000);
  const calls = [caller, holder].flatMap((member) =>
    range(20).map((key) => member.call("set", `${key}`, { value })),
  );
  net.runFor(400, without("ack"));
  expect(holder.core.holder.budget.pendingBytes).toBeLessThan(2_300_000);
  // Advance time by less than the holder's timer interval, so that only the backup's acknowledgements, and not a timer,
  // can resume the writes.
  for (const _ of range(20)) {
    while (net.deliver());
    net.skip(1);
  }
  expect(calls.filter(({ result }) => result?.outcome === "done")).toHaveLength(40);
});

test("a store read waits for unresponsive members that have the newest data, instead of using a stale copy that only appears newer", () => {
  const leads = range(6).map((seed) => {
    const net = new StoreNet(4, {}, seed);
    const { caller, holder, backup: stale } = net;
    caller.run("set", "k", { value: 1 });
    net.split([stale]);
    caller.run("set", "k", { value: 2 });
    const [staleEpoch, newerEpoch] = [stale, holder].map(
      ({ core }) => core.copies.of(0).holderEpoch,
    );
    const newer = [holder, net.backup];
    for (const member of newer) member.isStalled = true;
    net.heal();
    net.moveTo(net.spare);
    const read = caller.call("get", "k");
    net.runFor(3_000);
    expect(read.result).toBeUndefined();
    for (const member of newer) member.isStalled = false;
    net.settle();
    expect(resultsOf([read])).toEqual(["2"]);
    return staleEpoch - newerEpoch;
  });
  expect(Math.max(...leads)).toBeGreaterThan(0);
});
