// Tests what a holder reports if it stalls during a take-over, before it has received a copy of its shards.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";
import { range, SHARDS } from "./cluster.js";

const KEYS = range(64).map(String);

/**
 * Pauses `first` while it has the only copies, and then pauses `taker` as soon as it has taken over some shards. Only
 * `whenSplit: "continue"` lets newcomers take over from the only voter.
 */
async function stalledTakeOver() {
  const sim = new Simulator({ seed: 1, peers: 4, options: { whenSplit: "continue" } });
  const [first, taker, ...others] = sim.peers;
  const errors = [];
  const open = ({ peer }) =>
    peer.runtime.features.stores.open("s", { onError: (error) => errors.push(error) }, SHARDS);
  const firstStore = open(first);
  await sim.runForAsync(3_000);
  await settle(sim, Promise.all(KEYS.map((key) => firstStore.set(key, key))));
  await sim.runForAsync(100);
  sim.pause(first);
  const [, store] = [taker, ...others].map(open);
  const readAll = () => Promise.all(KEYS.map((key) => store.get(key)));
  // A paused holder is replaced only if calls wait for it.
  void readAll();
  while (taker.peer.storeStats()[0].own.heldShards === 0) await sim.runForAsync(0.5);
  sim.pause(taker);
  return { sim, first, taker, others, errors, readAll };
}

test("a stalled store holder reports no loss if it sees the old copies go before it sees the new copies", async () => {
  const { sim, first, taker, others, errors, readAll } = await stalledTakeOver();
  sim.cut(others, [taker]);
  sim.resume(first);
  void first.peer.cordon("it shuts down");
  await sim.runForAsync(1_900);
  sim.resume(taker);
  await sim.runForAsync(300);
  sim.heal();
  await sim.runForAsync(3_000);
  expect([await settle(sim, readAll()), errors]).toEqual([KEYS, []]);
});

test("a stalled store holder reports a real loss once it has confirmed its claims", async () => {
  const { sim, first, taker, others, errors } = await stalledTakeOver();
  for (const member of others) sim.pause(member);
  sim.crash(first);
  await sim.runForAsync(1_000);
  sim.resume(taker);
  await sim.runForAsync(1_000);
  for (const member of others) sim.resume(member);
  await sim.runForAsync(5_000);
  const counts = errors.map(({ message }) =>
    Number(/(\d+) of its .* opened empty/.exec(message)[1]),
  );
  expect(counts.reduce((sum, count) => sum + count, 0)).toBe(SHARDS);
});
