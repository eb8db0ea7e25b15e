// Tests `gossip/cron` with the real node-cron: when several processes share a schedule, each job runs in only one of
// them.

import type { Peer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { schedule } from "node-cron";
import { expect, onTestFinished, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";

const EACH_SECOND = "* * * * * *";

test("node-cron runs a job only at the member to which the job's name hashes, and at another member after the first is cordoned", async () => {
  const peers = await startCluster(3);
  await Promise.all(peers.map((peer) => peer.ready()));
  await eventually(() => expect(peers.filter((peer) => peer.isOwner("report"))).toHaveLength(1));
  const owner = peers.find((peer) => peer.isOwner("report"));
  const ran: Peer[] = [];
  // Until the owner has run the job once, a stand-in may take a run that the owner has missed.
  let ownedSince = Infinity;
  for (const peer of peers) {
    const options = { name: "report", distributed: true, runCoordinator: runCoordinator(peer) };
    const run = ({ date }) => {
      if (peer === owner) ownedSince = Math.min(ownedSince, date.getTime());
      if (date.getTime() >= ownedSince) ran.push(peer);
    };
    const task = schedule(EACH_SECOND, run, options);
    onTestFinished(() => void task.destroy());
  }
  await eventually(() => expect(ran.length).toBeGreaterThan(1));
  expect(new Set(ran)).toEqual(new Set([owner]));
  void owner?.cordon();
  await eventually(() => {
    expect(ran.at(-1)).not.toBe(owner);
    expect(ran.at(-1)?.isOwner("report")).toBe(true);
  });
});

test("runCoordinator with the where option assigns all cron jobs to the one member that matches the filter", async () => {
  const [peer] = await startCluster(3);
  const { shouldRun } = runCoordinator(peer, { where: "name=peer0" });
  for (const job of "abcdefghij")
    expect(await shouldRun(`${job}:${new Date(0).toISOString()}`)).toBe(true);
});
