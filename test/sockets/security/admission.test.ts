// Tests how a peer admits other peers by cluster name and by the options `allow` and `allowedAddresses`. Also tests how
// these affect the legacy protocol, which has no such checks of its own.

import { status } from "@grpc/grpc-js";
import { describe, expect, onTestFinished, test } from "vitest";
import { forgeRecord, HostileLink } from "../../attack/hostile-link.js";
import { eventually } from "../../support/eventually.js";
import { portOf } from "../../support/hosts.js";
import { errorOf, expectAllSeeAll, startCluster, startPeer } from "../../support/peers.js";
import { RawClient, SHARE_DATA } from "../../support/raw-client.js";
import { RecordingLogger } from "../../support/recording-logger.js";

describe("a cluster with a name", () => {
  test("a peer with a cluster name refuses calls of the legacy protocol with an explanation", async () => {
    const peer = await startPeer({ cluster: "blue" });
    const client = new RawClient(peer.address);
    for (const method of ["/GossipService/Ping", SHARE_DATA]) {
      const { code, details } = await client.call(method, [Buffer.alloc(0)]);
      expect(code).toBe(status.FAILED_PRECONDITION);
      expect(details).toContain("takes no calls of the legacy protocol");
    }
    expect(peer.stats().rejected["dialect-off"]).toBe(2);
  });

  test("a peer with a cluster name does not join a peer that speaks only the legacy protocol, and explains why", async () => {
    const original = await startPeer({ failureDetection: "immediate" });
    const peer = await startPeer({ cluster: "blue" });
    const error = await errorOf(peer.addSeed(original.address));
    expect(error.message).toContain("turns the legacy protocol off");
    expect(original.stats().exchangesServed).toBe(0);
    expect([peer.members().size, original.members().size]).toEqual([1, 1]);
  });

  test("a named cluster does not merge with a peer that has a different cluster name or none, whichever side dials", async () => {
    const [blue] = await startCluster(2, { cluster: "blue" });
    for (const cluster of ["green", ""]) {
      const stranger = await startPeer({ cluster });
      const errors = [
        await errorOf(stranger.addSeed(blue.address)),
        await errorOf(blue.addSeed(stranger.address)),
      ];
      for (const { message } of errors) expect(message).toMatch(/cluster|legacy protocol/);
      expect([stranger.members().size, blue.members().size]).toEqual([1, 2]);
    }
  });

  test('the cluster option cannot be combined with the legacy failureDetection: "immediate"', async () => {
    const error = await errorOf(startPeer({ cluster: "blue", failureDetection: "immediate" }));
    expect(error.code).toBe("INVALID_OPTION");
    expect(error.message).toContain("remove either");
  });
});

describe("the option allow", () => {
  test("a peer refuses both inbound and outbound links if its allow callback, given the other peer's address and source IP, returns false", async () => {
    const asked: unknown[] = [];
    const logger = new RecordingLogger();
    const strict = await startPeer({
      logger,
      allow: (candidate) => {
        asked.push(candidate);
        return false;
      },
    });
    const peer = await startPeer();
    const inbound = await errorOf(peer.addSeed(strict.address));
    expect(inbound.message).toContain(`does not allow ${peer.address} (option allow)`);
    expect(asked[0]).toEqual({ address: peer.address, ip: "127.0.0.1", peerIds: [] });
    const outbound = await errorOf(strict.addSeed(peer.address));
    expect(outbound.message).toContain(`does not allow ${peer.address} (option allow)`);
    expect(asked.at(-1)).toEqual({ address: peer.address, ip: undefined, peerIds: [] });
    expect(strict.stats().rejected["not-allowed"]).toBeGreaterThanOrEqual(2);
    expect(strict.members().size).toBe(1);
    expect(logger.messages.some((message) => message.includes("not-allowed"))).toBe(true);
  });

  test("the allow callback admits a peer for which it returns true, and refuses a peer if it throws", async () => {
    const peer = await startPeer();
    const choosy = await startPeer({ allow: ({ address }) => address === peer.address });
    await peer.addSeed(choosy.address);
    await eventually(() => expectAllSeeAll([peer, choosy]));
    const broken = await startPeer({
      allow: () => {
        throw new Error("a fault of the rule");
      },
    });
    expect((await errorOf(peer.addSeed(broken.address))).message).toContain("does not allow");
  });
});

describe("the option allowedAddresses", () => {
  test("allowedAddresses refuses and counts connections from outside the allowed ranges", async () => {
    const closed = await startPeer({ allowedAddresses: ["10.0.0.0/8", "fd00::/8"] });
    const peer = await startPeer();
    await errorOf(peer.addSeed(closed.address));
    expect(closed.stats().rejected["not-allowed"]).toBeGreaterThan(0);
    expect(peer.members().size).toBe(1);
  });

  test("allowedAddresses prevents dialling outside the allowed ranges, whether by IP address or by host name", async () => {
    const peer = await startPeer();
    const closed = await startPeer({ allowedAddresses: ["10.0.0.0/8"] });
    for (const host of ["127.0.0.1", "localhost"]) {
      const error = await errorOf(closed.addSeed(`${host}:${portOf(peer.address)}`));
      expect(error.message).toContain("allowedAddresses");
    }
    expect(peer.stats().probesServed).toBe(0);
  });

  test("allowedAddresses drops the records of members outside the allowed ranges, and does not forward them", async () => {
    const allowedAddresses = ["127.0.0.0/8"];
    const closed = await startPeer({ allowedAddresses });
    const friend = await startPeer({ seeds: [closed.address] });
    await eventually(() => expectAllSeeAll([closed, friend]));
    const outside = ["10.99.0.1:7946", "[2001:db8::1]:7946"];
    const liar = new HostileLink(portOf(closed.address), "127.0.0.1:1", {
      hello: { originals: outside },
    });
    onTestFinished(() => liar.close());
    const inside = `127.0.0.1:${portOf(closed.address) - 1}`;
    liar.tells([...outside, inside].map((address) => forgeRecord(address)));
    await eventually(() => expect(friend.members().has(inside)).toBe(true));
    expect(closed.stats().rejected["not-allowed"]).toBe(2 * outside.length);
    for (const address of outside) {
      expect([closed, friend].map((peer) => peer.detail(address))).toEqual([undefined, undefined]);
    }
  });

  test.each(["suspicion", "immediate"] as const)(
    "allowedAddresses also applies to the legacy protocol: a peer drops records of members outside the allowed ranges (failureDetection: %s)",
    async (failureDetection) => {
      const closed = await startPeer({ allowedAddresses: ["127.0.0.0/8"], failureDetection });
      const client = new RawClient(closed.address);
      await client.share([{ addr: "10.99.0.1:7946", version: 1 }]);
      const { rejected, candidates, pingsStarted, linksOpened } = closed.stats();
      expect(rejected["not-allowed"]).toBe(1);
      expect([candidates, pingsStarted, linksOpened]).toEqual([0, 0, 0]);
    },
  );

  test("allowedAddresses refuses a peer that advertises an address outside the allowed ranges, and tells it the reason", async () => {
    const closed = await startPeer({ allowedAddresses: ["127.0.0.0/8"] });
    const peer = await startPeer({ advertiseAddress: "10.99.0.1:7946" });
    const error = await errorOf(peer.addSeed(closed.address));
    expect(error.message).toContain("10.99.0.1:7946 is outside of the allowedAddresses");
    expect(closed.members().size).toBe(1);
  });

  test.each(["10.0.0.0/33", "10.0.0", "host", "::/129", ""])(
    "allowedAddresses rejects the invalid range %j",
    async (text) => {
      const error = await errorOf(startPeer({ allowedAddresses: [text] }));
      expect(error.code).toBe("INVALID_OPTION");
      expect(error.message).toContain("10.0.0.0/8");
    },
  );
});
