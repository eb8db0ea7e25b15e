// Tests `leave` and `stop`: what the other members observe, and that both can be called at any time.

import type { Peer } from "gossip";
import { expect, test } from "vitest";
import { EventLog } from "../support/event-log.js";
import { eventually } from "../support/eventually.js";
import { portOf, startSilentHost } from "../support/hosts.js";
import {
  errorCodeOf,
  expectAllSeeAll,
  forEachFailureDetection,
  startCluster,
  startPeer,
  startPeerBehindRoad,
} from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

forEachFailureDetection((kind) => {
  test("a peer that calls stop() does not announce its departure, and other members report it as failed", async () => {
    const [peer0, peer1] = await startCluster(2);
    const log = new EventLog(peer0);

    await peer1?.stop();
    const event = await log.waitFor("member-failed peer1");
    expect(event).toMatchObject({ member: { address: peer1?.address, status: "failed" } });
    expect(event).toHaveProperty(
      "reason",
      expect.stringContaining(
        kind === "immediate" ? (peer1?.address ?? "?") : "its port is closed",
      ),
    );
    expect(log.lines).toEqual(["member-failed peer1"]);
  });

  test("`await using` makes a peer leave at the end of the block", async () => {
    const peer0 = await startPeer({ name: "peer0" });
    const log = new EventLog(peer0);
    {
      await using guest = await startPeer({ name: "guest", seeds: [peer0.address] });
      await eventually(() => expectAllSeeAll([peer0, guest]));
    }
    await log.waitFor("member-left guest");
    expectAllSeeAll([peer0]);
  });

  test("leave() resolves after leaveTimeoutMs if the other member is unresponsive, and logs that the member was not notified", async () => {
    const logger = new RecordingLogger();
    // The other timeouts are so long that only `leaveTimeoutMs` can end the wait in `leave()`.
    const options = { leaveTimeoutMs: 200, exchangeTimeoutMs: 600_000, probeTimeoutMs: 60_000 };
    const { road: road0, peer: peer0 } = await startPeerBehindRoad({ ...options, logger });
    const { road: road1, peer: peer1 } = await startPeerBehindRoad({ seeds: [road0.address] });
    await eventually(() => expectAllSeeAll([peer0, peer1]));

    road0.fallSilent();
    road1.fallSilent();
    await peer0.leave();
    expect(logger.lines).toContainEqual({
      level: "info",
      message: "told the other members that this peer leaves",
      fields: expect.objectContaining({ told: 0, untold: 1 }),
    });
  });

  /** Ways to stop a peer. Each must resolve and leave the peer stopped. */
  const endings: readonly [string, (peer: Peer) => Promise<unknown>][] = [
    ["stop", (peer) => peer.stop()],
    ["leave", (peer) => peer.leave()],
    ["stop twice, one after the other", (peer) => peer.stop().then(() => peer.stop())],
    ["stop twice, at once", (peer) => Promise.all([peer.stop(), peer.stop()])],
    ["leave twice, one after the other", (peer) => peer.leave().then(() => peer.leave())],
    ["leave twice, at once", (peer) => Promise.all([peer.leave(), peer.leave()])],
    ["stop, and leave during it", (peer) => Promise.all([peer.stop(), peer.leave()])],
    ["leave, and stop during it", (peer) => Promise.all([peer.leave(), peer.stop()])],
    ["stop, then leave", (peer) => peer.stop().then(() => peer.leave())],
    ["leave, then stop", (peer) => peer.leave().then(() => peer.stop())],
  ];

  test.each(endings)(
    "a peer in a cluster ends up stopped, and is removed by the other member, after this sequence of calls: %s",
    async (_, end) => {
      const [peer0, peer1] = await startCluster(2);
      const log = new EventLog(peer0);
      await end(peer0);
      await log.ended;
      await expectStopped(peer0);
      await eventually(() => expectAllSeeAll([peer1 ?? expect.fail("no peer1")]));
    },
  );

  test.each(endings)(
    "a pending addSeed() rejects with STOPPED after this sequence of calls: %s",
    async (_, end) => {
      const { address: silent } = await startSilentHost();
      const peer = await startPeer();
      const seeded = errorCodeOf(peer.addSeed(silent));
      const namedSeeded = errorCodeOf(peer.addSeed(`localhost:${portOf(silent)}`));
      await end(peer);
      expect(await seeded).toBe("STOPPED");
      expect(await namedSeeded).toBe("STOPPED");
      await expectStopped(peer);
    },
  );

  test("a leaving peer rejects updateInfo and addSeed with STOPPED", async () => {
    const [peer0] = await startCluster(2);
    const left = peer0.leave();
    expect(() => peer0.updateInfo({ name: "too late" })).toThrow(
      expect.objectContaining({ code: "STOPPED" }),
    );
    expect(await errorCodeOf(peer0.addSeed("127.0.0.1:1"))).toBe("STOPPED");
    await left;
  });
});

async function expectStopped(peer: Peer): Promise<void> {
  expect(() => peer.updateInfo({ name: "too late" })).toThrow(
    expect.objectContaining({ name: "GossipError", code: "STOPPED" }),
  );
  expect(await errorCodeOf(peer.addSeed("127.0.0.1:1"))).toBe("STOPPED");
  expect(await peer.events().next()).toEqual({ value: undefined, done: true });
  expect(peer.stats()).toMatchObject({ connections: 0 });
  // The peer's last member list can still be read.
  expect(peer.members().has(peer.address)).toBe(true);
  expect(peer.info).toEqual(peer.members().get(peer.address)?.info);
}
