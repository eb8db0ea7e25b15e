// Checks that a peer without a logger emits a process warning that explains why it cannot join or become ready.

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import { dnsSrv, type Peer } from "gossip";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { TestAuthority } from "../support/certificates.js";
import { startDnsServer } from "../support/dns-server.js";
import { eventually } from "../support/eventually.js";
import { hasIpv6Loopback } from "../support/hosts.js";
import { startPeer, type TestPeerOptions } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";
import { testEach } from "../support/test-sets.js";

const CLOSED_PORT = "127.0.0.1:1";
const key = (byte: number) => ({ keys: [Buffer.alloc(32, byte).toString("base64")] });
const tls = async () => ({ tls: await (await TestAuthority.make()).issue() });

async function startBeside(seed: TestPeerOptions, own: TestPeerOptions): Promise<Peer> {
  return await startPeer({ ...own, seeds: [(await startPeer(seed)).address] });
}

async function addressOf(server): Promise<string> {
  server.listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * Makes the peer's start-up warning come sooner. Waits until the peer has tried its seeds, and then shortens the
 * one-second timers that delay the warning.
 */
async function hurry(peer: Peer): Promise<void> {
  await eventually(() => expect(peer.seeds().every(({ ended }) => ended)).toBe(true));
  const { setTimer } = peer.environment;
  peer.environment.setTimer = (call, ms) => setTimer(call, ms === 1_000 ? 1 : ms);
}

function recordWarnings(): (peer: Peer) => string[] {
  const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => emit.mockRestore());
  return ({ address }) =>
    emit.mock.calls.map(String).filter((text) => text.startsWith(`the peer at ${address} `));
}

test("a peer that cannot join or become ready emits one process warning that names the cause, and a healthy peer emits none", async () => {
  const warningsOf = recordWarnings();
  const healthy = await startBeside({}, { ready: "manual" });
  healthy.setReady();
  await healthy.ready();
  await hurry(healthy);
  const [cordoned, seededLater] = [await startPeer(), await startPeer()];
  void cordoned.cordon();
  void cordoned.ready();
  void seededLater.addSeed(CLOSED_PORT);
  const waiting: [Peer, RegExp][] = [
    [await startBeside(key(1), key(2)), /none of our shared keys/],
    [await startBeside(key(1), { detector: "worker" }), /lacks its keys/],
    [await startBeside({}, key(1)), /the same goes for keys/],
    [await startBeside({ cluster: "a" }, { cluster: "b" }), /cluster "a" and not "b"/],
    [await startBeside(await tls(), await tls()), /none of our CAs/],
    [await startBeside(await tls(), {}), /or its TLS/],
    [await startPeer({ seeds: [await addressOf(createServer())] }), /port of an HTTP server/],
    [await startPeer({ seeds: ["typo.test:1"], lookup: async () => [] }), /check its spelling/],
    [await startPeer({ minMembers: 2 }), /fewer than minMembers/],
    [seededLater, /ECONNREFUSED.*aloneAfterMs/],
    [cordoned, /uncordon/],
    [await startPeer({ ready: "manual" }), /call setReady\(\)/],
    [await startBeside({}, { ready: "manual" }), /call setReady\(\)/],
  ];
  for (const [peer] of waiting) await hurry(peer);
  for (const [peer, cause] of waiting)
    await eventually(() => expect(warningsOf(peer)).toEqual([expect.stringMatching(cause)]));
  expect(warningsOf(healthy)).toEqual([]);
});

/** Starts a peer that cannot join, and returns its warning. */
async function warningWith(options: TestPeerOptions): Promise<string> {
  const warningsOf = recordWarnings();
  const peer = await startPeer(options);
  await hurry(peer);
  await eventually(() => expect(warningsOf(peer)).toHaveLength(1));
  return warningsOf(peer)[0];
}

function resolvingTo(...ips: string[]) {
  return async () => ips;
}

test("the start-up warning names GOSSIP_LISTEN if a peer on loopback has seeds on other hosts", async () => {
  // The filter keeps the peer from dialling the seed.
  const warning = await warningWith({ seeds: ["192.0.2.1:1"], allowedAddresses: ["127.0.0.0/8"] });
  expect(warning).toContain("GOSSIP_LISTEN");
  expect(warning).not.toMatch(/alone/i);
});

describe.skipIf(!hasIpv6Loopback())("with IPv6 seeds", () => {
  testEach({
    quick: [["an IP address", { seeds: ["[::1]:1"] }]],
    slow: [
      ["a host name", { seeds: ["shop.test:1"], lookup: resolvingTo("::1") }],
      ["a seed source", { seeds: [async () => ["[::1]:1"]], cluster: "shop" }],
    ],
  })(
    "the start-up warning recommends listening on [::], not continuing alone, if a peer listens on IPv4 but has only IPv6 seeds (seed: %s)",
    async (_, options) => {
      const warning = await warningWith(options);
      expect(warning).toContain("listen on [::]:");
      expect(warning).not.toMatch(/alone/i);
    },
  );

  test.each([
    ["the peer listens on IPv6", { address: "[::1]:0", seeds: ["[::1]:1"] }],
    [
      "the seed resolves to both IPv4 and IPv6",
      { seeds: ["a.test:1"], lookup: resolvingTo("::1", "127.0.0.1") },
    ],
  ])(
    "the warning about an unreachable IPv6 seed suggests aloneAfterMs, without a hint about IPv6, if %s",
    { tags: "slow" },
    async (_, options) => {
      const warning = await warningWith(options);
      expect(warning).toContain("aloneAfterMs");
      expect(warning).not.toContain("IPv6");
    },
  );

  test("an IPv4-only peer that continues alone after failing to reach its IPv6 seed logs advice to listen on [::]", async () => {
    const logger = new RecordingLogger();
    await (await startPeer({ seeds: ["[::1]:1"], aloneAfterMs: 0, logger })).ready();
    await eventually(() => expect(logger.messages.join()).toMatch(/alone.*listen on \[::\]:/));
  });
});

describe.each([
  ["closes each connection", (socket: Socket) => socket.resume().end()],
  ["resets each connection", (socket: Socket) => socket.resetAndDestroy()],
  ["closes after the first bytes", (socket: Socket) => socket.once("data", () => socket.destroy())],
])("a seed behind a proxy that %s", (_, drop) => {
  testEach({
    quick: [["no encryption", async () => ({})]],
    slow: [
      ["keys", async () => key(1)],
      ["TLS", tls],
    ],
  })(
    "a peer with %s warns about sidecar proxies if its seed accepts connections and then drops them",
    async (_, security) => {
      const proxy = createTcpServer((socket) => drop(socket.on("error", () => {})));
      const options = { ...(await security()), seeds: [await addressOf(proxy)] };
      const warning = await warningWith(options);
      expect(warning).toMatch(/EMFILE.*sidecar.*exclude the peers' port/);
      expect(warning).not.toContain("this process has no free file descriptor");
    },
  );
});

test("the start-up warning says that DNS may list only healthy replicas when a seed's name has no record, or its port is closed", {
  tags: "slow",
}, async () => {
  const servers = [await startDnsServer(() => [])];
  for (const options of [
    { seeds: ["shop.test:1"], lookup: resolvingTo() },
    { seeds: ["shop.test:1"], lookup: resolvingTo("127.0.0.1") },
    { seeds: [dnsSrv("_gossip._tcp.shop.test", { servers })], cluster: "shop" },
  ])
    expect(await warningWith(options)).toMatch(
      /only healthy.*publishNotReadyAddresses.*aloneAfterMs/,
    );
});

test("the start-up warning for a seed with a closed port or a wrong shared key does not mention proxies, DNS health filtering or IPv6", {
  tags: "slow",
}, async () => {
  for (const options of [
    { seeds: [CLOSED_PORT] },
    { seeds: ["localhost:1"] },
    { ...key(2), seeds: [(await startPeer(key(1))).address] },
  ]) {
    const warning = await warningWith(options);
    expect(warning).not.toMatch(/proxy|healthy|IPv6/);
  }
});

test("repeated addSeed calls keep reporting the wrong shared key as their reason, even when rate limiting suppresses new dials", async () => {
  const { address } = await startPeer(key(1));
  const peer = await startPeer(key(2));
  for (let tries = 0; tries < 12; tries += 1)
    await expect(peer.addSeed(address)).rejects.toThrow("none of our shared keys");
});

test("aloneAfterMs lets a peer continue alone if its seed's port is closed, but not if the seed refuses the peer's shared key or cluster name", async () => {
  const warningsOf = recordWarnings();
  const refused = [
    await startBeside({ cluster: "a" }, { aloneAfterMs: 0 }),
    await startBeside(key(1), { ...key(2), aloneAfterMs: 0 }),
    await startBeside(key(1), { aloneAfterMs: 0 }),
  ];
  await (await startPeer({ seeds: [CLOSED_PORT], aloneAfterMs: 0, waitForSeeds: true })).ready();
  for (const peer of refused) await hurry(peer);
  for (const peer of refused) {
    await eventually(() => expect(warningsOf(peer)).toHaveLength(1));
    expect(peer.health().stage).toBe("seeking");
  }
});
