// Tests what a peer reports about its members, its links and itself, over real gRPC on loopback.

import { GossipError, type GossipErrorCode } from "gossip";
import { expect, test } from "vitest";
import { EventLog } from "../support/event-log.js";
import { eventually } from "../support/eventually.js";
import { forEachFailureDetection, startCluster } from "../support/peers.js";

function codeThrownBy(act: () => void): GossipErrorCode | undefined {
  try {
    act();
  } catch (error) {
    if (error instanceof GossipError) return error.code;
    throw error;
  }
  return undefined;
}

forEachFailureDetection((kind) => {
  const isNative = kind === "suspicion";

  test("details() lists the peer itself first, and then the other members by address, including dead members", async () => {
    const startedAtMs = Date.now();
    const [peer0, peer1, peer2] = await startCluster(3);
    await peer1?.leave();
    await eventually(() => expect(peer0.detail(peer1?.address ?? "")?.status).toBe("left"));

    const details = peer0.details();
    const others = [peer1?.address ?? "", peer2?.address ?? ""].sort();
    expect(details.map(({ address }) => address)).toEqual([peer0.address, ...others]);
    expect(details.map(({ isSelf }) => isSelf)).toEqual([true, false, false]);
    for (const detail of details) {
      expect(peer0.detail(detail.address)).toEqual(detail);
      expect(detail.dialect).toBe(isNative ? "native" : "seed");
      expect(detail.knownSinceMs).toBeGreaterThan(startedAtMs - 1_000);
      expect(detail.knownSinceMs).toBeLessThanOrEqual(Date.now() + 1);
      expect(detail.changedAtMs).toBeGreaterThanOrEqual(detail.knownSinceMs);
      if (isNative) expect(detail.startedAtMs).toBeGreaterThan(startedAtMs - 1_000);
      else expect(detail.startedAtMs).toBeUndefined();
    }
    expect(peer0.detail("10.99.99.99:1")).toBeUndefined();
  });

  test("peer.detail() includes a member's measured round-trip time", async () => {
    const [peer0, peer1] = await startCluster(2);
    await eventually(() => {
      const roundTripMs = peer0.detail(peer1?.address ?? "")?.roundTripMs;
      expect(roundTripMs).toBeGreaterThan(0);
    });
  });

  test("in a small cluster, watchersOf() lists all other members for a live member, and none for a dead member", async () => {
    const [peer0, peer1, peer2] = await startCluster(3);
    const [first, second] = [peer1?.address ?? "", peer2?.address ?? ""];
    await eventually(() => expect(peer0.watchersOf(first)).toEqual([peer0.address, second].sort()));
    await peer1?.stop();
    await eventually(() => expect(peer0.watchersOf(first)).toEqual([]));
    expect(peer0.watchersOf("10.99.99.99:1")).toEqual([]);
  });

  test("forget() removes a failed member, and throws for a live member, an unknown address or the peer itself", async () => {
    const [peer0, peer1, peer2] = await startCluster(3);
    const [dead, live] = [peer1?.address ?? "", peer2?.address ?? ""];
    await peer1?.stop();
    await eventually(() => {
      for (const peer of [peer0, peer2]) expect(peer?.detail(dead)?.status).toBe("failed");
    });
    peer0.forget(dead);
    expect(peer0.detail(dead)).toBeUndefined();
    // The legacy protocol has no message to spread a `forget`.
    if (isNative) await eventually(() => expect(peer2?.detail(dead)).toBeUndefined());
    else expect(peer2?.detail(dead)?.status).toBe("failed");

    expect(codeThrownBy(() => peer0.forget(dead))).toBe("UNKNOWN_MEMBER");
    expect(codeThrownBy(() => peer0.forget(live))).toBe("MEMBER_LIVE");
    expect(codeThrownBy(() => peer0.forget(peer0.address))).toBe("MEMBER_LIVE");
    await peer0.stop();
    expect(codeThrownBy(() => peer0.forget(dead))).toBe("STOPPED");
  });

  test("membership events carry a wall-clock timestamp", async () => {
    const startedAtMs = Date.now();
    const [peer0, peer1] = await startCluster(2);
    const log = new EventLog(peer0);
    await peer1?.stop();
    const event = await log.waitFor("member-failed peer1");
    if (event.type === "events-dropped") return expect.fail("no event was to be dropped");
    expect(event.at).toBeGreaterThanOrEqual(startedAtMs - 1);
    expect(event.at).toBeLessThanOrEqual(Date.now() + 1);
  });
});

test("a member-suspected event is emitted for a suspected member, and explain() gives the wall-clock time of the suspicion", async () => {
  const [peer0, peer1] = await startCluster(2);
  const address = peer1?.address ?? "";
  const log = new EventLog(peer0);
  await peer1?.stop();
  const event = await log.waitFor("member-suspected peer1");
  expect(event).toMatchObject({ member: { address, status: "live" } });
  await log.waitFor("member-failed peer1");
  const suspected = peer0.explain(address).find(({ type }) => type === "suspected");
  expect(suspected?.at).toBeGreaterThan(Date.now() - 60_000);
});
