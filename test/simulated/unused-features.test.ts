// Tests that a peer builds a feature only when its application or another member needs it.

import { expect, test, vi } from "vitest";
import { MeshCore } from "../../src/mesh/core/mesh-core.js";
import { Simulator } from "../../src/simulator/index.js";
import { settle } from "./support/settle.js";

const BYTES = Uint8Array.of(1);

function cluster() {
  const sim = new Simulator({ seed: 1, peers: 3 });
  sim.runFor(10_000);
  const [user, bystander] = sim.peers.map(({ peer }) => peer);
  const built = () =>
    bystander.runtime.features.built
      .map(({ constructor: { name } }) => name)
      .filter((name) => /Topics|Maps|Voters|Shard|Stores/.test(name));
  return { sim, user, bystander, built };
}

test("a peer that only joins and updates its info builds no further feature", async () => {
  const { sim, user, bystander, built } = cluster();
  await settle(sim, user.update({ name: "new" }, { seenBy: "all" }));
  bystander.health();
  await sim.runForAsync(120_000);
  const stats = bystander.stats();
  expect(built()).toEqual([]);
  bystander.runtime.features.all();
  expect(bystander.stats()).toEqual(stats);
});

test("probes do not run the mesh of a peer that uses no feature", () => {
  const { sim } = cluster();
  using step = vi.spyOn(MeshCore.prototype, "step");
  sim.runFor(10_000);
  expect(step).not.toHaveBeenCalled();
});

test.each([
  ["subscribes", ["PeerTopics"], (peer) => peer.topic("t").subscribe()],
  ["retains a message", ["PeerTopics"], (peer) => peer.topic("t", { retain: true }).publish(BYTES)],
  ["writes a map", ["PeerMaps"], (peer) => peer.map("m").set("k", BYTES)],
  ["waits for a map", ["PeerMaps"], (peer) => peer.map("m").ready()],
  ["opens a store", ["PeerVoters", "ShardGroups"], (peer) => peer.store("s").ready()],
])("when another member %s, a peer builds only %j", async (_, expected, use) => {
  const { sim, user, built } = cluster();
  await settle(sim, Promise.resolve(use(user)));
  await sim.runForAsync(2_000);
  expect(built()).toEqual(expected);
});

test("a peer that uses no feature knows the voters and the holders of other members' groups", async () => {
  const { sim, user, bystander } = cluster();
  user.singleton("job", () => new Promise(() => {}));
  await sim.runForAsync(5_000);
  expect(bystander.runtime.features.voters.votersOf("singleton/job")).toEqual([user.address]);
  expect(bystander.shardStats()).toMatchObject([{ name: "job" }]);
});

test("a feature that is first used after the peer has stopped refuses work", async () => {
  const { sim, bystander } = cluster();
  await settle(sim, bystander.stop());
  expect(() => bystander.topic("t")).toThrow("stopped");
});
