// This library's peers remember a dead legacy peer only by its address. If a peer of another cluster takes over that
// address, the two clusters must not merge.

import { setTimeout as sleep } from "node:timers/promises";
import type { Peer } from "gossip";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { restartPeer, startCluster, startPeer } from "../support/peers.js";
import { MixedCluster } from "./mixed-cluster.js";

/**
 * How long the test watches for an unwanted merge of the clusters. Long enough for the addresses of dead members to be
 * dialled several times.
 */
const WATCHED_MS = 5_000;

function namesListedBy(peer: Peer): string[] {
  return Array.from(peer.members().values(), ({ info }) => info.name).sort();
}

test.each(["after its removal", "at once"])(
  "two clusters do not merge when a peer of one cluster starts at the address of a dead legacy member of the other (%s)",
  async (when) => {
    const ours = await startCluster(2);
    const cluster = new MixedCluster();
    const original = await cluster.startOriginal({ name: "original", seeds: [ours[0].address] });
    await eventually(() => expect(ours.map((peer) => peer.members().size)).toEqual([3, 3]));
    await cluster.kill(original);
    const areTwo = () => expect(ours.map((peer) => peer.members().size)).toEqual([2, 2]);
    if (when !== "at once") await eventually(areTwo);

    const other = await startPeer({ name: "other" });
    const taker = await restartPeer(original.addr, { name: "taker", seeds: [other.address] });
    await eventually(() => expect(other.members().size).toBe(2));
    await sleep(WATCHED_MS);
    expect(namesListedBy(ours[0])).toEqual(["peer0", "peer1"]);
    expect(namesListedBy(taker)).toEqual(["other", "taker"]);
  },
);

test("a restarted peer does not join a foreign cluster that it finds at the saved address of a former legacy member", async () => {
  const cluster = new MixedCluster();
  const original = await cluster.startOriginal({ name: "original" });
  const kept = { name: "ours", dataDir: testFolder() };
  const before = await startPeer({ ...kept, seeds: [original.addr] });
  await eventually(() => expect(before.members().size).toBe(2));
  await before.stop();
  await cluster.kill(original);

  const other = await startPeer({ name: "other" });
  await restartPeer(original.addr, { name: "taker", seeds: [other.address] });
  await eventually(() => expect(other.members().size).toBe(2));
  const after = await restartPeer(before.address, kept);
  await sleep(WATCHED_MS);
  expect(namesListedBy(after)).toEqual(["ours"]);
  expect(namesListedBy(other)).toEqual(["other", "taker"]);
});
