// Tests crashes of this library's peers at addresses that legacy peers have previously marked as deleted. A legacy peer
// does not redial a deleted address by itself, so it can learn of such a crash only from other peers.

import type { Peer } from "gossip";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { forEachFailureDetection, restartPeer } from "../support/peers.js";
import { MixedCluster, namesListedBy } from "./mixed-cluster.js";

/**
 * A ping period that is longer than it takes to detect a crashed peer, so that the tests can measure delays in ping
 * periods.
 */
const pingPeriodMs = 500;

/** Makes a non-legacy peer leave, and starts a new peer at its address. */
async function restart(cluster: MixedCluster, peer: Peer, name: string): Promise<Peer> {
  const seeds = cluster.ours.filter((other) => other !== peer).map(({ address }) => address);
  cluster.forget(peer);
  await peer.leave();
  const back = await restartPeer(peer.address, { name, seeds, pingPeriodMs });
  cluster.add(back);
  return back;
}

forEachFailureDetection((kind) => {
  test("every legacy peer removes a crashed non-legacy peer within ten anti-entropy exchanges, even if the crash follows a rolling restart", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3, pingPeriodMs });
    for (const [index, peer] of [...cluster.ours].entries()) {
      await restart(cluster, peer, `back${index}`);
      await cluster.untilAllSeeAll();
    }

    const crashed = cluster.our(1);
    cluster.forget(crashed);
    const periods = cluster.originals.map((original) => cluster.exchangesOf(original));
    await crashed.stop();
    await cluster.untilAllSeeAll();
    // Allow more anti-entropy exchanges with `immediate` (legacy) failure detection. In that mode, the crash is
    // detected only after one more dial of the crashed peer has failed.
    const most = kind === "suspicion" ? 3 : 10;
    for (const [index, original] of cluster.originals.entries()) {
      expect(cluster.exchangesOf(original) - (periods[index] ?? 0)).toBeLessThanOrEqual(most);
    }
    expect(await cluster.changesDuring(20)).toEqual([]);
    cluster.expectNoHarm();
  });

  test("a legacy peer that starts at the address of a crashed non-legacy peer keeps its own name", async () => {
    const cluster = await MixedCluster.start({ originals: 0, ours: 3 });
    const crashed = cluster.our(1);
    cluster.forget(crashed);
    await crashed.stop();
    const seeds = cluster.ours.map(({ address }) => address);
    const listen = crashed.address;
    const after = await eventually(() => cluster.startOriginal({ listen, name: "after", seeds }));

    await cluster.untilAllSeeAll();
    await cluster.untilExchanges(20);
    expect(namesListedBy(after)[after.addr]).toBe("after");
    expect(after.written).toHaveLength(2);
    cluster.expectNoHarm();
  });

  test("a legacy peer that reuses a crashed non-legacy peer's address keeps its own name, even if other legacy peers hold a tombstone for that address", async () => {
    const cluster = await MixedCluster.start({ originals: 2, ours: 3 });
    const crashed = cluster.our(1);
    await cluster.kill(crashed);
    await cluster.untilAllSeeAll();
    const seeds = cluster.ours.map(({ address }) => address);
    const listen = crashed.address;
    const after = await eventually(() => cluster.startOriginal({ listen, name: "after", seeds }));

    // The other legacy peers hold a tombstone with the crashed peer's high version. They ignore the new legacy peer,
    // whose versions start at 0, so their lists are not checked.
    await cluster.untilAllSeeAll(() => [...cluster.ours, after]);
    await cluster.untilExchanges(20);
    await cluster.untilAllSeeAll(() => [...cluster.ours, after]);
    cluster.expectNoHarm();
  });

  test("a restarted non-legacy peer is listed again, even if the legacy peers hold a tombstone for it with a far higher version", async () => {
    const cluster = await MixedCluster.start({ originals: 2, ours: 3 });
    const before = cluster.our(1);
    const versionOf = (peer: Peer) => peer.members().get(peer.address)?.version ?? 0;
    // Forge a record that raises the peer's version by 86,400. The peer derives its version from the clock in seconds,
    // so this imitates a clock that was one day ahead.
    const ahead = versionOf(before) + 86_400;
    await cluster
      .original(0)
      .hear({ addr: before.address, version: ahead, deleted: false, name: "ahead" });
    await eventually(() => expect(versionOf(before)).toBeGreaterThan(ahead));
    await cluster.untilAllSeeAll();
    await cluster.kill(before);
    await cluster.untilAllSeeAll();

    const seeds = [cluster.our(0).address];
    const back = await restartPeer(before.address, { name: "back", seeds });
    cluster.add(back);
    await cluster.untilAllSeeAll();
    expect(versionOf(back)).toBeGreaterThan(ahead);
    back.updateInfo({ name: "back for good" });
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });
});
