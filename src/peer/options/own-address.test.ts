import { expect, test } from "vitest";
import { chooseOwnIp } from "./own-address.js";

function choose(ips: string[], routes: (string | undefined)[] = []) {
  const candidates = ips.map((ip, index) => ({ ip, interfaceName: `eth${index}` }));
  return chooseOwnIp("[::]:7946", candidates, routes);
}

test.each([
  ["the only private address", ["203.0.113.5", "10.0.0.5"], [], "10.0.0.5"],
  ["the route to the seeds", ["172.17.0.1", "10.0.0.5"], ["10.0.0.5", undefined], "10.0.0.5"],
  ["a public route", ["203.0.113.5", "10.0.0.5"], ["203.0.113.5"], "203.0.113.5"],
  ["an outside address although a seed is local", ["10.0.0.5"], ["127.0.0.1"], "10.0.0.5"],
  ["IPv4 of two families", ["fd00::5", "10.0.0.5"], [], "10.0.0.5"],
  ["IPv6 if the seeds have it", ["fd00::5", "10.0.0.5"], ["fd00::5"], "fd00::5"],
  ["loopback on a machine without a network", [], ["127.0.0.1"], "127.0.0.1"],
])("address detection chooses %s", (_, ips, routes, chosen) => {
  expect(choose(ips, routes)).toBe(chosen);
});

test("address detection fails when there is no single suitable address, and the error lists the candidates", () => {
  const ips = ["10.0.0.5", "172.17.0.1"];
  for (const routes of [[], ips])
    expect(() => choose(ips, routes)).toThrow("10.0.0.5 (eth0), 172.17.0.1 (eth1)");
  expect(() => choose(["203.0.113.5"])).toThrow("203.0.113.5 (eth0)");
  expect(() => choose([], [undefined])).toThrow("no address that other machines can reach");
});

test("the error for an IPv4 listener with IPv6-only seeds advises listening on [::]", () => {
  expect(() => chooseOwnIp("0.0.0.0:7946", [], ["fd00::5"])).toThrow("listen on [::]:7946");
});
