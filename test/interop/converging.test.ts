// Tests that legacy peers and this library's peers discover each other, and that updates from either kind of peer reach
// both kinds.

import { expect, test } from "vitest";
import { forEachFailureDetection } from "../support/peers.js";
import { firstQuick, testEach } from "../support/test-sets.js";
import { MixedCluster } from "./mixed-cluster.js";

const mixes = [
  { originals: 2, ours: 2 },
  { originals: 3, ours: 5 },
  { originals: 5, ours: 3 },
  { originals: 1, ours: 4 },
  { originals: 4, ours: 1 },
];

forEachFailureDetection(() => {
  testEach(firstQuick(mixes))(
    "$originals legacy peers and $ours non-legacy peers list each other, and see name changes from both kinds of peer",
    async (mix) => {
      const cluster = await MixedCluster.start(mix);

      cluster.our(0).updateInfo({ name: "news of ours" });
      await cluster.untilAllSeeAll();

      cluster.original(0).updateSelfInfo({ name: "news of an original" });
      await cluster.untilAllSeeAll();
      cluster.expectNoHarm();
    },
  );

  test("a new legacy peer discovers all members through a non-legacy seed, and a new non-legacy peer does so through a legacy seed", {
    tags: "slow",
  }, async () => {
    const cluster = await MixedCluster.start({ originals: 2, ours: 2 });

    await cluster.startOurs({ name: "newcomer of ours", seeds: [cluster.original(0).addr] });
    await cluster.startOriginal({ name: "new legacy peer", seeds: [cluster.our(0).address] });
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });

  test("a cluster of legacy peers and a cluster of non-legacy peers merge when one seed connects them", async () => {
    const cluster = new MixedCluster();
    const ours0 = await cluster.startOurs({ name: "ours0" });
    await cluster.startOurs({ name: "ours1", seeds: [ours0.address] });
    await cluster.untilAllSeeAll();
    const { addr } = await cluster.startOriginal({ name: "original0" });
    const original1 = await cluster.startOriginal({ name: "original1", seeds: [addr] });

    await original1.addSeed(ours0.address);
    await cluster.untilAllSeeAll();
    expect(cluster.all).toHaveLength(4);
    cluster.expectNoHarm();
  });
});
