// Tests callers' reports of failed calls: which members they mark as degraded, for how long, and how much traffic they
// cause.

import type { CallOutcome } from "gossip";
import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const KEYS = Array.from({ length: 200 }, (_, index) => `key-${index}`);

function cluster() {
  const sim = new Simulator({ seed: 1, peers: 6, start: "converged" });
  sim.runFor(2_000);
  const { address } = sim.peer(5);
  const report = async (callers: readonly number[], outcome: CallOutcome): Promise<void> => {
    for (const index of [...callers, ...callers, ...callers])
      sim.peer(index).peer.report(address, outcome);
    await sim.runForAsync(500);
  };
  const health = () => [
    ...new Set(sim.running.map(({ peer }) => peer.members().get(address)?.health)),
  ];
  return { sim, address, report, health };
}

test("a member is marked as degraded only while a majority of its callers, and at least two, report failed calls", async () => {
  const { report, health } = cluster();
  await report([0], "failed");
  expect(health()).toEqual(["serving"]);
  await report([2, 3], "ok");
  await report([1], "failed");
  expect(health()).toEqual(["serving"]);
  await report([2], "failed");
  expect(health()).toEqual(["degraded"]);
  await report([0], "ok");
  expect(health()).toEqual(["serving"]);
});

test("a degraded member stays listed but owns no key, and its health is visible in events and to restarted members", async () => {
  const { sim, address, report, health } = cluster();
  const { peer } = sim.peer(3);
  const told: string[] = [];
  void (async () => {
    for await (const event of peer.events()) {
      if (event.member?.address === address)
        told.push(`${event.previous.health} to ${event.member.health}`);
    }
  })();
  const owned = () => KEYS.filter((key) => peer.owner(key)?.address === address).length;
  expect(owned()).toBeGreaterThan(0);
  await report([0, 1], "failed");
  sim.restart(sim.peer(4));
  await sim.runForAsync(3_000);
  expect([health(), told, owned()]).toEqual([["degraded"], ["serving to degraded"], 0]);
  expect(peer.detail(address)).toMatchObject({ status: "live", health: "degraded" });
  expect([...peer.members({ where: "degraded" }).keys()]).toEqual([address]);
  expect(new Set(sim.peers.map((each) => each.peer.epoch)).size).toBe(1);
  expect(peer.stats().epochChanges).toBe(1);
  sim.peer(5).peer.update({ name: "renamed" });
  await sim.runForAsync(500);
  await report([0, 1], "ok");
  expect(told.slice(1)).toEqual(["degraded to degraded", "degraded to serving"]);
});

test("a report that calls to a member have failed is dropped when the reporting peer crashes, and otherwise expires", async () => {
  const { sim, report, health } = cluster();
  await report([1, 2], "failed");
  sim.crash(sim.peer(1));
  sim.runFor(1_000);
  expect(health()).toEqual(["serving"]);
  await report([3], "failed");
  expect(health()).toEqual(["degraded"]);
  sim.runFor(10_500);
  expect(health()).toEqual(["serving"]);
  expect(
    sim
      .peer(0)
      .peer.details()
      .filter(({ reports }) => reports !== undefined),
  ).toEqual([]);
});

test("`peer.report` gossips nothing for successful calls, and at most five updates per second when successes and failures alternate", async () => {
  const { sim, address, report } = cluster();
  const { peer } = sim.peer(0);
  const updates = () => sim.peer(1).peer.stats().rumorsNew;
  const before = updates();
  await report([0], "ok");
  expect(updates()).toBe(before);
  for (let ms = 0; ms < 2_000; ms += 1) {
    peer.report(address, ms % 14 < 7 ? "failed" : "ok");
    sim.runFor(1);
  }
  expect(updates() - before).toBeGreaterThan(1);
  expect(updates() - before).toBeLessThanOrEqual(10);
});

test("`peer.report` ignores call outcomes for unknown addresses and for the peer's own address, and throws on an invalid outcome", () => {
  const { sim, address } = cluster();
  const { peer } = sim.peer(0);
  for (const each of ["__proto__", peer.address, address]) peer.report(each, "failed");
  expect(peer.stats().callsReported).toEqual({ ok: 0, failed: 1 });
  expect(() => peer.report(address, "bad" as never)).toThrow('"ok" or "failed"');
});
