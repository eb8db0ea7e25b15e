// Tests invalid options of `Peer.start`, and the error codes and messages with which they are rejected.

import { Peer, type PeerOptions } from "gossip";
import { expect, test } from "vitest";
import { errorOf, startPeer } from "../support/peers.js";

const ADDRESS = "127.0.0.1:0";

/** Invalid options that plain JavaScript can pass, each with the option name that the error message must start with. */
const invalidOptions: readonly [string, unknown][] = [
  ["options", undefined],
  ["options", null],
  ["options", ADDRESS],
  ["address", {}],
  ["address", { address: 7946 }],
  ["address", { address: null }],
  ["advertiseAddress", { address: ADDRESS, advertiseAddress: 7946 }],
  ["pingPeriodMs", { address: ADDRESS, pingPeriodMs: "100" }],
  ["seeds", { address: ADDRESS, seeds: ADDRESS }],
  ["seeds.1", { address: ADDRESS, seeds: ["127.0.0.1:1", 7946] }],
  ["failureDetection", { address: ADDRESS, failureDetection: "lenient" }],
  ["logger", { address: ADDRESS, logger: null }],
  ["logger", { address: ADDRESS, logger: { info: () => {} } }],
  ["limits", { address: ADDRESS, limits: null }],
  ["limits.maxMembers", { address: ADDRESS, limits: { maxMembers: 0 } }],
  ["limits.maxConnections", { address: ADDRESS, limits: { maxConnections: 39 } }],
  ["limits.maxFriends", { address: ADDRESS, limits: { maxFriends: 1 } }],
  ["pingPeriod", { address: ADDRESS, pingPeriod: 100 }],
];

test.each(invalidOptions)(
  "Peer.start rejects with INVALID_OPTION and a message that starts with %s for the options %j",
  async (name, options) => {
    const { code, message } = await errorOf(Peer.start(options as PeerOptions));
    expect(code).toBe("INVALID_OPTION");
    expect(message.split(" ")[0]).toBe(name);
  },
);

const invalidAddresses: readonly [string, PeerOptions][] = [
  ["a port alone", { address: "7946" }],
  ["no port", { address: "127.0.0.1" }],
  ["a port beyond the range", { address: "127.0.0.1:65536" }],
  ["IPv6 without brackets", { address: "::1:7946" }],
  ["an IPv4 address with a part too many", { address: "127.0.0.0.1:7946" }],
  ["a seed with port 0", { address: ADDRESS, seeds: ["127.0.0.1:0"] }],
  ["a seed that is a URL", { address: ADDRESS, seeds: ["http://127.0.0.1:7946"] }],
  ["an advertised address without a port", { address: ADDRESS, advertiseAddress: "10.0.0.5" }],
  ["an advertised address for all", { address: ADDRESS, advertiseAddress: "0.0.0.0:7946" }],
];

test.each(invalidAddresses)(
  "Peer.start rejects with INVALID_ADDRESS and quotes the address when it is given %s",
  async (_, options) => {
    const { code, message } = await errorOf(Peer.start(options));
    expect(code).toBe("INVALID_ADDRESS");
    const given = options.advertiseAddress ?? options.seeds?.[0] ?? options.address;
    expect(message).toContain(JSON.stringify(given));
  },
);

test.each([
  ["no name", {}],
  ["a name that is not a string", { name: 5 }],
  ["a name above 1 KiB", { name: "é".repeat(513) }],
  ["a name that is half of a surrogate pair", { name: "\ud800" }],
])("Peer.start and updateInfo fail with INVALID_INFO if the info has %s", async (_, given) => {
  const info = given as { name: string };
  expect((await errorOf(Peer.start({ address: ADDRESS, info }))).code).toBe("INVALID_INFO");

  const peer = await startPeer({ name: "before" });
  expect(() => peer.updateInfo(info)).toThrow(expect.objectContaining({ code: "INVALID_INFO" }));
  expect(peer.info).toEqual({ name: "before" });
});

test("Peer.start fails with TOO_MANY_SEEDS for more distinct seeds than limits.maxSeeds, and counts duplicates once", async () => {
  const limits = { maxSeeds: 1 };
  const seeds = ["127.0.0.1:1", "127.0.0.1:2"];
  const { code, message } = await errorOf(Peer.start({ address: ADDRESS, limits, seeds }));
  expect(code).toBe("TOO_MANY_SEEDS");
  expect(message).toContain("limits.maxSeeds");

  const peer = await startPeer({ limits, seeds: ["127.0.0.1:1", "127.0.0.1:1"] });
  expect(peer.stats().seeds).toBe(1);
});
