// Tests which member gets a key or a shard. The remaining rules for key owners are tested in
// test/sockets/owners.test.ts.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";
import { never, startScene } from "./scene.js";

test('a member with `ready: "manual"` owns no key and holds no shard before setReady()', async () => {
  const scene = await startScene(2, { ready: "manual" });
  const { peer } = scene.peer(0);
  scene.peer(1).peer.setReady();
  await scene.hold([0, 1]);
  expect([peer.isOwner("key"), scene.openCounts]).toEqual([false, [0, 1]]);
  peer.setReady();
  await scene.runForAsync(500);
  expect([peer.isOwner("key"), scene.openCounts]).toEqual([true, [1, 0]]);
});

test("a member whose `weight` metadata is 0 owns no key and holds no shard", async () => {
  const scene = await startScene(2);
  const { peer } = scene.peer(0);
  await scene.hold([0, 1]);
  peer.update({ metadata: { weight: "0" } });
  await scene.runForAsync(500);
  expect([peer.owners("key", { count: 2 }).length, scene.openCounts]).toEqual([1, [0, 1]]);
});

test("shard placement depends on each member's ownerId, and not on its address", async () => {
  const holdersAmong = async (ids: string[]) => {
    const sim = new Simulator({
      seed: 1,
      peers: 2,
      optionsOf: (index) => ({ ownerId: ids[index] }),
    });
    const holders = [];
    for (const [index, { peer }] of sim.peers.entries())
      peer.shards("notes", { count: 16, open: (shard) => (holders[shard] = ids[index]) });
    await sim.runForAsync(3_000);
    expect(new Set(holders)).toEqual(new Set(ids));
    return holders;
  };
  expect(await holdersAmong(["a", "b"])).toEqual(await holdersAmong(["b", "a"]));
});

test.each([
  [undefined, "member-failed"],
  [true, "again"],
])(
  '`requestOwner` with idempotent: %s has the outcome %s when the key\'s owner crashes during the request ("again" means that the next owner answered)',
  async (idempotent, outcome) => {
    const scene = await startScene(2);
    const { peer } = scene.peer(1);
    scene.peer(0).peer.handle("work", {}, never);
    peer.handle("work", {}, () => "again");
    scene.after(100, () => scene.crash(scene.peer(0)));
    const answer = peer.requestOwner("key", "work", 1, { idempotent });
    expect(await settle(scene, answer).catch(({ reason }) => reason)).toBe(outcome);
  },
);
