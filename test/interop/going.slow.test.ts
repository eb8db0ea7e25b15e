// Tests crashes and graceful leaves in mixed clusters. Both legacy peers and our peers must remove the departed member,
// and no other member.

import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { forEachFailureDetection, startPeerBehindRoad } from "../support/peers.js";
import { MixedCluster, namesListedBy } from "./mixed-cluster.js";

forEachFailureDetection(() => {
  test("when our peer crashes, legacy peers and our peers remove it and keep all other members", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });

    await cluster.kill(cluster.our(1));
    await cluster.untilAllSeeAll();
    expect(await cluster.changesDuring(20)).toEqual([]);
    cluster.expectNoHarm();
  });

  test("our peers do not raise their versions while they join", async () => {
    // If a legacy peer receives a raised version only after it has deleted that peer, it lists the dead peer again.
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

  test("when a legacy peer crashes, legacy peers and our peers remove it and keep all other members", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });

    await cluster.kill(cluster.original(1));
    await cluster.untilAllSeeAll();
    expect(await cluster.changesDuring(20)).toEqual([]);
    cluster.expectNoHarm();
  });

  test("the cluster stays connected when the seeds through which it formed crash, both a legacy peer and one of ours", async () => {
    const cluster = await MixedCluster.start({ originals: 3, ours: 3 });

    await cluster.kill(cluster.original(0));
    await cluster.kill(cluster.our(0));
    await cluster.untilAllSeeAll();

    cluster.our(0).updateInfo({ name: "still heard" });
    cluster.original(0).updateSelfInfo({ name: "still heard too" });
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });

  test("when our peer leaves, our peers report it as left, and legacy peers drop it", async () => {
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

  test("legacy peers learn of a leave at once, before their own exchange fails", async () => {
    const cluster = new MixedCluster();
    const leaver = await cluster.startOurs({ name: "leaver" });
    // The legacy peer needs one exchange to learn the name. The long ping period keeps it from making a second one
    // during this test.
    const original = await cluster.startOriginal({ name: "original", pingPeriodMs: 1_000 });
    await leaver.addSeed(original.addr);
    await cluster.untilAllSeeAll();

    cluster.forget(leaver);
    await leaver.leave();
    expect(namesListedBy(original)).toEqual({ [original.addr]: "original" });
    cluster.expectNoHarm();
  });
});

test("legacy peers learn of a leave even while a native member does not answer", async () => {
  const cluster = new MixedCluster();
  const original = await cluster.startOriginal({ name: "original", pingPeriodMs: 1_000 });
  // With these long timeouts, the leave keeps waiting for the silent native member throughout the test.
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
