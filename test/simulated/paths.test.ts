// Tests requests, unretained topic messages and shared state between two members whose link is dead, or that cannot
// reach each other.

import { describe, expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";
import { testEach } from "../support/test-sets.js";

const FLOWS_WITHIN_MS = 5_000;

/**
 * Starts a cluster, and picks two members that have no link to each other. In a cluster small enough for a full mesh,
 * it picks two neighbours.
 */
async function pair(seed: number, peers: number) {
  const sim = new Simulator({ seed, peers, start: "converged", seedsOf: () => [] });
  await sim.runForAsync(15_000);
  const one = sim.peer(0);
  const linked = new Set(one.peer.links().map(({ address }) => address));
  const other =
    sim.peers.findLast((each) => each !== one && !linked.has(each.address)) ?? sim.peer(1);
  return { sim, one, other };
}

const FAULTS = {
  "forgotten connections": ({ sim, other }) => sim.forgetConnections(other),
  "a cut pair": ({ sim, one, other }) => sim.partition([one], [other]),
};

/**
 * Sends a request and a topic message from `one` to `other` every 100 ms, and calls `atStep` before each send. Asserts
 * that all arrive exactly once and in order, and returns the longest delay.
 */
async function talk({ sim, one, other }, steps, atStep) {
  const [heard, ran, answers, delaysMs] = [[], [], [], []];
  const room = ({ peer }) => peer.topic("room", { retain: false });
  const sentAtMs = [];
  const note = (list, step) => {
    list.push(step);
    delaysMs.push(sim.nowMs - sentAtMs[step]);
    return step;
  };
  void (async () => {
    for await (const event of room(other).subscribe()) note(heard, event.value?.[0]);
  })();
  other.peer.handle("echo", {}, ([step]) => note(ran, step));
  await sim.runForAsync(1_000);
  for (let step = 0; step < steps; step += 1) {
    atStep(step);
    sentAtMs.push(sim.nowMs);
    room(one).publish(Uint8Array.of(step));
    one.peer.request(other.address, "echo", Uint8Array.of(step)).then(
      (answer) => note(answers, answer),
      (error) => answers.push(error.reason),
    );
    await sim.runForAsync(100);
  }
  await sim.runForAsync(FLOWS_WITHIN_MS);
  const all = sentAtMs.map((_, step) => step);
  expect({ heard, ran, answers }).toEqual({ heard: all, ran: all, answers: all });
  return Math.max(...delaysMs);
}

describe.each(Object.keys(FAULTS))("between two members, after %s", (fault) => {
  testEach({
    quick: [
      [1, 3],
      [2, 16],
    ],
    slow: [[3, 40]],
  })(
    "requests and topic messages between two members arrive within 5 s, exactly once and in order, after their direct connection breaks (seed %i, %i peers)",
    async (seed, peers) => {
      const scene = await pair(seed, peers);
      const longestMs = await talk(scene, 100, (step) => step === 20 && FAULTS[fault](scene));
      expect(longestMs).toBeLessThan(FLOWS_WITHIN_MS);
    },
  );

  test("an in-flight request is answered within 5 s after the direct connection between caller and target breaks", async () => {
    const scene = await pair(1, 16);
    const { sim, one, other } = scene;
    let runs = 0;
    other.peer.handle(
      "slow",
      {},
      () => new Promise((resolve) => sim.after(500, () => resolve(++runs))),
    );
    const answer = one.peer.request(other.address, "slow", "", {
      timeoutMs: 250 + FLOWS_WITHIN_MS,
    });
    await sim.runForAsync(250);
    FAULTS[fault](scene);
    await sim.runForAsync(FLOWS_WITHIN_MS);
    expect([await answer, runs]).toEqual([1, 1]);
  });

  test("a subscription's `ready` and a publisher's `flush` resolve within 5 s after the direct connection between the two members breaks", {
    tags: "slow",
  }, async () => {
    const scene = await pair(1, 16);
    const { sim, one, other } = scene;
    const room = ({ peer }) => peer.topic("room", { retain: false });
    room(other).subscribe();
    await sim.runForAsync(1_000);
    room(one).publish(Uint8Array.of(1));
    await sim.runForAsync(1_000);
    FAULTS[fault](scene);
    const wait = { timeoutMs: FLOWS_WITHIN_MS };
    room(one).publish(Uint8Array.of(2));
    const confirmed = Promise.all([
      one.peer.flush(wait),
      room(other).subscribe().ready(wait),
      room(one).subscribe().ready(wait),
    ]);
    await sim.runForAsync(FLOWS_WITHIN_MS);
    expect(await confirmed).toHaveLength(3);
  });

  test("shards still move with their state between two members whose direct connection has broken", {
    tags: "slow",
  }, async () => {
    const scene = await pair(1, 16);
    const { sim, one, other } = scene;
    const states = new Map();
    const open = ({ peer }) =>
      peer.shards("counts", {
        count: 8,
        open: (shard, handedOver) => states.set(shard, [peer.address, handedOver?.length]),
        close: () => new Uint8Array(200_000),
      });
    open(one);
    other.peer.handle("ping", {}, () => 1);
    await sim.runForAsync(3_000);
    void one.peer.request(other.address, "ping");
    await sim.runForAsync(100);
    FAULTS[fault](scene);
    open(other);
    await sim.runForAsync(10_000);
    const moved = [...states.values()].filter(([address]) => address === other.address);
    expect(new Set(moved.map(([, bytes]) => bytes))).toEqual(new Set([200_000]));
  });
});

test("relayed requests and topic messages are not lost when the relaying member crashes or the direct path recovers", async () => {
  const scene = await pair(1, 4);
  const { sim, one, other } = scene;
  const longestMs = await talk(scene, 250, (step) => {
    if (step === 0) sim.partition([one], [other]);
    if (step === 60) sim.crash(sim.peer(2));
    if (step === 100) sim.resetConnections(sim.peer(3));
    if (step === 160) sim.heal();
  });
  expect(longestMs).toBeLessThan(FLOWS_WITHIN_MS);
  expect(one.peer.links().map(({ address }) => address)).toContain(other.address);
});

test("a request whose handler takes 20 s does not make the caller open a new link or suspect the target", {
  tags: "slow",
}, async () => {
  const { sim, one, other } = await pair(1, 16);
  other.peer.handle(
    "slow",
    {},
    () => new Promise((resolve) => sim.after(20_000, () => resolve(1))),
  );
  const answer = one.peer.request(other.address, "slow", "", { timeoutMs: 30_000 });
  await sim.runForAsync(100);
  const counts = () => [one.peer.stats().linksOpened, one.peer.stats().suspicions];
  const before = counts();
  await sim.runForAsync(21_000);
  expect([await answer, counts()]).toEqual([1, before]);
  expect(before).toEqual([expect.any(Number), 0]);
});

test("a peer does not mistake a low-bandwidth link for a stuck link while messages keep getting through", async () => {
  const { sim, one, other } = await pair(1, 16);
  other.peer.handle("last", {}, () => 1);
  const heard = other.peer.topic("room", { retain: false }).subscribe();
  void one.peer.request(other.address, "last");
  await sim.runForAsync(1_000);
  const { linksOpened } = one.peer.stats();
  sim.narrow(one, 200);
  for (let count = 0; count < 20; count += 1)
    one.peer.topic("room", { retain: false }).publish(new Uint8Array(60_000));
  const flushed = one.peer.flush({ timeoutMs: 10_000 });
  await sim.runForAsync(10_000);
  await flushed;
  expect([(await heard.next()).value.type, one.peer.stats().linksOpened]).toEqual([
    "message",
    linksOpened,
  ]);
});

test("a relayed connection between two members sends no message frames once it is idle", async () => {
  const { sim, one, other } = await pair(1, 4);
  other.peer.handle("ping", {}, () => 1);
  sim.partition([one], [other]);
  const answer = one.peer.request(other.address, "ping");
  await sim.runForAsync(10_000);
  const sent = () => sim.peers.map(({ peer }) => peer.stats().framesOut.messages);
  const before = sent();
  await sim.runForAsync(60_000);
  expect([await answer, sent()]).toEqual([1, before]);
  expect(before[0]).toBeGreaterThan(0);
});
