// Tests that a one-off member takes no work, is no evidence of a cluster, and ends without an incident.

import { createClient } from "@connectrpc/connect";
import { expect, test, vi } from "vitest";
import { inProcessTransport } from "../../src/agent/admin/in-process.js";
import { awaitRegistry } from "../../src/agent/cli/client/joined-peer.js";
import { AdminService } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { meetCluster } from "../../src/peer/one-off-start.js";
import { resolveOptions } from "../../src/peer/options/options.js";
import { Peer } from "../../src/peer/peer.js";
import { FailedMembers } from "../../src/shards/failed-members.js";
import { Simulator } from "../../src/simulator/index.js";
import { RecordingLogger } from "../support/recording-logger.js";
import { testEach } from "../support/test-sets.js";
import { settle } from "./support/settle.js";

/** Host 0 runs a replica, host 1 its seed, and host 2 the scripts. */
function besideReplica({ isSeedDown = false } = {}) {
  const logger = new RecordingLogger();
  const sim = new Simulator({ seed: 1, peers: 3, start: "stopped", options: { logger } });
  const start = (index: number, seeds: number[]) => {
    sim.restart(sim.peer(index), { seeds: seeds.map((seed) => sim.peer(seed).address) });
    return sim.peer(index).peer;
  };
  const replica = start(0, isSeedDown ? [1] : []);
  const startScript = async () => {
    // The simulator gives all peers the same options, so replace those of this start.
    const { address } = sim.peer(2);
    const options = resolveOptions({ address, seeds: [replica.address], oneOff: true });
    vi.spyOn(Peer, "startIn").mockImplementationOnce((setup) =>
      Peer.startIn({ ...setup, options }),
    );
    const script = start(2, [0]);
    await settle(sim, script.ready());
    return script;
  };
  return { sim, logger, replica, start, startScript };
}

test("a one-off peer takes no work, even if no other member offers to", async () => {
  const { sim, replica, startScript } = besideReplica();
  const script = await startScript();
  const work = vi.fn();
  script.singleton("billing", work);
  script.handle("resize", {}, work);
  script.store("sessions");
  void replica.cordon();
  await sim.runForAsync(5_000);
  await expect(settle(sim, replica.requestAny("resize", 1, { timeoutMs: 500 }))).rejects.toThrow();
  expect(work).not.toHaveBeenCalled();
  expect(replica.storeStats()).toEqual([]);
  expect(script.owners("ada", { count: 2 })).toEqual([]);
});

test("a question to all members skips a one-off member, which may lack the handler or exit at any time", async () => {
  const { sim, replica, startScript } = besideReplica();
  replica.handle("size", {}, () => 1);
  for (const asker of [await startScript(), replica]) {
    const question = asker.ask("size");
    await sim.runForAsync(1_000);
    const replies = [];
    for await (const reply of question) replies.push(reply);
    expect(replies).toMatchObject([{ type: "answered", from: replica.address }]);
  }
});

test.each(["leave", "crash"] as const)(
  "a replica keeps waiting for its seeds beside a one-off peer, and after its %s",
  async (end) => {
    const { sim, replica, start, startScript } = besideReplica({ isSeedDown: true });
    (await startScript()).updateInfo({ name: "renamed" });
    await sim.runForAsync(5_000);
    expect(replica.health().stage).toBe("seeking");
    expect(replica.runtime.engine.native.matchCount).toBe(0);
    sim[end](sim.peer(2));
    await sim.runForAsync(5_000);
    expect(replica.health().stage).toBe("seeking");
    start(1, []);
    await settle(sim, replica.ready());
  },
);

test("one-off peers that exit without a leave cause no failure or crash loop, and are not saved", async () => {
  const { sim, logger, replica, startScript } = besideReplica();
  for (let run = 0; run < 3; run += 1) {
    await startScript();
    sim.crash(sim.peer(2));
    await sim.runForAsync(5_000);
  }
  expect(replica.health().isJoined).toBe(true);
  expect(replica.details()).toHaveLength(1);
  expect(replica.stats().failuresDeclared).toBe(0);
  expect(logger.messages.filter((text) => /failure|crash loop/.test(text))).toEqual([]);
  expect(replica.runtime.engine.snapshot().members).toEqual([]);
});

test("a leaving replica does not hand the only copy of a map to a one-off peer", async () => {
  const { sim, replica, start, startScript } = besideReplica({ isSeedDown: true });
  await startScript();
  replica.map("flags").set("checkout", Uint8Array.of(1));
  const leaving = vi.fn();
  void replica.leave().then(leaving);
  await sim.runForAsync(300);
  expect(leaving).not.toHaveBeenCalled();
  sim.crash(sim.peer(2));
  const seed = start(1, [0]);
  await sim.runForAsync(5_000);
  expect(seed.map("flags").has("checkout")).toBe(true);
});

/** Starts replicas, followed by one-off peers. `beside` lists the first replica and all one-off peers. */
function withOneOffs(replicaCount: number, oneOffCount = 1) {
  const sim = new Simulator({
    seed: 1,
    peers: replicaCount + oneOffCount,
    optionsOf: (index) => (index < replicaCount ? undefined : { oneOff: true }),
  });
  sim.runFor(10_000);
  const oneOffs = sim.peers.slice(replicaCount);
  const others = sim.peers.slice(1, replicaCount);
  const { peer: replica } = sim.peer(0);
  const listedBy = (peer: Peer) => others.filter(({ address }) => peer.members().has(address));
  return { sim, replica, oneOffs, others, beside: [sim.peer(0), ...oneOffs], listedBy };
}

testEach({
  quick: [
    [4, 1],
    [4, 3],
  ],
  slow: [[16, 1]],
})(
  "one of %i replicas, cut off with %i one-off peers, keeps listing the other replicas until the isolation timeout",
  (replicaCount, oneOffCount) => {
    const { sim, replica, oneOffs, others, beside, listedBy } = withOneOffs(
      replicaCount,
      oneOffCount,
    );
    sim.partition(beside, others);
    for (let second = 0; second < 50; second += 1) {
      sim.runFor(1_000);
      expect(listedBy(replica)).toHaveLength(others.length);
    }
    sim.runFor(40_000);
    expect(listedBy(replica)).toHaveLength(0);
    expect(replica.members().size).toBe(beside.length);
    sim.heal();
    sim.runFor(60_000);
    for (const { peer } of [sim.peer(0), ...oneOffs])
      expect(peer.members().size).toBe(sim.peers.length);
  },
);

test("one-off peers do not delay the survivor of two replicas in removing the replica whose host has vanished", () => {
  const { sim, replica, oneOffs, others, listedBy } = withOneOffs(2, 2);
  sim.killHost(others[0]);
  sim.runFor(30_000);
  for (let second = 0; second < 30; second += 1) {
    sim.runFor(1_000);
    expect([...listedBy(replica), ...listedBy(oneOffs[0].peer)]).toHaveLength(0);
  }
});

test.each([0, 1, 2, 3])(
  "one-off peers do not delay the detection of replica %i's crash",
  (index) => {
    const { sim } = withOneOffs(4, 4);
    const crashed = sim.peer(index);
    sim.crash(crashed);
    sim.runFor(1_000);
    expect(
      sim
        .peer((index + 1) % 4)
        .peer.members()
        .has(crashed.address),
    ).toBe(false);
  },
);

test("neither live nor failed one-off members count when a majority is computed", () => {
  const isMajority = (live: string[], dead: string[]) => {
    const membership = { liveMembers: () => new Map(live.map((address) => [address, {}])) };
    const isWitnessAt = (address: string) => address !== "script";
    const failed = new FailedMembers({ mesh: { context: { membership } }, isWitnessAt });
    for (const address of dead) failed.onDead(address, "failed", 0);
    return failed.isMajority(0);
  };
  expect(isMajority(["a"], ["b"])).toBe(true);
  expect(isMajority(["script"], ["b"])).toBe(false);
  expect(isMajority(["a"], ["b", "script"])).toBe(true);
});

/** Hosts 0 to 3 run replicas, with the given seeds. Host 4 runs a one-off peer. */
function besideClusters(seedsOfReplicas: number[][], cluster = "") {
  const sim = new Simulator({
    seed: 1,
    peers: 5,
    start: "stopped",
    options: { cluster },
    optionsOf: (index) => (index === 4 ? { oneOff: true } : undefined),
  });
  const start = (index: number, seeds: number[]) => {
    sim.restart(sim.peer(index), { seeds: seeds.map((seed) => sim.peer(seed).address) });
    return sim.peer(index).peer;
  };
  const replicas = seedsOfReplicas.map((seeds, index) => start(index, seeds));
  sim.runFor(10_000);
  const clusterIds = (index: number) => sim.peer(index).peer.runtime.engine.snapshot().clusterIds;
  return { sim, start, replicas, clusterIds };
}

test("a one-off peer whose seeds lead to two clusters fails, names both, and does not merge them", async () => {
  const { sim, start, replicas, clusterIds } = besideClusters([[], [0], [], [2]]);
  sim.pause(sim.peer(2));
  sim.after(300, () => sim.resume(sim.peer(2)));
  const meeting = meetCluster(start(4, [0, 2]).runtime);
  const error = await settle(sim, meeting).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: "INVALID_OPTION" });
  expect(error.message).toContain(`at ${replicas[0].address} and at ${replicas[2].address}`);
  expect(replicas.map((replica) => replica.members().size)).toEqual([3, 3, 2, 2]);
  expect([clusterIds(0).length, clusterIds(2).length]).toEqual([1, 1]);
  expect(clusterIds(0)).not.toEqual(clusterIds(2));
});

test("a one-off peer that has joined does not draw a lone peer with the same cluster name into its cluster", async () => {
  const { sim, start, replicas } = besideClusters([[], [0], []], "shop");
  const script = start(4, [0]);
  await settle(sim, meetCluster(script.runtime));
  await expect(settle(sim, script.addSeed(replicas[2].address))).rejects.toThrow("another cluster");
  await sim.runForAsync(10_000);
  expect(replicas[2].members().size).toBe(1);
});

test("a one-off peer that meets two separate replicas starts once they have formed one cluster", async () => {
  const { sim, start, replicas } = besideClusters([[], []]);
  const script = start(4, [0, 1]);
  sim.after(3_000, () => void replicas[0].addSeed(replicas[1].address));
  await settle(sim, meetCluster(script.runtime), 5_000);
  expect(script.members().size).toBe(3);
});

test("a one-off peer rejoins when its only replica has restarted as a new cluster", async () => {
  const { sim, start } = besideClusters([[]]);
  const script = start(4, [0]);
  await settle(sim, meetCluster(script.runtime));
  sim.crash(sim.peer(0));
  await sim.runForAsync(3_000);
  const replica = start(0, []);
  await sim.runForAsync(10_000);
  expect(replica.members().has(script.address)).toBe(true);
});

test("a one-off peer does not start a second cluster with a restarted replica that has no seeds", async () => {
  const { sim, start, replicas } = besideClusters([[], []], "shop");
  await settle(sim, replicas[0].addSeed(replicas[1].address));
  const script = start(4, [0]);
  await settle(sim, meetCluster(script.runtime));
  sim.crash(sim.peer(0));
  await sim.runForAsync(3_000);
  const replica = start(0, []);
  await sim.runForAsync(30_000);
  expect(replica.members().size).toBe(3);
});

test("a one-off peer that meets no member fails with the addresses, even with aloneAfterMs", async () => {
  const options = { oneOff: true, aloneAfterMs: 0 };
  const sim = new Simulator({ seed: 1, peers: 3, start: "stopped", optionsOf: () => options });
  const seeds = [sim.peer(1).address, sim.peer(2).address];
  sim.restart(sim.peer(0), { seeds });
  const error = await settle(sim, meetCluster(sim.peer(0).peer.runtime)).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: "SEED_UNREACHABLE" });
  expect(error.message).toContain(seeds.join(", "));
  expect(sim.peer(0).peer.health().isJoined).toBe(false);
});

test("a command waits for registry entries that are in transfer, and warns of a member that does not answer", async () => {
  const warn = vi.spyOn(console, "error").mockImplementation(() => {});
  const { sim, start, replicas } = besideClusters([[], [0]]);
  const online = replicas[0].presence("online");
  for (let index = 0; index < 500; index += 1) online.set(`user-${index}`, new Uint8Array(1_000));
  await sim.runForAsync(1_000);
  for (const index of [0, 1]) sim.narrow(sim.peer(index), 100);
  const script = start(4, [0]);
  await settle(sim, meetCluster(script.runtime));
  await settle(sim, awaitRegistry(script));
  expect(script.presence("online").size).toBe(500);
  expect(warn).not.toHaveBeenCalled();
  for (const index of [0, 1]) sim.block(sim.peer(index));
  await settle(sim, awaitRegistry(script), 2_500);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining(replicas[1].address));
});

test("a command's write waits for a map that is in transfer, and takes that map's lifetime", async () => {
  const { sim, start, replicas } = besideClusters([[]]);
  const blocked = replicas[0].map("blocked", { expireAfterMs: 86_400_000 });
  for (let index = 0; index < 500; index += 1) blocked.set(`user-${index}`, new Uint8Array(1_000));
  sim.narrow(sim.peer(0), 100);
  const script = start(4, [0]);
  await settle(sim, meetCluster(script.runtime));
  const client = createClient(AdminService, inProcessTransport(script));
  const value = { kind: { case: "data" as const, value: Uint8Array.of(1) } };
  await settle(sim, client.setMapEntry({ map: "blocked", key: "mallory", value, seenByAll: true }));
  expect(blocked.has("mallory")).toBe(true);
});

test.each([
  ["older", ["flags", "products"]],
  ["newer", ["products", "flags"]],
])(
  "a command about a small map does not wait for a large one, if the small map is %s",
  async (_, names) => {
    const { sim, start, replicas } = besideClusters([[]]);
    const sizes = { flags: 1, products: 2_000 };
    for (const name of names) {
      const map = replicas[0].map(name);
      for (let key = 0; key < sizes[name]; key += 1) map.set(`key-${key}`, new Uint8Array(1_000));
    }
    sim.narrow(sim.peer(0), 100);
    const script = start(4, [0]);
    await settle(sim, meetCluster(script.runtime));
    const client = createClient(AdminService, inProcessTransport(script));
    await settle(sim, client.getMapEntry({ map: "flags", key: "key-0" }));
    const value = { kind: { case: "data" as const, value: Uint8Array.of(1) } };
    await settle(sim, client.setMapEntry({ map: "new", key: "key-0", value }));
    await settle(sim, client.watchMap({ map: "flags" })[Symbol.asyncIterator]().next());
    expect(script.map("products").size).toBe(0);
  },
);
