// Tests which moves wait in a peer's queue.

import { expect, test, vi } from "vitest";
import { AdapterHost } from "../../../src/peer/adapter-host.js";
import { Simulator } from "../../../src/simulator/index.js";
import { MoveQueue } from "../../../src/store/core/context/move-queue.js";
import { settle } from "../support/settle.js";
import { range, SHARDS } from "./cluster.js";

/** Starts members with two stores, and writes to them once no move is left. */
async function start({ peers = 2, maxBytes = 64_000_000, idleMs = 2_000, bytes = 4_000 } = {}) {
  const sim = new Simulator({ seed: 1, peers });
  const [stores] = sim.peers.map(({ peer }) =>
    ["a", "b"].map((name) => peer.runtime.features.stores.open(name, { maxBytes }, SHARDS)),
  );
  await sim.runForAsync(5_000);
  for (const store of stores)
    await settle(sim, Promise.all(range(100).map((key) => store.set(`${key}`, "x".repeat(bytes)))));
  await sim.runForAsync(idleMs);
  const { peer } = sim.peer(0);
  const members = [...peer.runtime.features.stores.members.values()];
  /** Returns the first count above zero, summed over the stores. */
  const firstCount = async (countOf) => {
    const count = () => members.reduce((sum, member) => sum + countOf(member), 0);
    while (count() === 0) await sim.runForAsync(0.25);
    return count();
  };
  return { sim, peer, firstCount };
}

const cordon = (peer) => peer.cordon();
function shutDownAtOnce(peer) {
  new AdapterHost(peer).beginShutdown(0);
  return peer.cordon();
}

test.each([
  ["three shards of all its stores at a cordon", {}, cordon, 3],
  ["all shards if memory is tight", { maxBytes: 1_000_000 }, cordon, SHARDS],
  ["all shards if nobody calls", { idleMs: 11_000 }, cordon, SHARDS],
  ["all shards at a shutdown without notice", {}, shutDownAtOnce, SHARDS],
  ["all shards at a leave", {}, (peer) => peer.leave(), SHARDS],
])("a holder first hands over %s", async (_, options, act, count) => {
  const { peer, firstCount } = await start(options);
  void act(peer);
  const named = ({ directory }) => directory.noticeOf(peer.address).successors.size;
  expect(await firstCount(named)).toBe(count);
});

test("lost backups are rebuilt while no queued move gets its turn", async () => {
  using _ = vi.spyOn(MoveQueue.prototype, "update").mockImplementation(() => {});
  const { sim, peer } = await start({ peers: 3 });
  sim.crash(sim.peer(2));
  await sim.runForAsync(2_000);
  for (const { holders, shardsWithoutBackup } of peer.storeStats())
    expect([holders.length, shardsWithoutBackup]).toEqual([2, 0]);
});

test("large shards are copied while no queued move gets its turn", async () => {
  const { sim, peer } = await start({ peers: 3, bytes: 50_000 });
  using _ = vi.spyOn(MoveQueue.prototype, "update").mockImplementation(() => {});
  const sentBytes = () => peer.storeStats()[0].own.movedBytes;
  const before = sentBytes();
  void sim.peer(2).peer.cordon();
  await sim.runForAsync(500);
  expect(sentBytes()).toBeGreaterThan(before);
});
