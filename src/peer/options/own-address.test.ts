import { expect, test } from "vitest";
import { chooseOwnIp } from "./own-address.js";

function choose(ips: string[], routes: (string | undefined)[] = []) {
  const candidates = ips.map((ip, index) => ({ ip, interfaceName: `eth${index}` }));
  return chooseOwnIp("[::]:7946", candidates, routes);
}

test.each([
  ["the only private address", ["203.0.113.5", "10.0.0.5"], [], "10.0.0.5"],
  [
    "the local address of the route to the seeds",
    ["172.17.0.1", "10.0.0.5"],
    ["10.0.0.5", undefined],
    "10.0.0.5",
  ],
  [
    "a public address if the route to the seeds uses it",
    ["203.0.113.5", "10.0.0.5"],
    ["203.0.113.5"],
    "203.0.113.5",
  ],
  [
    "a non-loopback address although a seed is on loopback",
    ["10.0.0.5"],
    ["127.0.0.1"],
    "10.0.0.5",
  ],
  [
    "the IPv4 address if it has both IPv4 and IPv6 and knows no route to a seed",
    ["fd00::5", "10.0.0.5"],
    [],
    "10.0.0.5",
  ],
  [
    "the IPv6 address if the route to the seeds uses it",
    ["fd00::5", "10.0.0.5"],
    ["fd00::5"],
    "fd00::5",
  ],
  ["loopback on a machine without a network", [], ["127.0.0.1"], "127.0.0.1"],
])("when a peer detects which address to advertise, it chooses %s", (_, ips, routes, chosen) => {
  expect(choose(ips, routes)).toBe(chosen);
});

test("detecting the address to advertise fails when there is no single suitable address, and the error lists the machine's addresses", () => {
  const ips = ["10.0.0.5", "172.17.0.1"];
  for (const routes of [[], ips])
    expect(() => choose(ips, routes)).toThrow("10.0.0.5 (eth0), 172.17.0.1 (eth1)");
  expect(() => choose(["203.0.113.5"])).toThrow("203.0.113.5 (eth0)");
  expect(() => choose([], [undefined])).toThrow("no address that other machines can reach");
});

test("the error for an IPv4 listener with IPv6-only seeds advises listening on [::]", () => {
  expect(() => chooseOwnIp("0.0.0.0:7946", [], ["fd00::5"])).toThrow("listen on [::]:7946");
});
