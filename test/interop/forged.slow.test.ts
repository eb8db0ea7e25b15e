// Tests that a member record with a forged high version cannot block later updates to that member at this library's
// peers. These peers must return to the true record, and accept later updates.

import { expect, test } from "vitest";
import { forEachFailureDetection, restartPeer } from "../support/peers.js";
import { RawClient } from "../support/raw-client.js";
import { addressOf, MixedCluster } from "./mixed-cluster.js";

/**
 * The time limit for correcting a forged record. A peer verifies a suspicious record by asking the member directly, but
 * does so only once every few seconds.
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
    "a forged record with version $version does not hide a non-legacy peer's later updates or restart from the other non-legacy peers",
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
   * A forged version above this value exceeds the real version by more than `maxVersionJump`, so non-legacy peers never
   * accept it in a relayed record. They may accept a lower forged version, until they have asked the legacy peer
   * directly.
   */
  const ABSURD_VERSION = 2 ** 20 + 100;

  test.each([...forgeries, { version: 1_000 }])(
    "a forged record with version $version does not hide a legacy peer's later updates from non-legacy peers",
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
    "a non-legacy peer refutes a forged record that marks it as deleted, when the record's version is $ahead above the real version",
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

  test("non-legacy peers ignore a forged record that marks a running legacy peer as deleted", async () => {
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
