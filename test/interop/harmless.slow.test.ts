// Tests that this library's peers never disrupt a legacy peer, and that a misbehaving legacy peer cannot disrupt this
// library's peers.

import { status } from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { startSilentHost, unusedAddress } from "../support/hosts.js";
import { forEachFailureDetection } from "../support/peers.js";
import { RawClient, SHARE_DATA } from "../support/raw-client.js";
import { peerData } from "../support/wire.js";
import { MixedCluster, namesListedBy } from "./mixed-cluster.js";

/**
 * A peer must answer a legacy call within this time. A legacy peer has no call deadline and runs one exchange at a
 * time, so a slow answer blocks all its gossip.
 */
const ANSWER_DEADLINE_MS = 2_000;
forEachFailureDetection((kind) => {
  test("non-legacy peers do not list or gossip unreachable addresses that a legacy peer reports", async () => {
    const cluster = new MixedCluster();
    const original = await cluster.startOriginal({ name: "original", connectTimeoutMs: 3_000 });
    const impatient = { exchangeTimeoutMs: 1_000, pingTimeoutMs: 1_000, seeds: [original.addr] };
    await cluster.startOurs({ name: "ours0", ...impatient });
    await cluster.startOurs({ name: "ours1", ...impatient });
    await cluster.untilAllSeeAll();
    const refusing = await unusedAddress();
    const { address: silent } = await startSilentHost();
    const ghosts = [refusing, silent];

    for (const addr of ghosts) {
      await original.hear({ addr, version: 7, name: "ghost", deleted: false });
      expect(namesListedBy(original)).toHaveProperty([addr], "ghost");
    }
    await eventually(() => {
      for (const peer of cluster.ours) {
        // Expect failed exchanges with both fake addresses. With `immediate` (legacy) failure detection, also expect a
        // failed ping to the unresponsive address. A peer that also speaks the native protocol skips that ping, because
        // its attempt to open a link has already failed.
        const { exchangesFailed, pingsFailed } = peer.stats();
        expect(exchangesFailed).toBeGreaterThanOrEqual(2);
        expect(pingsFailed).toBeGreaterThanOrEqual(kind === "immediate" ? 1 : 0);
      }
    });
    await cluster.untilExchanges(10);

    for (const ghost of ghosts) expect(cluster.eventsAbout(ghost)).toEqual([]);
    for (const peer of cluster.ours) {
      expect([...peer.members().keys()].sort()).toEqual(
        [original.addr, ...cluster.ours.map(({ address }) => address)].sort(),
      );
    }
    // Check that the non-legacy peers do not pass the fake addresses on to a new legacy peer either.
    const newcomer = await cluster.startOriginal({ name: "new", seeds: [cluster.our(0).address] });
    await eventually(() => expect(namesListedBy(newcomer)).toHaveProperty([original.addr]));
    cluster.expectNoHarm();
  });

  test("a legacy peer that answers pings but lets exchanges time out is not declared failed", async () => {
    const cluster = new MixedCluster();
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const original = await cluster.startOriginal({ name: "busy", beforeAnswer: () => released });
    const impatient = { exchangeTimeoutMs: 100, seeds: [original.addr] };
    await cluster.startOurs({ name: "ours0", ...impatient });
    await cluster.startOurs({ name: "ours1", ...impatient });

    await cluster.untilAllSeeAll();
    await eventually(() => {
      for (const peer of cluster.ours) expect(peer.stats().exchangesFailed).toBeGreaterThan(5);
    });
    cluster.expectNoHarm();

    release();
    original.updateSelfInfo({ name: "free again" });
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });

  test("in a cluster of legacy and non-legacy peers, no member list and no record version changes during 300 anti-entropy exchanges", {
    tags: "release",
  }, async () => {
    const pingPeriodMs = 15;
    const cluster = new MixedCluster();
    const seeds = [(await cluster.startOriginal({ name: "original0", pingPeriodMs })).addr];
    for (const name of ["original1", "original2"]) {
      await cluster.startOriginal({ name, pingPeriodMs, seeds });
    }
    for (const name of ["ours0", "ours1", "ours2"]) {
      await cluster.startOurs({ name, pingPeriodMs, seeds });
    }
    await cluster.untilAllSeeAll();
    await cluster.untilVersionsAgree();
    const versions = cluster.versions();

    expect(await cluster.changesDuring(300)).toEqual([]);
    expect(cluster.versions()).toEqual(versions);
    cluster.expectNoHarm();
  });

  test("a legacy peer that starts an exchange every millisecond is not rate limited during 800 exchanges", async () => {
    // Rate limiting would be harmful here, because a legacy peer deletes any peer that cuts off one of its calls, and
    // stops dialling that peer.
    const cluster = new MixedCluster();
    const original = await cluster.startOriginal({ name: "original", pingPeriodMs: 1 });
    await cluster.startOurs({ name: "ours", seeds: [original.addr] });
    await cluster.untilAllSeeAll();

    await eventually(() => {
      for (const { exchangesServed } of cluster.ours.map((peer) => peer.stats())) {
        expect(exchangesServed).toBeGreaterThan(800);
      }
    }, 100_000);
    expect(original.dialled).toEqual(cluster.ours.map(({ address }) => address));
    cluster.expectNoHarm();
  });

  /** Malformed or unfinished calls that a naive server would answer late or never. */
  const awkwardCalls: readonly [string, readonly Buffer[], { halfCloses: boolean }][] = [
    ["says nothing and stays", [], { halfCloses: false }],
    ["sends a record and stays", [peerData({ addr: "127.0.0.1:1" })], { halfCloses: false }],
    ["sends what is no record", [Buffer.from([0x0a, 0xff])], { halfCloses: true }],
    ["sends a negative version", [peerData({ addr: "a:1", version: -1 })], { halfCloses: true }],
  ];

  test.each(awkwardCalls)(
    "a peer answers a legacy ShareData call within 2 s if the caller %s",
    async (...call) => {
      const [, messages, options] = call;
      const cluster = await MixedCluster.start({ originals: 1, ours: 2 });
      const { address } = cluster.our(0);

      const answer = await new RawClient(address).call(SHARE_DATA, messages, {
        ...options,
        deadlineMs: ANSWER_DEADLINE_MS,
      });
      expect(answer).toMatchObject({ code: status.OK });
      expect(answer.messages).toHaveLength(cluster.all.length);
      await cluster.untilAllSeeAll();
      cluster.expectNoHarm();
    },
  );

  test("a peer answers a legacy ShareData call that lists 20 unresponsive addresses within 2 s, and omits those addresses", async () => {
    const cluster = await MixedCluster.start({ originals: 1, ours: 2 });
    const hosts = await Promise.all(Array.from({ length: 20 }, () => startSilentHost()));

    const caller = new RawClient(cluster.our(0).address);
    const answer = await caller.share(
      hosts.map(({ address: addr }) => ({ addr, version: 1, name: "silent" })),
      { deadlineMs: ANSWER_DEADLINE_MS },
    );
    expect(answer.code).toBe(status.OK);
    expect(answer.records.map(({ addr }) => addr).sort()).toEqual(
      Object.keys(namesListedBy(cluster.our(0))).sort(),
    );
    await cluster.untilAllSeeAll();
    cluster.expectNoHarm();
  });
});
