// Tests which moves wait in a peer's queue.

import { expect, test, vi } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { MoveQueue } from "../../../src/store/core/holder/move-queue.js";
import { RemoteCopies } from "../../../src/store/core/holder/remote-copies.js";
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
  peer.runtime.noticeMs = 0;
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

test("a holder reports pending moves while they all wait for their turn", async () => {
  const { sim, peer } = await start();
  using _ = vi.spyOn(MoveQueue.prototype, "update").mockImplementation(() => {});
  const { directory } = sim.peer(1).peer.runtime.features.stores.members.get("a");
  expect(directory.isAtRest(SHARDS)).toBe(true);
  void peer.cordon();
  await sim.runForAsync(1_000);
  expect(directory.noticeOf(peer.address).successors.size).toBe(0);
  expect(directory.isAtRest(SHARDS)).toBe(false);
});

test("every queued move leaves the queue when it ends, so that no batch waits for it", async () => {
  const { sim, peer } = await start({ peers: 3 });
  using added = vi.spyOn(MoveQueue.prototype, "add");
  using deleted = vi.spyOn(MoveQueue.prototype, "delete");
  void peer.cordon();
  await sim.runForAsync(10_000);
  const ended = new Set(deleted.mock.calls.map(([move]) => move));
  expect(added).toHaveBeenCalled();
  expect(added.mock.calls.filter(([move]) => !ended.has(move))).toEqual([]);
});

test.each([
  [
    "their backups are not in sync",
    () => vi.spyOn(RemoteCopies.prototype, "isInSync").mockReturnValue(false),
    (sim) => sim.peer(0).peer.cordon(),
  ],
  ["their backups leave", () => undefined, (sim) => sim.peer(0).peer.leave()],
])("shards do not queue their moves if %s", async (_, prepare, act) => {
  const { sim } = await start({ peers: 3 });
  using _spy = prepare();
  using _update = vi.spyOn(MoveQueue.prototype, "update").mockImplementation(() => {});
  using added = vi.spyOn(MoveQueue.prototype, "add");
  void act(sim);
  await sim.runForAsync(5);
  expect(added).not.toHaveBeenCalled();
});
