// Tests that no split makes a shard serve from a copy that lacks acknowledged writes.

import { expect, test } from "vitest";
import { Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

const FAILED = "failed";
const DAY_MS = 86_400_000;

/** Starts the holders of a store with one shard, whose key has the value 1. */
async function world(peers = 5) {
  const sim = new Simulator({ seed: 1, peers });
  const stores = new Map(
    sim.peers.map((member) => {
      const options = { timeoutMs: 3_000, onError() {} };
      return [member, member.peer.runtime.features.stores.open("s", options, 1)];
    }),
  );
  const call = (member, method, value?) => {
    const result = stores.get(member)[method]("key", value);
    return settle(
      sim,
      result.catch(() => FAILED),
    );
  };
  const listingAt = ({ peer }) =>
    peer.runtime.features.stores.members.get("s").core.copies.all.get(0)?.listed;
  /** Returns the holder, then its backups, and then the other members. */
  const byRole = (members = sim.peers) => {
    const rank = (member) => (listingAt(member) ? Number(Boolean(listingAt(member).round)) : 2);
    return members.toSorted((a, b) => rank(a) - rank(b));
  };
  const splitOff = (side) => {
    const others = sim.peers.filter((member) => !side.includes(member));
    sim.heal();
    sim.partition(side, others);
    return others;
  };
  await call(sim.peer(0), "set", 1);
  await sim.runForAsync(15_000);
  return { sim, stores, call, listingAt, byRole, splitOff };
}

/** The holder is cut off and replaced. It then joins a new larger side, which lacks both of the latest copies. */
async function changeSides() {
  const started = await world();
  const { sim, call, byRole, splitOff } = started;
  const [former, , bystander] = byRole();
  const larger = splitOff([former, bystander]);
  await sim.runForAsync(10_000);
  await call(larger[0], "set", 2);
  splitOff(byRole(larger).slice(0, 2));
  await sim.runForAsync(20_000);
  return { ...started, former };
}

test("a replaced holder that changes sides does not serve its copy, and waits for the latest copies", async () => {
  const { sim, call, former } = await changeSides();
  expect(await call(former, "get")).toBe(FAILED);
  sim.heal();
  await sim.runForAsync(10_000);
  expect(await call(former, "get")).toBe(2);
});

test("if the latest copies never return, the earlier copy serves only once an operator accepts it", async () => {
  const { sim, stores, call, former } = await changeSides();
  await sim.runForAsync(130_000);
  await expect(settle(sim, stores.get(former).get("key"))).rejects.toThrow("gossip forget");
  for (const { address } of sim.peers)
    if (!former.peer.members().has(address)) former.peer.forget(address);
  await expect(settle(sim, stores.get(former).get("key"))).rejects.toThrow("accept-old");
  await settle(sim, stores.get(former).acceptOldCopies());
  expect(await call(former, "get")).toBe(1);
});

test("a backup that has taken over for a moment merges the writes that its holder has acknowledged since", async () => {
  const { sim, call, listingAt, byRole, splitOff } = await world(3);
  const [holder, backup, third] = byRole();
  splitOff([holder]);
  const isServing = () => listingAt(backup).state === "current" && !listingAt(backup).round;
  sim.runUntil(isServing, { withinMs: 20_000 });
  splitOff([backup]);
  await sim.runForAsync(20_000);
  expect(await call(third, "set", 2)).not.toBe(FAILED);
  splitOff([holder]);
  await sim.runForAsync(20_000);
  expect(await call(third, "get")).toBe(2);
});

test("a backup that a split cuts off at the end of a move lacks no acknowledged write", async () => {
  const { sim, call, listingAt, byRole, splitOff } = await world();
  const [holder, backup, ...others] = byRole();
  const hasCopy = (member) => listingAt(member)?.state === "current";
  backup.peer.cordon().catch(() => {});
  while (!others.some(hasCopy)) await sim.runForAsync(0.1);
  splitOff([holder, others.find(hasCopy)]);
  await sim.runForAsync(50);
  const written = await call(holder, "set", 2);
  await sim.runForAsync(10_000);
  expect([written, await call(backup, "get")]).toEqual([FAILED, 1]);
});

test("when a long split heals in steps, a shard waits for the members with its copies, and does not open empty", async () => {
  const { sim, call, byRole, splitOff } = await world();
  const members = byRole();
  splitOff(members.slice(0, 3));
  await sim.runForAsync(130_000);
  splitOff(members.slice(0, 2));
  await sim.runForAsync(15_000);
  expect(await call(members[4], "get")).toBe(FAILED);
});

test("a holder that has been cut off for over a day does not go on alone", async () => {
  const { sim, call, byRole, splitOff } = await world();
  const [holder, other] = byRole();
  splitOff([holder]);
  await sim.runForAsync(10_000);
  await call(other, "set", 2);
  for (const member of sim.peers) sim.pause(member);
  await sim.runForAsync(2 * DAY_MS);
  for (const member of sim.peers) sim.resume(member);
  await sim.runForAsync(10_000);
  sim.heal();
  const results = [];
  while (results.at(-1) !== 2) {
    results.push(await call(holder, "get"));
    await sim.runForAsync(5);
  }
  expect(results).not.toContain(1);
});
