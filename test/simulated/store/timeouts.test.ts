// Checks that the error of a failed call states what the call waited for, and that the failure is counted under that
// reason.

import { expect, test } from "vitest";
import { hashOf, shardOf } from "../../../src/store/core/model/store-frames.js";
import { cluster, range, SHARDS } from "./cluster.js";

const memberOf = ({ peer }) => peer.runtime.features.stores.members.get("s");
const callsAt = ({ peer }) => peer.storeStats()[0].calls;
const failuresAt = (peer) =>
  Object.fromEntries(Object.entries(callsAt(peer).failures).filter(([, count]) => count > 0));

/**
 * Returns two holders, `own` and `other`, and a key held by each. Calls at `own` time out before `own` can declare
 * `other` failed.
 */
async function pair(options = {}) {
  const world = await cluster(2, { timeoutMs: 300, ...options });
  const [own, other] = world.sim.peers;
  const holderOf = (key) => memberOf(own).directory.holderOf(shardOf(hashOf(key), SHARDS));
  const keyAt = ({ address }) =>
    range(100)
      .map(String)
      .find((key) => holderOf(key) === address);
  return { ...world, own, other, ownKey: keyAt(own), otherKey: keyAt(other) };
}

test("a store call's timeout error names the holder that did not answer", async () => {
  const { sim, run, store, own, other, otherKey } = await pair();
  sim.pause(other);
  await expect(run(store.get(otherKey))).rejects.toThrow(`waited for its holder ${other.address}`);
  expect(failuresAt(own)).toEqual({ "timeout-answer": 1 });
  expect(callsAt(own).durations.sumMs).toBeCloseTo(300, -1);
});

test("a store write's timeout error names the backup that did not acknowledge the write", async () => {
  const { sim, run, store, own, other, ownKey } = await pair();
  sim.pause(other);
  await expect(run(store.set(ownKey, 1))).rejects.toThrow(`the backup at ${other.address}`);
  expect(failuresAt(own)).toEqual({ "timeout-backup": 1 });
});

test("a store call's timeout error names minMembers when too few members remain, whether or not the key's shard has a holder", async () => {
  const { sim, run, store, own, other, ownKey, otherKey } = await pair({
    peerOptions: { minMembers: 2 },
  });
  sim.killHost(other);
  await sim.runForAsync(30_000);
  for (const key of [ownKey, otherKey])
    await expect(run(store.set(key, 1))).rejects.toThrow("fewer than minMembers");
  expect(failuresAt(own)).toEqual({ "timeout-members": 1, "timeout-holder": 1 });
});

test("a store call that times out while its shard is being transferred names the sending member in its error", async () => {
  const { sim, run, store, own, other } = await pair();
  memberOf(other).core.copies.onAdopt = () => {};
  sim.leave(other);
  const { arriving } = memberOf(own).core.holder.targets;
  while (arriving.size === 0) await sim.runForAsync(10);
  const key = range(100)
    .map(String)
    .find((each) => arriving.has(shardOf(hashOf(each), SHARDS)));
  await expect(run(store.get(key))).rejects.toThrow(`the shard's copy from ${other.address}`);
  expect(failuresAt(own)).toEqual({ "timeout-transfer": 1 });
});

test("a single-member store counts all timeouts during a burst of writes under the failure reason timeout-queue", async () => {
  const { sim, run, store } = await cluster(1, { timeoutMs: 5 });
  await run(Promise.allSettled(range(100).map((key) => store.set(`${key}`, "x".repeat(100_000)))));
  expect(Object.keys(failuresAt(sim.peer(0)))).toEqual(["timeout-queue"]);
});

test("a store counts a STORE_FULL error and a getOrSet loader's timeout as failed calls, but does not count invalid input", async () => {
  const { sim, run, store } = await cluster(1, { maxBytes: 1_000 });
  const calls = [
    store.set("large", "x".repeat(2_000)),
    store.getOrSet("slow", () => new Promise(() => {}), { loadTimeoutMs: 50 }),
    store.set("", 1),
  ];
  await run(Promise.allSettled(calls));
  expect(failuresAt(sim.peer(0))).toEqual({ full: 1, "timeout-load": 1 });
});
