// Tests seeds: the addresses through which a peer finds its cluster, at the start and later.

import {
  createServer,
  type Http2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { hasIpv6Loopback, portOf, startSilentHost, unusedAddress } from "../support/hosts.js";
import { allowNoKeys } from "../support/no-keys.js";
import {
  addressesSeenBy,
  errorCodeOf,
  errorOf,
  expectAllSeeAll,
  forEachFailureDetection,
  namesSeenBy,
  restartPeer,
  startPeer,
} from "../support/peers.js";

/**
 * How long a test waits for a peer to retry a seed that did not answer. The retry starts after at most 5 s, and the
 * rest is time for it to complete.
 */
const SEED_BOUND_MS = 20_000;

/** Makes `server`, which is not a peer, listen until the test ends. Returns its address. */
async function listening(server: Http2Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

forEachFailureDetection((kind) => {
  test("addSeed resolves after the seed has answered and is listed", async () => {
    const peer0 = await startPeer({ name: "peer0" });
    const peer1 = await startPeer({ name: "peer1" });
    await peer0.addSeed(peer1.address);
    expect(namesSeenBy(peer0)).toEqual({ [peer0.address]: "peer0", [peer1.address]: "peer1" });
  });

  test("concurrent addSeed calls for one seed all resolve or all reject", async () => {
    const peer0 = await startPeer();
    const peer1 = await startPeer();
    await Promise.all([1, 2, 3].map(() => peer0.addSeed(peer1.address)));
    expect(peer0.stats().seeds).toBe(1);

    const dead = await unusedAddress();
    const codes = await Promise.all([1, 2, 3].map(() => errorCodeOf(peer0.addSeed(dead))));
    expect(codes).toEqual(["SEED_UNREACHABLE", "SEED_UNREACHABLE", "SEED_UNREACHABLE"]);
  });

  test("addSeed rejects with SEED_UNREACHABLE and the reason if the seed refuses the connection or stays silent", async () => {
    const peer = await startPeer({
      exchangeTimeoutMs: 100,
      pingTimeoutMs: 100,
      probeTimeoutMs: 100,
    });
    const dead = await unusedAddress();
    const patient = await startPeer();
    const refused = await errorOf(patient.addSeed(dead));
    expect(refused.code).toBe("SEED_UNREACHABLE");
    expect(refused.message).toContain(dead);
    expect(refused.message).toContain("ECONNREFUSED");

    const { address: silent } = await startSilentHost();
    const timedOut = await errorOf(peer.addSeed(silent));
    expect(timedOut.code).toBe("SEED_UNREACHABLE");
    // Opening a link of the native protocol has a longer timeout than a call of the legacy protocol.
    const boundMs = kind === "immediate" ? 100 : 5_000;
    expect(timedOut.message).toContain(`did not answer within ${boundMs} ms`);
    expectAllSeeAll([peer]);
  });

  test("addSeed fails with SEED_UNREACHABLE if the seed is a web server, and the peer does not count as joined", async () => {
    const server = createServer((_, response) => response.writeHead(404).end());
    const seed = await listening(server);
    const peer = await startPeer({ seeds: [seed] });
    const error = await errorOf(peer.addSeed(seed));
    expect(error).toMatchObject({ code: "SEED_UNREACHABLE" });
    expect(error.message).toContain("HTTP status code 404");
    expect(peer.health()).toMatchObject({
      isJoined: false,
      reason: expect.stringContaining("seeds"),
    });
  });

  test.each([
    ["none of a peer's methods", () => false],
    ["only the Ping method", (path: string) => path.endsWith("/Ping")],
  ])(
    "addSeed fails with SEED_UNREACHABLE for an unrelated gRPC server that implements %s",
    async (_, serves) => {
      const server = createServer();
      server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
        const status = serves(headers[":path"] ?? "") ? "0" : "12";
        stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
        stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": status }));
        stream.resume();
        stream.end(status === "0" ? Buffer.alloc(5) : undefined);
      });
      const seed = await listening(server);
      const peer = await startPeer();
      expect(peer.health().isJoined).toBe(true);
      const error = await errorOf(peer.addSeed(seed));
      expect(error).toMatchObject({ code: "SEED_UNREACHABLE" });
      expect(error.message).toContain("UNIMPLEMENTED");
      expect(peer.health().isJoined).toBe(false);
    },
  );

  test.each([
    ["every call", () => true],
    ["only ShareData calls", (path: string) => path.endsWith("/ShareData")],
  ])("addSeed fails with SEED_UNREACHABLE for a server that echoes %s", async (_, serves) => {
    const server = createServer();
    server.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const isServed = serves(headers[":path"] ?? "");
      stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
      stream.on("wantTrailers", () =>
        stream.sendTrailers({ "grpc-status": isServed ? "0" : "12" }),
      );
      stream.on("error", () => {});
      if (isServed) stream.pipe(stream);
      else stream.resume().end();
    });
    const seed = await listening(server);
    const peer = await startPeer({ seeds: [seed] });
    const error = await errorOf(peer.addSeed(seed));
    expect(error).toMatchObject({ code: "SEED_UNREACHABLE" });
    expect(error.message).toContain("the port echoes what it receives");
    expect(addressesSeenBy(peer)).toEqual([peer.address]);
  });

  test("addSeed resolves if the seed is the peer itself under another host name", async () => {
    const peer = await startPeer();
    await peer.addSeed(`localhost:${portOf(peer.address)}`);
    expect(addressesSeenBy(peer)).toEqual([peer.address]);
  });

  test("a seed given by an alternative address of a peer is not listed as a separate member", async () => {
    allowNoKeys();
    const [address, other] = hasIpv6Loopback() ? ["[::]:0", "[::1]"] : ["0.0.0.0:0", "127.0.0.2"];
    const peer0 = await startPeer({ name: "peer0", address, advertiseAddress: "127.0.0.1:0" });
    const peer1 = await startPeer({ name: "peer1" });
    await peer1.addSeed(`${other}:${portOf(peer0.address)}`);
    await eventually(() => expectAllSeeAll([peer0, peer1]));
  });

  test("all peers can be given the same seed list, which includes their own addresses", async () => {
    const seeds = [await unusedAddress(), await unusedAddress(), await unusedAddress()];
    const peers = await Promise.all(
      seeds.map((address, index) => restartPeer(address, { name: `peer${index}`, seeds })),
    );
    await eventually(() => expectAllSeeAll(peers), SEED_BOUND_MS);
    for (const peer of peers) await peer.addSeed(peer.address);
    expectAllSeeAll(peers);
  });

  test("a peer whose only seed is its own address dials nothing, and addSeed resolves", async () => {
    const address = await unusedAddress();
    const peer = await restartPeer(address, { seeds: [address] });
    await peer.addSeed(address);
    expect(addressesSeenBy(peer)).toEqual([address]);
    expect(peer.stats()).toMatchObject({ exchangesStarted: 0, linksOpened: 0 });
  });
});

test("a restarted seed is reached by the next dial, however many dials it has refused", async () => {
  const address = await unusedAddress();
  const seed = await startPeer({ address });
  const survivor = await startPeer({ seeds: [address] });
  await eventually(() => expectAllSeeAll([seed, survivor]));
  await seed.leave();
  await eventually(() => expect(survivor.links()).toEqual([]));
  // The transport backs off from a member's port after 48 unanswered dials.
  for (let count = 0; count < 60; count += 1) await errorOf(survivor.addSeed(address));
  await startPeer({ address });
  await expect(survivor.addSeed(address)).resolves.toBeUndefined();
});
