// Tests the registry in a cluster that is too large for a full mesh, but small enough for a writer to keep a direct
// link to each member.

import { Simulator } from "gossip/simulator";
import { expect, test } from "vitest";
import { CAPABILITIES } from "../../src/base/core/capabilities.js";
import { testEach } from "../support/test-sets.js";

const framesOf = (sim) =>
  sim.peers.reduce((sum, { peer }) => sum + peer.stats().framesOut.messages, 0);

test("a registry change in a cluster of 20 takes one frame per member, and promptly reaches a member that the writer cannot reach directly", {
  tags: "slow",
}, async () => {
  const sim = new Simulator({ seed: 1, peers: 20 });
  const registries = sim.peers.map(({ peer }) => peer.runtime.features.registry);
  const write = async (key) => {
    const before = framesOf(sim);
    registries[0].set("t", key, Uint8Array.of(1));
    await sim.runForAsync(50);
    const readers = registries.filter(({ core }) => core.ownersOf("t", key).size > 0).length;
    return { readers, frames: framesOf(sim) - before };
  };
  await write("first");
  await sim.runForAsync(15_000);
  expect(await write("direct")).toEqual({ readers: 20, frames: 19 });
  const before = framesOf(sim);
  await sim.runForAsync(5_000);
  // Each member announces the change so that a member that missed it can fetch it. These announcements must go only to
  // the member's neighbours and to the next two members in address order.
  expect(framesOf(sim) - before).toBeLessThanOrEqual(20 * 10);

  sim.partition([sim.peer(0)], [sim.peer(7)]);
  await write("lost on the link");
  await sim.runForAsync(15_000);
  expect(await write("relayed")).toMatchObject({ readers: 20 });
});

test("a registry write reaches members cut off from the writer within 250 ms, although each member announces frequent writes to only two others", async () => {
  const sim = new Simulator({ seed: 1, peers: 16, start: "converged" });
  const registries = sim.peers.map(({ peer }) => peer.runtime.features.registry);
  const write = (key) => {
    registries[0].set("t", key, Uint8Array.of(1));
    return sim.runForAsync(250);
  };
  await write("first");
  await sim.runForAsync(15_000);
  await write("announced to all neighbours");
  const before = framesOf(sim);
  await write("announced to followers");
  expect(framesOf(sim) - before).toBeLessThanOrEqual(15 * 3);
  sim.partition([sim.peer(0)], sim.peers.slice(3));
  await write("lost");
  expect(registries.filter(({ core }) => core.ownersOf("t", "lost").size === 0)).toEqual([]);
});

test("a registry write is confirmed within 400 ms even if a connection reset drops its request for an acknowledgement", async () => {
  const sim = new Simulator({ seed: 1, peers: 12 });
  const { registry } = sim.peer(0).peer.runtime.features;
  registry.set("t", "key", Uint8Array.of(1));
  await sim.runForAsync(15_000);
  let isConfirmed = false;
  void registry.confirmed({}).then(() => {
    isConfirmed = true;
  });
  await sim.runForAsync(0);
  sim.resetConnections(sim.peer(7));
  await sim.runForAsync(400);
  expect(isConfirmed).toBe(true);
});

testEach({ quick: [[12, false]], slow: [[64, true]] })(
  "a member that writes to the registry links directly to all 19 others only if maxInboundConnections allows it (limit: %i, direct links: %s)",
  async (limit, isDirect) => {
    const options = { limits: { maxInboundConnections: limit } };
    const sim = new Simulator({ seed: 1, peers: 20, start: "converged", options });
    const [owner, reader] = [sim.peer(0).peer, sim.peer(7).peer];
    owner.runtime.features.registry.set("t", "key", Uint8Array.of(1));
    await sim.runForAsync(5_000);
    expect(reader.runtime.features.registry.core.ownersOf("t", "key").size).toBe(1);
    expect(owner.stats().queues.links.length > 12).toBe(isDirect);
    const announced = reader.runtime.engine.capabilitiesOf(owner.address);
    expect((announced & CAPABILITIES.directLinks) !== 0).toBe(isDirect);
  },
);
