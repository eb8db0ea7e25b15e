// Tests a cluster over mutual TLS: it keeps its links while certificates are replaced, and closes links whose
// certificate has expired or lost its trust.

import { once } from "node:events";
import http2 from "node:http2";
import net from "node:net";
import tls from "node:tls";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { errorOf, expectAllSeeAll, startPeer } from "../../support/peers.js";
import { startTlsCluster, startTlsPeer } from "../../support/tls-peers.js";

const authority = await TestAuthority.make();
const sound = await authority.issue();

test("a cluster's certificate authority can be replaced with reloadTls() without losing a member", async () => {
  const next = await TestAuthority.make("the next authority");
  const cluster = await startTlsCluster([sound, sound, sound]);
  const peers = cluster.map(({ peer }) => peer);
  const steps = [
    // First all peers trust the new CA, then all use certificates signed by it, and finally the old CA is dropped.
    await authority.issue({}, [authority, next]),
    await next.issue({}, [authority, next]),
    await next.issue(),
  ];
  for (const step of steps) {
    for (const peer of peers) await peer.reloadTls(step);
    const newcomer = await startTlsPeer(step, { seeds: [peers[0]?.address ?? ""] });
    await eventually(() => expectAllSeeAll([...peers, newcomer.peer]));
    await newcomer.peer.leave();
    await eventually(() => expectAllSeeAll(peers));
  }
  // Check only the original members. A new peer that leaves right after joining may be declared failed before its leave
  // announcement arrives.
  const isOfThese = (message: string) => peers.some(({ address }) => message.includes(address));
  for (const { logger } of cluster) {
    const lost = logger.messages.filter((message) => /^(deleted|suspect)/.test(message));
    expect(lost.filter(isOfThese)).toEqual([]);
  }
  const late = await startTlsPeer(await authority.issue({}, [authority, next]));
  await errorOf(late.peer.addSeed(peers[0]?.address ?? ""));
  await eventually(() => expect(peers[0]?.stats().tlsRefused.untrusted).toBeGreaterThan(0));
});

test.each([undefined, "worker"])(
  "reloadTls() keeps the options of the last successful reload, and does not trust a removed CA again (detector %s)",
  async (detector) => {
    const next = await TestAuthority.make("the next authority");
    const { peer } = await startTlsPeer(await next.issue({}, [authority, next]), { detector });
    await peer.reloadTls(await next.issue());
    await errorOf(peer.reloadTls({ ...sound, cert: "/nowhere/peer.pem" }));
    await peer.reloadTls();
    const removed = await startTlsPeer(await authority.issue({}, [authority, next]));
    await errorOf(removed.peer.addSeed(peer.address));
    await eventually(() => expect(peer.stats().tlsRefused.untrusted).toBeGreaterThan(0));
    const trusted = await startTlsPeer(await next.issue());
    await trusted.peer.addSeed(peer.address);
  },
);

test("an existing TLS connection stays open when reloadTls() adds a CA and changes the peer's certificate", async () => {
  const next = await TestAuthority.make("the next authority");
  const renewed = await next.issue({}, [authority, next]);
  const { peer } = await startTlsPeer(sound);
  const session = http2.connect(`https://${peer.address}`, sound).on("error", () => {});
  onTestFinished(() => session.destroy());
  await once(session, "remoteSettings");
  await peer.reloadTls(renewed);
  await promisify(session.ping).call(session);
  expect(session.closed).toBe(false);
});

test("a TLS client that does not negotiate HTTP/2 is told so, and does not disturb the next connection", async () => {
  const { peer } = await startTlsPeer(sound);
  const port = Number(peer.address.split(":")[1]);
  const socket = tls.connect({ ...sound, port, host: "127.0.0.1", allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  const [answer] = await once(
    socket.on("error", () => {}),
    "data",
  );
  expect(String(answer)).toContain("Missing ALPN Protocol");
  const other = await startTlsPeer(sound);
  await other.peer.addSeed(peer.address);
  await eventually(() => expectAllSeeAll([peer, other.peer]));
});

test("a link closes when reloadTls() removes the CA of the other peer's certificate", async () => {
  const next = await TestAuthority.make("the next authority");
  const [old, changed, other] = await startTlsCluster([
    await authority.issue({}, [authority, next]),
    await next.issue({}, [authority, next]),
    await next.issue({}, [authority, next]),
  ]);
  if (changed === undefined || other === undefined) return expect.fail("there are three");
  // Two peers that dial each other at once have two links for a moment.
  const linked = () => [...new Set(changed.peer.links().map(({ address }) => address))];
  await eventually(() => expect(linked()).toContain(old.peer.address));
  await changed.peer.reloadTls(await next.issue());
  await eventually(() => expect(linked()).toEqual([other.peer.address]));
  await eventually(() => expect(changed.peer.stats().tlsRefused.untrusted).toBeGreaterThan(0));
  expect(linked()).toEqual([other.peer.address]);
});

test("a TLS handshake is refused if reloadTls() removes the caller's CA while the handshake is in progress", async () => {
  const next = await TestAuthority.make("the next authority");
  const { peer } = await startTlsPeer(await authority.issue({}, [authority, next]));
  const { ca, cert, key } = await authority.issue();
  const slow = await slowConnection(peer.address);
  const ALPNProtocols = ["h2"];
  const socket = tls.connect({ port: slow.port, host: "127.0.0.1", ca, cert, key, ALPNProtocols });
  onTestFinished(() => void socket.destroy());
  await once(socket, "secureConnect");
  await peer.reloadTls(await next.issue());
  const closed = once(socket, "close");
  socket.on("error", () => {}).resume();
  slow.release();
  await closed;
  expect(peer.links()).toEqual([]);
});

/**
 * Starts a proxy to a peer that forwards the caller's first chunk of data, and holds back the rest until `release` is
 * called.
 */
async function slowConnection(address: string) {
  const [, port = ""] = address.split(":");
  const held: Buffer[] = [];
  let release = (): void => {};
  const server = net.createServer((caller) => {
    const called = net.connect(Number(port), "127.0.0.1");
    called.pipe(caller).on("error", () => {});
    called.on("error", () => {});
    caller.once("data", (hello) => {
      called.write(hello);
      caller.on("data", (data) => held.push(data));
      release = () => {
        for (const data of held) called.write(data);
        caller.pipe(called);
      };
    });
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return { port: (server.address() as net.AddressInfo).port, release: () => release() };
}

test("a link closes when the other peer's TLS certificate expires, and is restored after that certificate is renewed", {
  tags: "slow",
}, async () => {
  // OpenSSL uses the real clock, so the certificate must be valid for long enough that the peers can join.
  const short = await authority.issue({ to: 10_000 });
  const [lasting, brief] = await startTlsCluster([sound, short]);
  if (brief === undefined) return expect.fail("there are two");
  const expiresAt = brief.peer.stats().certificateExpiresAt ?? 0;
  expect(expiresAt).toBeGreaterThan(Date.now());
  await eventually(() => {
    expect(lasting.peer.stats().tlsRefused.expired).toBeGreaterThan(0);
  });
  expect(Date.now()).toBeGreaterThanOrEqual(expiresAt);
  expect(lasting.peer.links()).toEqual([]);
  await brief.peer.reloadTls(sound);
  await eventually(() => expectAllSeeAll([lasting.peer, brief.peer]));
  await eventually(() => expect(lasting.peer.links()).toHaveLength(1));
});

test("reloadTls rejects unusable certificates with an explanation, and keeps the current certificates", async () => {
  const { peer } = await startTlsPeer(sound);
  const stranger = await authority.issue({ hosts: ["10.9.9.9"] });
  const { key } = await authority.issue();
  const faults = [
    await errorOf(peer.reloadTls({ ...sound, cert: "/nowhere/peer.pem" })),
    await errorOf(peer.reloadTls({ ...sound, key })),
    await errorOf(peer.reloadTls({ ...sound, ca: Buffer.from("nothing") })),
    await errorOf(peer.reloadTls(stranger)),
  ];
  expect(faults.map(({ code }) => code)).toEqual(faults.map(() => "INVALID_TLS"));
  expect(faults.map(({ message }) => message)).toEqual([
    expect.stringMatching(/^tls\.cert \/nowhere\/peer\.pem cannot be read/),
    expect.stringMatching(/^tls\.key is not the key of tls\.cert/),
    expect.stringMatching(/^tls\.ca is not PEM/),
    expect.stringMatching(/does not name the host of 127\.0\.0\.1:\d+, only 10\.9\.9\.9/),
  ]);
  const { peer: other } = await startTlsPeer(sound);
  await other.addSeed(peer.address);
  const plain = await startPeer();
  expect((await errorOf(plain.reloadTls())).code).toBe("INVALID_OPTION");
});

test("a peer does not start with a TLS certificate for another host", async () => {
  const stranger = await authority.issue({ hosts: ["10.9.9.9"] });
  const error = await errorOf(startPeer({ tls: stranger }));
  expect(error.code).toBe("INVALID_TLS");
  expect(error.message).toContain("gossip certs issue");
});
