// Tests crashes and graceful leaves in clusters that mix legacy peers with this library's peers. Both kinds of peer
// must remove the departed member, and no other member.

import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { forEachFailureDetection, startPeerBehindRoad } from "../support/peers.js";
import { MixedCluster, namesListedBy } from "./mixed-cluster.js";

forEachFailureDetection(() => {
  test("when a non-legacy peer crashes, legacy and non-legacy peers remove it and keep all other members", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });

    await cluster.kill(cluster.our(1));
    await cluster.untilAllSeeAll();
    expect(await cluster.changesDuring(20)).toEqual([]);
    cluster.expectNoHarm();
  });

  test("non-legacy peers do not raise the versions of their own records while they join through a legacy peer", async () => {
    // A needless version increase is dangerous. Suppose that the peer crashes, and a legacy peer deletes it. If the
    // record with the higher version reaches the legacy peer only afterwards, the legacy peer lists the dead peer
    // again.
    const cluster = new MixedCluster();
    const original = await cluster.startOriginal({ name: "original" });
    const seeds = [original.addr];
    for (let index = 0; index < 5; index += 1) {
      await cluster.startOurs({ name: `ours${index}`, seeds });
    }
    const versions = cluster.versions();

    await cluster.untilAllSeeAll();
    await cluster.untilExchanges(10);
    expect(cluster.versions()).toEqual(versions);
  });

  test("when a legacy peer crashes, legacy and non-legacy peers remove it and keep all other members", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });

    await cluster.kill(cluster.original(1));
    await cluster.untilAllSeeAll();
    expect(await cluster.changesDuring(20)).toEqual([]);
    cluster.expectNoHarm();
  });

  test("a cluster of legacy and non-legacy peers stays connected after its first legacy seed and its first non-legacy seed both crash", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });

    await cluster.kill(cluster.original(0));
    await cluster.kill(cluster.our(0));
    await cluster.untilAllSeeAll();

    cluster.our(0).updateInfo({ name: "still heard" });
    cluster.original(0).updateSelfInfo({ name: "still heard too" });
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });

  test("when a non-legacy peer leaves, the other non-legacy peers emit member-left, and legacy peers remove it from their lists", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });
    const leaver = cluster.our(2);

    await cluster.untilVersionsAgree();
    cluster.forget(leaver);
    await leaver.leave();
    await cluster.untilAllSeeAll();
    await eventually(() => {
      const { name } = leaver.info;
      const events = cluster.eventsAbout(leaver.address).filter((line) => !/joined/.test(line));
      expect(events).toEqual([`member-left ${name}`, `member-left ${name}`]);
    });
    expect(await cluster.changesDuring(20)).toEqual([]);
    cluster.expectNoHarm();
  });

  test("a legacy peer has already removed a leaving non-legacy peer when that peer's leave() resolves", async () => {
    const cluster = new MixedCluster();
    const leaver = await cluster.startOurs({ name: "leaver" });
    // The legacy peer needs one exchange to learn the leaving peer's name. The long ping period keeps it from starting
    // a second exchange, which could detect the departure without being notified.
    const original = await cluster.startOriginal({ name: "original", pingPeriodMs: 1_000 });
    await leaver.addSeed(original.addr);
    await cluster.untilAllSeeAll();

    cluster.forget(leaver);
    await leaver.leave();
    expect(namesListedBy(original)).toEqual({ [original.addr]: "original" });
    cluster.expectNoHarm();
  });
});

test("a legacy peer is notified of a leave even while the leaving peer is still waiting for an unresponsive non-legacy member", async () => {
  const cluster = new MixedCluster();
  const original = await cluster.startOriginal({ name: "original", pingPeriodMs: 1_000 });
  // With these long timeouts, leave() keeps waiting for the unresponsive non-legacy member throughout the test.
  const patient = { leaveTimeoutMs: 600_000, probeTimeoutMs: 60_000 };
  const seeds = [original.addr];
  const { peer: leaver, road } = await startPeerBehindRoad({ name: "leaver", ...patient, seeds });
  const silent = await startPeerBehindRoad({ name: "silent", ...patient, seeds: [leaver.address] });
  cluster.add(leaver);
  cluster.add(silent.peer);
  await cluster.untilAllSeeAll();

  road.fallSilent();
  silent.road.fallSilent();
  const left = leaver.leave();
  await eventually(() => {
    expect(Object.keys(namesListedBy(original))).not.toContain(leaver.address);
  });
  await leaver.stop();
  await left;
});
