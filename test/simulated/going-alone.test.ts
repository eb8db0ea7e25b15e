// Tests `aloneAfterMs`, which lets one of two hosts start while the other host is down.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { RecordingLogger } from "../support/recording-logger.js";
import { settle } from "./support/settle.js";

function twoHosts(more: { minMembers?: number; allow?: () => boolean; ready?: "auto" } = {}) {
  const logger = new RecordingLogger();
  const options = { dataDir: "data", aloneAfterMs: 5_000, logger, ...more };
  const sim = new Simulator({ seed: 1, peers: 2, start: "stopped", options });
  const seeds = sim.peers.map(({ address }) => address);
  const start = (index: number) => {
    sim.restart(sim.peer(index), { seeds });
    return sim.peer(index).peer;
  };
  return { sim, logger, start };
}

test("a peer starts alone after aloneAfterMs, warns of that, and joins the other host later", async () => {
  const { sim, logger, start } = twoHosts();
  const peer = start(0);
  await sim.runForAsync(4_900);
  expect(peer.health().stage).toBe("seeking");
  await settle(sim, peer.ready({ timeoutMs: 1_000 }));
  await settle(sim, peer.store("sessions").set("ada", 1));
  expect(logger.messages.filter((text) => text.includes("goes on alone"))).toHaveLength(1);
  expect(peer.health().warnings).toHaveLength(1);

  sim.restart(sim.peer(1), { seeds: [] });
  await sim.runForAsync(10_000);
  expect(peer.members().size).toBe(2);
  expect(peer.health().warnings).toBeUndefined();
});

test("without aloneAfterMs, a peer stops waiting for a silent seed once that is forgotten", async () => {
  const { sim, start } = twoHosts({ aloneAfterMs: undefined });
  sim.killHost(sim.peer(1));
  const peer = start(0);
  const store = peer.store("sessions");
  await sim.runForAsync(30_000);
  peer.forget(sim.peer(1).address);
  await sim.runForAsync(1_000);
  await settle(sim, store.set("ada", 1));
});

test("a peer that has gone alone opens only caches while its seed is silent, until that seed is forgotten", async () => {
  const { sim, start } = twoHosts();
  const { address } = sim.peer(1);
  sim.killHost(sim.peer(1));
  const peer = start(0);
  await sim.runForAsync(30_000);
  await settle(sim, peer.store("cache", { whenFull: "evict" }).set("ada", 1));
  const store = peer.store("sessions");
  await expect(settle(sim, store.set("ada", 1))).rejects.toThrow(`gossip forget ${address} --join`);
  peer.forget(address);
  await sim.runForAsync(1_000);
  await settle(sim, store.set("ada", 1));
});

test.each([
  ["met", undefined],
  ["met", "auto"],
  ["agreed", "auto"],
] as const)(
  "a peer goes on alone after aloneAfterMs if the only other member crashes in the stage %s (ready: %s)",
  async (stage, ready) => {
    const { sim, logger, start } = twoHosts({ ready });
    start(0);
    const peer = start(1);
    sim.runUntil(() => peer.health().stage === stage, { withinMs: 5_000 });
    expect(peer.health().stage).toBe(stage);
    sim.crash(sim.peer(0));
    await sim.runForAsync(4_900);
    expect(peer.health().isJoined).toBe(false);
    await settle(sim, peer.ready({ timeoutMs: 3_000 }));
    expect(logger.messages.join()).toContain("the members that it met earlier have failed");
    await settle(sim, peer.store("sessions").set("ada", 1));
  },
);

test.each([
  ["has left", "leave", true],
  ["has crashed", "stop", false],
])(
  "without aloneAfterMs, if the other member %s (%s), the last holder is ready after its restart: %s",
  async (_, end, isReady) => {
    const { sim, logger, start } = twoHosts({ aloneAfterMs: undefined });
    const [first, second] = [start(0), start(1)];
    await settle(sim, Promise.all([first, second].map((peer) => peer.store("sessions").ready())));
    await settle(sim, first.store("sessions").set("ada", 1));
    await settle(sim, second[end]());
    await sim.runForAsync(10_000);
    sim.crash(sim.peer(0));
    const peer = start(0);
    const sessions = peer.store("sessions");
    await sim.runForAsync(isReady ? 2_500 : 15_000);
    expect(peer.health().isJoined).toBe(isReady);
    if (!isReady) return;
    expect(await settle(sim, sessions.get("ada"), 500)).toBe(1);
    expect(logger.messages.join()).not.toContain("opens alone");
  },
);

test("a peer with minMembers: 2 keeps looking for other members after aloneAfterMs, instead of starting alone", async () => {
  const { sim, start } = twoHosts({ minMembers: 2 });
  const peer = start(0);
  await sim.runForAsync(30_000);
  expect(peer.health().stage).toBe("seeking");
  expect(peer.health().reason).toContain("because minMembers is 2");
});

test("time during which a running member refuses a peer's connections does not count towards that peer's aloneAfterMs timeout", async () => {
  const { sim, start } = twoHosts({ allow: () => false });
  start(1);
  const peer = start(0);
  await sim.runForAsync(30_000);
  sim.crash(sim.peer(1));
  await sim.runForAsync(4_500);
  expect(peer.health().stage).toBe("seeking");
  await settle(sim, peer.ready());
});

/** Lets both store holders leave in this order, and restarts the first host alone. Returns 22 s after the restart. */
async function restartAlone(order: number[]) {
  const { sim, start } = twoHosts();
  const open = (index: number) =>
    start(index).store("sessions", { recoveryMs: 30_000, timeoutMs: 5_000, onError() {} });
  open(1);
  await settle(sim, open(0).set("ada", 1));
  for (const index of order) {
    await sim.runForAsync(20_000);
    await settle(sim, sim.peer(index).peer.leave());
  }
  const store = open(0);
  await sim.runForAsync(22_000);
  expect(sim.peer(0).peer.health().stage).toBe("alone");
  return { sim, store };
}

test("a restarted store holder that was the last to leave serves no reads until recoveryMs has passed, even if aloneAfterMs is shorter", async () => {
  const { sim, store } = await restartAlone([1, 0]);
  await expect(settle(sim, store.get("ada"))).rejects.toThrow();
  await sim.runForAsync(5_000);
  expect(await settle(sim, store.get("ada"))).toBe(1);
});

test("a restarted store holder that was the first to leave serves its old copy only once it is accepted, even after aloneAfterMs and recoveryMs", {
  tags: "slow",
}, async () => {
  const { sim, store } = await restartAlone([0, 1]);
  await sim.runForAsync(10_000);
  await expect(settle(sim, store.get("ada"))).rejects.toThrow("gossip store accept-old sessions");
  await settle(sim, store.acceptOldCopies());
  expect(await settle(sim, store.get("ada"))).toBe(1);
});
