// Tests the store during deploys in which all new replicas start next to the old replicas, and the hosting platform
// then kills one of the two groups.

import { expect, onTestFinished, test, vi } from "vitest";
import { SILENT_LOGGER } from "../../../src/base/logger.js";
import { Simulator } from "../../../src/simulator/index.js";
import { Silence } from "../../../src/store/core/liveness/silence.js";
import { limitMemory } from "../../support/limited-memory.js";
import { testEach } from "../../support/test-sets.js";
import { settle } from "../support/settle.js";
import { range, SHARDS } from "./cluster.js";

const MIB = 2 ** 20;

/**
 * Starts `size` old replicas and fills their store. The data is large enough that moving it to new replicas takes time.
 */
async function platform(size, keyCount = 128) {
  const keys = range(keyCount).map(String);
  const warnings = [];
  const warn = (_fields, message) => message.includes("ready()") && warnings.push(message);
  const sim = new Simulator({
    seed: size,
    peers: 3 * size,
    start: "stopped",
    options: { logger: { ...SILENT_LOGGER, warn } },
  });
  const run = (promise) => settle(sim, promise);
  const storeOf = ({ peer }) => peer.runtime.features.stores.open("s", { onError() {} }, SHARDS);
  const releases = range(3).map((index) => sim.peers.slice(index * size, (index + 1) * size));

  /** Starts a group of replicas, `gapMs` apart. Resolves as soon as the store is ready at all of them. */
  async function start(release, gapMs = 0, options = {}) {
    const readiness = [];
    for (const replica of release) {
      if (gapMs > 0) await sim.runForAsync(gapMs);
      sim.restart(replica, { seeds: sim.running.map(({ address }) => address) });
      readiness.push(storeOf(replica).ready(options));
    }
    await settle(sim, Promise.all(readiness), 70_000);
  }

  async function keysLostByKilling(release) {
    for (const replica of release) sim.crash(replica);
    const values = await run(Promise.all(keys.map((key) => storeOf(sim.running[0]).get(key))));
    return keys.filter((_, index) => values[index] === undefined);
  }

  await start(releases[0]);
  await run(Promise.all(keys.map((key) => storeOf(sim.peer(0)).set(key, new Uint8Array(10_000)))));
  await sim.runForAsync(11_000);
  return { sim, releases, warnings, storeOf, start, keysLostByKilling };
}

testEach({
  quick: [[2, "old"]],
  slow: [
    [3, "old"],
    [3, "new"],
  ],
})(
  "a store loses no key if %i new replicas become ready during a deploy and all %s replicas are then killed",
  async (size, killed) => {
    const { releases, warnings, start, keysLostByKilling } = await platform(size);
    await start(releases[1]);
    expect(await keysLostByKilling(releases[killed === "old" ? 0 : 1])).toEqual([]);
    expect(warnings).toEqual([]);
  },
);

test.each([
  ["are declared failed", 4_000, 0],
  ["only go silent", 1_200, 300],
])(
  "new replicas that block after ready(), and %s, keep a copy of every shard when they return",
  async (_, blockMs, gapMs) => {
    const { sim, releases, storeOf, start } = await platform(2, 16);
    const [[caller], newcomers] = releases;
    const isAtNewcomer = (shard) =>
      newcomers.some(({ peer }) => {
        const { core } = peer.runtime.features.stores.members.get("s");
        return core.copies.all.get(shard)?.copy.versions.isComplete;
      });
    async function runWithWrites(durationMs) {
      for (let ms = 0; ms < durationMs; ms += 5) {
        if (ms % 20 === 0) void storeOf(caller).set(`at ${sim.nowMs}`, 1);
        await sim.runForAsync(5);
        expect(range(SHARDS).filter((shard) => !isAtNewcomer(shard))).toEqual([]);
      }
    }
    await start(newcomers);
    for (const replica of newcomers) sim.pause(replica);
    await runWithWrites(blockMs);
    sim.resume(newcomers[0]);
    await runWithWrites(gapMs);
    sim.resume(newcomers[1]);
    await runWithWrites(1_000);
  },
);

test("a store loses no key in two back-to-back deploys, each of which ends by killing the previous replicas", {
  tags: "slow",
}, async () => {
  const { releases, start, keysLostByKilling } = await platform(3);
  await start(releases[1], 12_000);
  await keysLostByKilling(releases[0]);
  await start(releases[2], 12_000);
  expect(await keysLostByKilling(releases[1])).toEqual([]);
});

test("a new replica that was started early in a rolling deploy still holds part of the store's data when the deploy has finished", {
  tags: "slow",
}, async () => {
  const { sim, releases, start } = await platform(4);
  for (const [index, replica] of releases[1].entries()) {
    await start([replica], 11_000);
    if (index < 3) await settle(sim, releases[0][index].peer.leave());
  }
  const [second] = releases[1].slice(1);
  await settle(sim, releases[0][3].peer.leave());
  await sim.runForAsync(1_000);
  expect(second.peer.storeStats()[0].own.bytes).toBeGreaterThan(0);
});

test("store.ready() logs a warning and resolves if the new replicas of a deploy lack the memory for copies of the shards", {
  tags: "slow",
}, async () => {
  const { sim, releases, warnings } = await platform(2, 1_000);
  const readiness = releases[1].map((replica) => {
    sim.restart(replica, { seeds: [sim.peer(0).address] });
    limitMemory(replica.peer, 200 * MIB).otherBytes = 190 * MIB;
    return replica.peer.runtime.features.stores.open("s", {}, SHARDS).ready();
  });
  await settle(sim, Promise.all(readiness));
  expect(warnings[0]).toMatch(
    /shards would have copies only at older replicas: the new replicas lack room/,
  );
});

test("store.ready() logs a warning if the shard copies exceed the maxBytes of a deploy's new replicas", async () => {
  const { sim, releases, warnings } = await platform(2);
  const readiness = releases[1].map((replica) => {
    sim.restart(replica, { seeds: [sim.peer(0).address] });
    const options = { maxBytes: 400_000, onError() {} };
    return replica.peer.runtime.features.stores.open("s", options, SHARDS).ready();
  });
  await settle(sim, Promise.all(readiness));
  expect(warnings[0]).toMatch(/the new replicas lack room/);
});

test("store.ready() logs a warning and resolves after a minute if shards are copied to a deploy's new replicas too slowly", {
  tags: "slow",
}, async () => {
  const { sim, releases, warnings, start } = await platform(2, 2_800);
  for (const replica of releases[0]) sim.narrow(replica, 200);
  const startMs = sim.nowMs;
  await start(releases[1]);
  expect(Math.round((sim.nowMs - startMs) / 1_000)).toBe(60);
  expect(warnings[0]).toMatch(/the copies did not arrive in time/);
});

test("store.ready() at a new replica warns and resolves at its timeout if the old holders never move any shard", async () => {
  const { sim, releases, warnings, start } = await platform(2);
  for (const { peer } of releases[0])
    peer.runtime.features.stores.members.get("s").core.holder.mover.update = () => {};
  const startMs = sim.nowMs;
  await start(releases[1], 0, { timeoutMs: 5_000 });
  expect(Math.round((sim.nowMs - startMs) / 1_000)).toBe(5);
  expect(warnings[0]).toMatch(/16 of 16 shards would have copies only at older replicas/);
});

test("store.ready() at a deploy's new replicas waits for the shard copies, even if the old holders see those replicas as unresponsive for three seconds", {
  tags: "slow",
}, async () => {
  const { sim, releases, warnings, start, keysLostByKilling } = await platform(2);
  const newAddresses = releases[1].map(({ address }) => address);
  const endMs = sim.nowMs + 3_000;
  const { isSilent } = Silence.prototype;
  const silence = vi.spyOn(Silence.prototype, "isSilent").mockImplementation(function (address) {
    return (sim.nowMs < endMs && newAddresses.includes(address)) || isSilent.call(this, address);
  });
  onTestFinished(() => silence.mockRestore());
  await start(releases[1]);
  expect(await keysLostByKilling(releases[0])).toEqual([]);
  expect(warnings).toEqual([]);
});
