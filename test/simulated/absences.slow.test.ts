// Tests that a peer that was away for longer than the tombstone retention does not resurrect forgotten members.

import { describe, expect, test } from "vitest";
import { type SimPeer, Simulator, type SimulatorOptions } from "../../src/simulator/index.js";
import { DELIVERY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "./support/durations.js";
import { forged, unusedAddressOf } from "./support/forger.js";
import { ListWatch } from "./support/removals.js";
import { alone, lists, nth } from "./support/scene.js";
import { scenario } from "./support/stage.js";

const PING_PERIOD_MS = 20_000;
const AWAY_MS = 60 * MINUTE_MS;
const OPTIONS = { pingPeriodMs: PING_PERIOD_MS, deadRetentionMs: 10 * MINUTE_MS };
const SLOW = { pingPeriodMs: 100_000, deadRetentionMs: HOUR_MS };

function clusterOf(peers: number, more: Partial<SimulatorOptions> = {}): Simulator {
  const sim = new Simulator({ seed: 1, peers, start: "converged", options: OPTIONS, ...more });
  sim.runFor(5 * PING_PERIOD_MS);
  return sim;
}

/**
 * Runs the simulation until the peers in `others` have dropped their tombstones of `dead`. Returns a recorder of all
 * later changes to the member lists.
 */
function forgottenBy(sim: Simulator, others: readonly SimPeer[], dead: SimPeer): ListWatch {
  sim.runFor(AWAY_MS);
  expect(others.filter((peer) => peer.remembers(dead.address))).toEqual([]);
  return new ListWatch(sim);
}

describe("a dead member whose tombstone has expired at the other members", () => {
  test.each([
    { sleepers: 1, countsSleep: false },
    { sleepers: 1, countsSleep: true },
    { sleepers: 2, countsSleep: false },
  ])(
    "a long-dead member is not listed again when $sleepers sleeping peers wake up after its tombstone has expired (clocks count the sleep: $countsSleep)",
    (how) => {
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
    },
  );

  test.each(["its own", "old"] as const)(
    "a long-dead member is not listed again when a peer restarts after that member's tombstone has expired (the peer's data directory has %s contents)",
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
  "a peer that wakes from a long machine sleep does not report a long-dead member to a legacy peer (random seed %i)",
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
    // Restart the legacy peer, so that it has no record of the dead member.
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
  "a peer that was %s for 25 minutes does not spread its stale record of a dead legacy member to another legacy peer",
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
    // Restart the other legacy peer, so that it has no record of the dead member.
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

test("a peer with working links does not mistake a forward clock jump for a long sleep, so no member list changes", () => {
  const sim = clusterOf(6);
  const lists = new ListWatch(sim);
  sim.jumpClock(sim.peer(0), AWAY_MS);
  sim.runFor(10 * PING_PERIOD_MS);
  expect([lists.additions, lists.removals]).toEqual([[], []]);
  expect(sim.agrees).toBe(true);
});

test("a forward jump of a peer's clock changes no member list, even after most hosts of the cluster have vanished", () => {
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

test("a queued request and a retained message expire while their peer sleeps for 25 hours", async () => {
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

/** Returns the number of links that a peer has opened, including attempts at addresses where no peer runs. */
function linksOpened({ native }: SimPeer): number {
  return native?.counters.linksOpened ?? 0;
}

/**
 * Returns the number of member addresses that the peer would save in its data directory, in order to dial them after a
 * restart.
 */
function kept({ native, host }: SimPeer): number {
  return [...(native?.keptMembers(host.monotonicMs()) ?? [])].length;
}

alone(
  "a peer answers anti-entropy probes with `busy` for a few seconds after a 30-hour clock jump, because its member list may be stale",
  (scene) => {
    const { stage, subject, forger } = scene;
    const asker = nth(forger.members(subject, 3), 0);
    stage.pass(3 * SECOND_MS);
    const answer = (seq: number) => {
      asker.sends({ type: "probe", seq, fingerprint: { count: 3, lanes: [1, 2, 3, 4] } });
      stage.pass(DELIVERY_MS);
      return asker.got("probe-answer").find((each) => each.seq === seq)?.comparison.type;
    };
    stage.check("the peer compares its list", answer(1) === "different");
    stage.sim.jumpClock(subject, 30 * HOUR_MS);
    stage.check("the peer withholds its list while it may have slept", answer(2) === "busy");
    stage.pass(5 * SECOND_MS);
    stage.check("the peer compares its list again", answer(3) === "different");
  },
);

alone(
  "a peer discards its member list after being isolated for longer than deadRetentionMs, and redials at most maxFormerMembers of the discarded members",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 20);
    stage.pass(SECOND_MS);
    for (const link of links) link.sends({ type: "goodbye", reason: "no longer needed" });
    stage.pass(200 * SECOND_MS);
    const reporter = nth(forger.members(subject, 1, 100), 0);
    stage.pass(DELIVERY_MS);
    stage.check(
      "the peer has dropped its list",
      !lists(subject, unusedAddressOf(3)) && subject.listSize === 2,
    );
    stage.atMost("former members kept", kept(subject) - 1, 5);
    stage.check("the peer keeps some former members", kept(subject) === 6);
    const before = linksOpened(subject);
    stage.pass(4 * SECOND_MS);
    stage.atMost("dials of former members in 4 s", linksOpened(subject) - before, 3);
    const former = links.map(({ address }) => forged(address, { status: "left" }));
    reporter.tells(former);
    stage.pass(DELIVERY_MS);
    stage.atMost("former members once all are known again", kept(subject) - 1, 0);
  },
  { maxFormerMembers: 5 },
  { deadRetentionMs: 180_000 },
);

alone(
  "a peer that has discarded its member list after a long isolation stops redialling the former members once their retention time expires",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 5);
    stage.pass(SECOND_MS);
    for (const link of links) link.sends({ type: "goodbye", reason: "no longer needed" });
    stage.pass(200 * SECOND_MS);
    forger.members(subject, 1, 100);
    stage.pass(60 * SECOND_MS);
    const before = linksOpened(subject);
    stage.pass(30 * SECOND_MS);
    stage.check("the former members are dialled", linksOpened(subject) > before);
    stage.pass(100 * SECOND_MS);
    const after = linksOpened(subject);
    stage.pass(60 * SECOND_MS);
    stage.atMost("dials once their time is over", linksOpened(subject) - after, 0);
  },
  {},
  { deadRetentionMs: 180_000 },
);

scenario(
  "three peers reunite after a network split that outlasted the tombstone retention",
  { peers: 3, options: SLOW, isChecked: false },
  (stage) => {
    const { sim } = stage;
    stage.pass(5 * MINUTE_MS);
    const [one, other, third] = sim.peers;
    if (one === undefined || other === undefined || third === undefined) return;
    sim.partition([one], [other, third]);
    sim.partition([other], [third]);
    stage.pass(4 * HOUR_MS);
    sim.heal();
    stage.until("the three peers reunite", () => sim.agrees && one.listSize === 3, HOUR_MS);
  },
);
