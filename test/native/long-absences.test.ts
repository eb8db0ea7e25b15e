// A peer that was away for longer than the tombstone retention revives no member that the others have forgotten,
// whether it slept, alone or with others, or was stopped with its list on disk.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator, type SimulatorOptions } from "../../src/simulator/index.js";
import { ListWatch } from "../support/removals.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const PING_PERIOD_MS = 20_000;
const AWAY_MS = 60 * MINUTE_MS;
const OPTIONS = { pingPeriodMs: PING_PERIOD_MS, deadRetentionMs: 10 * MINUTE_MS };

function clusterOf(peers: number, more: Partial<SimulatorOptions> = {}): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged", options: OPTIONS, ...more });
  sim.runFor(5 * PING_PERIOD_MS);
  return sim;
}

/** Runs until the others have forgotten the dead, and watches the lists from then on. */
function forgottenBy(sim: Simulator, others: readonly SimPeer[], dead: SimPeer): ListWatch {
  sim.runFor(AWAY_MS);
  expect(others.filter((peer) => peer.remembers(dead.address))).toEqual([]);
  return new ListWatch(sim);
}

describe("a dead member that the others have forgotten", () => {
  test.each([
    { sleepers: 1, countsSleep: false },
    { sleepers: 1, countsSleep: true },
    { sleepers: 2, countsSleep: false },
  ])("stays forgotten when $sleepers wake (their clocks count sleep: $countsSleep)", (how) => {
    const sim = clusterOf(6);
    const sleepers = sim.peers.slice(0, how.sleepers);
    const dead = sim.peer(2);
    for (const sleeper of sleepers) sim.sleep(sleeper);
    sim.killHost(dead);
    const lists = forgottenBy(sim, sim.peers.slice(3), dead);
    for (const sleeper of sleepers) sim.wake(sleeper, how);
    sim.expectAgreement({ withinMs: 3 * PING_PERIOD_MS });
    sim.runFor(10 * PING_PERIOD_MS);
    expect(lists.relistedBy(dead)).toEqual([]);
    expect(sim.running.filter((peer) => peer.remembers(dead.address))).toEqual([]);
  });

  test.each(["its own", "old"] as const)(
    "stays forgotten when a peer starts with %s disk",
    (disk) => {
      const sim = clusterOf(6, { options: { ...OPTIONS, dataDir: "disk" } });
      const [back, dead] = [sim.peer(0), sim.peer(2)];
      sim.crash(back);
      if (disk === "old") {
        sim.restart(back);
        sim.runFor(PING_PERIOD_MS);
        sim.crash(back);
      }
      sim.killHost(dead);
      const lists = forgottenBy(sim, sim.peers.slice(3), dead);
      sim.restart(back, disk === "old" ? { disk } : {});
      sim.expectAgreement({ withinMs: 3 * PING_PERIOD_MS });
      sim.runFor(10 * PING_PERIOD_MS);
      expect(lists.relistedBy(dead)).toEqual([]);
    },
  );
});

test.each([1, 3, 4])(
  "a peer that slept sends no dead member to a legacy peer (seed %i)",
  (seed) => {
    const sim = new Simulator({
      seed,
      peers: 4,
      originals: 1,
      options: { ...OPTIONS, pingPeriodMs: 5_000 },
    });
    sim.runFor(100_000);
    const [sleeper, dead] = [sim.peer(0), sim.peer(2)];
    const original = sim.originals[0] ?? expect.fail("there is no original");
    sim.sleep(sleeper);
    sim.killHost(dead);
    sim.runFor(25 * MINUTE_MS);
    // The restart clears what the legacy peer had been told.
    sim.crash(original);
    sim.runFor(30_000);
    sim.restart(original);
    sim.runFor(MINUTE_MS);
    sim.wake(sleeper);
    const isTold = () => original.members.has(dead.address);
    expect(sim.runUntil(isTold, { withinMs: 30_000 })).toBeUndefined();
    expect(original.members.has(sleeper.address)).toBe(true);
  },
);

test.each(["asleep", "paused"])(
  "a peer that was %s does not pass on a legacy peer that died meanwhile",
  (how) => {
    const options = { ...OPTIONS, pingPeriodMs: 5_000 };
    const sim = new Simulator({ seed: 1, peers: 4, originals: 2, options });
    sim.runFor(100_000);
    const away = sim.peer(0);
    const [dead, other] = sim.originals;
    if (dead === undefined || other === undefined) return expect.fail("there are no originals");
    if (how === "asleep") sim.sleep(away);
    else sim.pause(away);
    sim.killHost(dead);
    sim.runFor(25 * MINUTE_MS);
    // The restart clears what the legacy peer had been told.
    sim.crash(other);
    sim.runFor(MINUTE_MS);
    sim.restart(other);
    sim.runFor(MINUTE_MS);
    if (how === "asleep") sim.wake(away);
    else sim.resume(away);
    const isTold = () => other.members.has(dead.address);
    expect(sim.runUntil(isTold, { withinMs: MINUTE_MS })).toBeUndefined();
    expect(other.members.has(away.address)).toBe(true);
  },
);

test("a clock that is set ahead changes no list, because the surviving links show that no peer slept", () => {
  const sim = clusterOf(6);
  const lists = new ListWatch(sim);
  sim.jumpClock(sim.peer(0), AWAY_MS);
  sim.runFor(10 * PING_PERIOD_MS);
  expect([lists.additions, lists.removals]).toEqual([[], []]);
  expect(sim.agrees).toBe(true);
});

test("a clock that is set ahead changes no list, even with stale links to a vanished majority", () => {
  const sim = clusterOf(8);
  const rest = sim.peers.slice(0, 3);
  for (const peer of sim.peers.slice(3)) sim.killHost(peer);
  const isSeen = () => rest.every((peer) => peer.peer.members().size === rest.length);
  expect(sim.runUntil(isSeen, { withinMs: 60 * PING_PERIOD_MS })).toBeDefined();
  const lists = new ListWatch(sim);
  sim.jumpClock(sim.peer(0), AWAY_MS);
  sim.runFor(10 * PING_PERIOD_MS);
  expect([lists.additions, lists.removals]).toEqual([[], []]);
});

test("requests and retained messages expire during a long sleep", async () => {
  const options = { pingPeriodMs: PING_PERIOD_MS };
  const sim = new Simulator({ seed: 1, peers: 3, start: "converged", options });
  const [sleeper, asker] = [sim.peer(0), sim.peer(1)];
  const ran: number[] = [];
  let free = (): void => {};
  sleeper.peer.handle("task", { concurrency: 1 }, async ([task = 0]) => {
    ran.push(task);
    await new Promise<void>((resolve) => {
      free = resolve;
    });
  });
  sleeper.peer.topic("news").publish(Uint8Array.of(1));
  for (const task of [1, 2]) {
    void asker.peer.request(sleeper.address, "task", Uint8Array.of(task)).catch(() => {});
  }
  await sim.runForAsync(1_000);
  sim.sleep(sleeper);
  await sim.runForAsync(25 * HOUR_MS);
  sim.wake(sleeper);
  free();
  const told: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const each of sleeper.peer.topic("news").subscribe({ from: "retained" })) {
      told.push(each.type);
    }
  };
  void read();
  await sim.runForAsync(10_000);
  expect(ran).toEqual([1]);
  expect(told).not.toContain("message");
});
