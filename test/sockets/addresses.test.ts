// Tests the addresses that a peer listens on, advertises, and is known by.

import { beforeEach, expect, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { hasIpv6Loopback, portOf } from "../support/hosts.js";
import { allowNoKeys } from "../support/no-keys.js";
import { expectAllSeeAll, forEachFailureDetection, startPeer } from "../support/peers.js";

beforeEach(allowNoKeys);

/** The IPv6 loopback host as a one-element list, or an empty list if this machine has no IPv6 loopback address. */
const ipv6Hosts = hasIpv6Loopback() ? ["[::1]"] : [];

forEachFailureDetection(() => {
  const everywhere = [
    ["0.0.0.0:0", "127.0.0.1"],
    ["0.0.0.0:0", "localhost"],
    ...ipv6Hosts.flatMap((ipv6) => [
      ["[::]:0", ipv6],
      ["[::]:0", "127.0.0.1"],
    ]),
  ] as [string, string][];

  test.each(everywhere)(
    "a peer that listens on %s is listed by other members under its advertiseAddress (host: %s)",
    async (address, host) => {
      const options = { address, advertiseAddress: `${host}:0` };
      const peer0 = await startPeer({ ...options, name: "peer0" });
      const peer1 = await startPeer({ ...options, name: "peer1", seeds: [peer0.address] });
      expect(peer0.address).toBe(`${host}:${portOf(peer0.address)}`);
      expect(portOf(peer0.address)).toBeGreaterThan(0);
      await eventually(() => expectAllSeeAll([peer0, peer1]));
    },
  );

  test("peers with IPv4 addresses, IPv6 addresses and host names form one cluster", async () => {
    const first = await startPeer({ name: "first" });
    const hosts = ["127.0.0.1", "localhost", ...ipv6Hosts];
    const others = await Promise.all(
      hosts.map((host) => startPeer({ address: `${host}:0`, name: host, seeds: [first.address] })),
    );
    await eventually(() => expectAllSeeAll([first, ...others]));
  });
});

test("with legacy failure detection, a peer whose advertised address is unreachable is not listed, but still lists the other members", async () => {
  const peer0 = await startPeer({ name: "peer0", failureDetection: "immediate" });
  const hidden = await startPeer({
    name: "hidden",
    advertiseAddress: "127.0.0.1:1",
    failureDetection: "immediate",
    seeds: [peer0.address],
  });
  await eventually(() => expect(hidden.members().has(peer0.address)).toBe(true));
  // Wait until peer0 has tried and failed to reach the advertised address.
  await eventually(() => expect(peer0.stats().exchangesFailed).toBeGreaterThan(0));
  expectAllSeeAll([peer0]);
});

test.each(ipv6Hosts)(
  "a peer that listens on all interfaces recognises a seed address as its own if the address has the peer's port and the host %s",
  { tags: "slow" },
  async (host) => {
    const peer = await startPeer({ address: "[::]:0", advertiseAddress: "127.0.0.1:0" });
    await peer.addSeed(`${host}:${portOf(peer.address)}`);
    expect(peer.health().stage).toBe("seeking");
    await peer.map("flags").ready();
    expect(peer.health().stage).toBe("alone");
  },
);
