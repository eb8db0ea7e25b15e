// Tests legacy and non-legacy peers that restart at the same address. Also tests non-legacy peers that a legacy peer
// has deleted although they are alive.

import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { forEachFailureDetection, restartPeer, startPeerBehindRoad } from "../support/peers.js";
import { MixedCluster, namesListedBy } from "./mixed-cluster.js";

/**
 * The time limit for a restarted peer to be listed again. It allows for the few seconds between attempts to redial a
 * dead member.
 */
const RETURN_BOUND_MS = 25_000;

/** When the peer restarts: immediately, or after all members have detected its death. */
const returns = ["at once", "once all have noticed"];

forEachFailureDetection(() => {
  test.each(returns)(
    "a non-legacy peer that crashes and restarts (%s) is listed under its new name by legacy and non-legacy peers",
    async (soon) => {
      const cluster = await MixedCluster.start({ originals: 2, ours: 3 });
      const { address } = cluster.our(1);
      await cluster.kill(cluster.our(1));
      if (soon !== "at once") await cluster.untilAllSeeAll();

      const seeds = [cluster.our(0).address];
      const back = await restartPeer(address, { name: "back", seeds });
      cluster.add(back);
      await cluster.untilAllSeeAll(undefined, RETURN_BOUND_MS);

      back.updateInfo({ name: "back for good" });
      await cluster.untilAllSeeAll();
      cluster.expectNoHarm();
    },
  );

  test.each(returns)(
    "non-legacy peers list a legacy peer under its new name after it crashes and restarts (%s) at the same address",
    async (soon) => {
      const cluster = await MixedCluster.start({ originals: 1, ours: 3 });
      const before = cluster.original(0);
      // Raise the version of the legacy peer's record well above the version at which the peer will start again after
      // its restart.
      for (const name of ["second", "third", "fourth"]) before.updateSelfInfo({ name });
      await cluster.untilAllSeeAll();
      await cluster.kill(before);
      if (soon !== "at once") await cluster.untilAllSeeAll();

      const after = await restartOriginal(cluster, before.addr);
      await cluster.untilAllSeeAll(undefined, RETURN_BOUND_MS);
      await cluster.untilExchanges(20);
      expect(after.getMembers().get(after.addr)).toBe("reborn");

      after.updateSelfInfo({ name: "reborn and renamed" });
      await cluster.untilAllSeeAll();
      cluster.expectNoHarm();
    },
  );

  test("non-legacy peers list a legacy peer that restarts under a new name, even after the other legacy peers have deleted that peer", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });
    const before = cluster.original(1);
    for (const name of ["second", "third", "fourth"]) before.updateSelfInfo({ name });
    await cluster.untilAllSeeAll();
    await cluster.kill(before);
    await cluster.untilAllSeeAll();

    // The other legacy peers never dial the restarted peer. They also ignore its new records, whose versions are below
    // the version of its tombstone. So check only the lists of the non-legacy peers and of the restarted peer.
    const after = await restartOriginal(cluster, before.addr);
    await cluster.untilAllSeeAll(() => [...cluster.ours, after], RETURN_BOUND_MS);
    await cluster.untilExchanges(20);
    await cluster.untilAllSeeAll(() => [...cluster.ours, after]);
    cluster.expectNoHarm();
  });

  test("a legacy peer that deleted an unreachable non-legacy peer lists that peer again after the network recovers", async () => {
    const cluster = await MixedCluster.start({ originals: 2, ours: 2 });
    const seeds = [cluster.our(0).address];
    const { peer, road } = await startPeerBehindRoad({ name: "behind the road", seeds });
    cluster.add(peer);
    await cluster.untilAllSeeAll();

    road.cut();
    await eventually(() => {
      for (const original of cluster.originals) {
        expect(original.dialled).not.toContain(peer.address);
      }
    });
    road.reopen();
    await cluster.untilAllSeeAll(undefined, RETURN_BOUND_MS);

    // The legacy peers never dial the deleted peer again, but they must still receive its updates.
    peer.updateInfo({ name: "still behind the road" });
    await cluster.untilAllSeeAll();
  });

  test("a legacy peer lists a non-legacy peer again after a network outage, even if 100 rapid updates had raised the non-legacy peer's version", async () => {
    const cluster = await MixedCluster.start({ originals: 1, ours: 1 });
    const seeds = [cluster.our(0).address];
    const { peer, road } = await startPeerBehindRoad({ name: "behind the road", seeds });
    cluster.add(peer);
    for (let count = 1; count <= 100; count += 1) peer.updateInfo({ name: `name ${count}` });
    await cluster.untilAllSeeAll();
    await cluster.untilVersionsAgree();

    road.cut();
    await eventually(() => expect(cluster.original(0).dialled).not.toContain(peer.address));
    road.reopen();
    await cluster.untilAllSeeAll(undefined, RETURN_BOUND_MS);
  });

  test("a legacy peer removes a non-legacy peer that leaves, even if an earlier outage made the legacy peer stop dialling it", async () => {
    const cluster = await MixedCluster.start({ originals: 2, ours: 2 });
    const seeds = [cluster.our(0).address];
    const { peer, road } = await startPeerBehindRoad({ name: "behind the road", seeds });
    cluster.add(peer);
    await cluster.untilAllSeeAll();
    road.cut();
    await eventually(() => expect(cluster.original(0).dialled).not.toContain(peer.address));
    await eventually(() => expect(cluster.original(1).dialled).not.toContain(peer.address));
    road.reopen();
    await cluster.untilAllSeeAll(undefined, RETURN_BOUND_MS);

    cluster.forget(peer);
    await peer.leave();
    await cluster.untilAllSeeAll();
    expect(namesListedBy(cluster.original(0))).not.toHaveProperty(peer.address);
  });
});

/** Starts a legacy peer named "reborn" at the address of a peer that has just stopped. */
function restartOriginal(cluster: MixedCluster, listen: string) {
  const seeds = [cluster.our(0).address];
  // Retry, because listening fails until the operating system has released the port.
  return eventually(() => cluster.startOriginal({ listen, name: "reborn", seeds }));
}
