// A peer without a logger says why it cannot begin.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Peer } from "gossip";
import { expect, onTestFinished, test, vi } from "vitest";
import { TestAuthority } from "../support/certificates.js";
import { eventually } from "../support/eventually.js";
import { startPeer, type TestPeerOptions } from "../support/peers.js";

const CLOSED_PORT = "127.0.0.1:1";
const key = (byte: number) => ({ keys: [Buffer.alloc(32, byte).toString("base64")] });
const tls = async () => ({ tls: await (await TestAuthority.make()).issue() });

async function startBeside(seed: TestPeerOptions, own: TestPeerOptions): Promise<Peer> {
  return await startPeer({ ...own, seeds: [(await startPeer(seed)).address] });
}

async function httpAddress(): Promise<string> {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Shortens the seconds that the warning counts, once the seeds have been tried. */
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

test("each cause of a long wait gives one warning, and a healthy start gives none", async () => {
  const warningsOf = recordWarnings();
  const healthy = await startBeside({}, {});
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
    [await startPeer({ seeds: [await httpAddress()] }), /port of an HTTP server/],
    [await startPeer({ seeds: ["typo.test:1"], lookup: async () => [] }), /check its spelling/],
    [await startPeer({ minMembers: 2 }), /fewer than minMembers/],
    [seededLater, /ECONNREFUSED.*aloneAfterMs/],
    [cordoned, /uncordon/],
  ];
  for (const [peer] of waiting) await hurry(peer);
  for (const [peer, cause] of waiting)
    await eventually(() => expect(warningsOf(peer)).toEqual([expect.stringMatching(cause)]));
  expect(warningsOf(healthy)).toEqual([]);
});

test("a refusal stays the reason while the dial budget skips dials", async () => {
  const { address } = await startPeer(key(1));
  const peer = await startPeer(key(2));
  for (let tries = 0; tries < 12; tries += 1)
    await expect(peer.addSeed(address)).rejects.toThrow("none of our shared keys");
});

test("aloneAfterMs overrides a closed port, but no wrong key, missing key or wrong cluster name", async () => {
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
