// Tests that a record with a forged high version cannot freeze a member's entry at our peers. They must return to the
// true record, and accept later updates.

import { expect, test } from "vitest";
import { forEachFailureDetection, restartPeer } from "../support/peers.js";
import { RawClient } from "../support/raw-client.js";
import { addressOf, MixedCluster } from "./mixed-cluster.js";

/**
 * Our peers verify a disputed record by asking the member directly, but only once every few seconds, so allow extra
 * time.
 */
const CHECK_BOUND_MS = 25_000;

const MAX_INT32 = 2 ** 31 - 1;

const forgeries = [
  { version: MAX_INT32 },
  { version: MAX_INT32 - 1 },
  { version: 2 ** 30 + 1 },
  { version: 2 ** 30 },
  { version: 500_000_000 },
];

forEachFailureDetection(() => {
  test.each(forgeries)(
    "a record of our peer with the forged version $version does not stop our peers from seeing its later updates",
    async ({ version }) => {
      const cluster = await MixedCluster.start({ originals: 2, ours: 3 });
      const victim = cluster.our(0);
      await sendForgedRecord(cluster.all.map(addressOf), {
        addr: victim.address,
        version,
        name: "forged",
      });

      victim.updateInfo({ name: "true" });
      await cluster.untilOursSeeAll(CHECK_BOUND_MS);

      cluster.forget(victim);
      await victim.stop();
      await cluster.untilOursSeeAll(CHECK_BOUND_MS);
      const seeds = [cluster.our(0).address];
      const reborn = await restartPeer(victim.address, { name: "reborn", seeds });
      cluster.add(reborn);
      await cluster.untilOursSeeAll(CHECK_BOUND_MS);

      reborn.updateInfo({ name: "reborn and renamed" });
      await cluster.untilOursSeeAll(CHECK_BOUND_MS);
      cluster.expectNoHarm();
    },
  );

  /**
   * Our peers reject a relayed version above this value. They accept a lower version until they have asked the member
   * directly.
   */
  const ABSURD_VERSION = 2 ** 20 + 100;

  test.each([...forgeries, { version: 1_000 }])(
    "a record of a legacy peer with the forged version $version does not stop our peers from seeing its later updates",
    async ({ version }) => {
      const cluster = await MixedCluster.start({ originals: 1, ours: 3 });
      const victim = cluster.original(0);
      await sendForgedRecord(cluster.ours.map(addressOf), {
        addr: victim.addr,
        version,
        name: "forged",
      });

      victim.updateSelfInfo({ name: "true" });
      await cluster.untilOursSeeAll(CHECK_BOUND_MS);
      await cluster.untilExchanges(10);
      expect(victim.getMembers().get(victim.addr)).toBe("true");
      if (version > ABSURD_VERSION) {
        expect(cluster.eventsAbout(victim.addr)).not.toContain("member-updated forged");
      }

      victim.updateSelfInfo({ name: "true again" });
      await cluster.untilOursSeeAll(CHECK_BOUND_MS);
      cluster.expectNoHarm();
    },
  );

  test.each([{ ahead: 1 }, { ahead: 50 }])(
    "a forged deletion of our peer, $ahead versions ahead, is refuted",
    async ({ ahead }) => {
      const cluster = await MixedCluster.start({ originals: 2, ours: 3 });
      const { address: addr } = cluster.our(0);
      const version = (cluster.our(0).members().get(addr)?.version ?? 0) + ahead;
      await sendForgedRecord(cluster.all.map(addressOf), { addr, version, deleted: true });

      await cluster.untilAllSeeAll(undefined, CHECK_BOUND_MS);
      cluster.our(0).updateInfo({ name: "alive" });
      await cluster.untilAllSeeAll();
      cluster.expectNoHarm();
    },
  );

  test("our peers ignore a forged deletion of a legacy peer", async () => {
    const cluster = await MixedCluster.start({ originals: 1, ours: 3 });
    const { addr } = cluster.original(0);
    await sendForgedRecord(cluster.ours.map(addressOf), { addr, version: 50, deleted: true });

    await cluster.untilExchanges(20);
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });
});

/** Sends the same forged record to each of these addresses. */
async function sendForgedRecord(
  addresses: readonly string[],
  record: Parameters<RawClient["share"]>[0][number],
): Promise<void> {
  for (const address of addresses) await new RawClient(address).share([record]);
}
