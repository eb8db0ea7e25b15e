// A table of valid and invalid addresses, and a comparison with Node's own IP address parser.

import { isIP } from "node:net";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  addressHint,
  formatAddress,
  type HostAndPort,
  isLoopback,
  parseAddress,
  parseListenAddress,
} from "./address.js";

const LABEL_63 = "a".repeat(63);
const NAME_253 = `${`${LABEL_63}.`.repeat(3)}${"b".repeat(61)}`;

const GOOD: readonly (readonly [string, HostAndPort["hostType"], string, number])[] = [
  ["127.0.0.1:7946", "ipv4", "127.0.0.1", 7946],
  ["0.0.0.0:1", "ipv4", "0.0.0.0", 1],
  ["255.255.255.255:65535", "ipv4", "255.255.255.255", 65_535],
  ["localhost:7946", "name", "localhost", 7946],
  ["LocalHost:7946", "name", "LocalHost", 7946],
  ["gossip.example.com:7946", "name", "gossip.example.com", 7946],
  ["gossip.example.com.:7946", "name", "gossip.example.com.", 7946],
  ["gossip-0.gossip_svc.default:7946", "name", "gossip-0.gossip_svc.default", 7946],
  ["3com.com:80", "name", "3com.com", 80],
  ["a:1", "name", "a", 1],
  [`${NAME_253}:1`, "name", NAME_253, 1],
  ["[::1]:7946", "ipv6", "::1", 7946],
  ["[::]:7946", "ipv6", "::", 7946],
  ["[2001:db8:0:1:2:3:4:5]:7946", "ipv6", "2001:db8:0:1:2:3:4:5", 7946],
  ["[2001:DB8::5]:7946", "ipv6", "2001:DB8::5", 7946],
  ["[1:2:3:4:5:6:7::]:7946", "ipv6", "1:2:3:4:5:6:7::", 7946],
  ["[::ffff:10.0.0.1]:7946", "ipv6", "::ffff:10.0.0.1", 7946],
  ["[1:2:3:4:5:6:10.0.0.1]:7946", "ipv6", "1:2:3:4:5:6:10.0.0.1", 7946],
  ["[fe80::1%eth0]:7946", "ipv6", "fe80::1%eth0", 7946],
];

const BAD: readonly (readonly [string, string])[] = [
  ["no characters", ""],
  ["no port", "127.0.0.1"],
  ["a host name but no port", "localhost"],
  ["an empty port", "127.0.0.1:"],
  ["no host", ":7946"],
  ["a port out of range", "127.0.0.1:65536"],
  ["a port of six digits", "127.0.0.1:007946"],
  ["a negative port", "127.0.0.1:-1"],
  ["a port with a sign", "127.0.0.1:+1"],
  ["a service name as its port", "127.0.0.1:http"],
  ["a port in hexadecimal", "127.0.0.1:0x50"],
  ["non-ASCII digits in its port", "127.0.0.1:٧٩٤٦"],
  ["an IPv4 octet above 255", "256.0.0.1:7946"],
  ["only three IPv4 octets", "10.0.1:7946"],
  ["five IPv4 octets", "10.0.0.0.1:7946"],
  ["a leading zero in an IPv4 octet, which some parsers read as octal", "010.0.0.1:7946"],
  ["a host name of only digits", "12345:7946"],
  ["a leading space", " 127.0.0.1:7946"],
  ["a trailing space", "127.0.0.1:7946 "],
  ["a trailing newline", "127.0.0.1:7946\n"],
  ["an inner space", "my host:7946"],
  ["a NUL character", "host\0:7946"],
  ["a URL scheme", "http://host:7946"],
  ["a path", "host:7946/path"],
  ["a user name", "user@host:7946"],
  ["an empty DNS label", "a..b:7946"],
  ["a DNS label that begins with a hyphen", "-a.b:7946"],
  ["a DNS label that ends with a hyphen", "a-.b:7946"],
  ["a DNS label of 64 characters", `${LABEL_63}a:7946`],
  ["a host name of 254 characters", `${NAME_253}b:7946`],
  ["only a dot as its host", ".:7946"],
  ["a non-ASCII host name", "bücher.example:7946"],
  ["an IPv6 host that is not in brackets", "::1:7946"],
  ["an IPv6 host but no port", "[::1]"],
  ["a bracket that is not closed", "[::1:7946"],
  ["a bracket that is not opened", "::1]:7946"],
  ["brackets around an IPv4 host", "[127.0.0.1]:7946"],
  ["brackets around a host name", "[localhost]:7946"],
  ["empty brackets", "[]:7946"],
  ["nested brackets", "[[::1]]:7946"],
  ["three consecutive colons", "[:::1]:7946"],
  ["two '::' in its IPv6 host", "[1::2::3]:7946"],
  ["only seven IPv6 groups", "[1:2:3:4:5:6:7]:7946"],
  ["nine IPv6 groups", "[1:2:3:4:5:6:7:8:9]:7946"],
  ["a '::' that omits no IPv6 group", "[1:2:3:4:5:6:7::8]:7946"],
  ["an IPv6 group of five digits", "[::12345]:7946"],
  ["an IPv6 group that is not hexadecimal", "[::g]:7946"],
  ["an IPv4 part that is not at the end of its IPv6 host", "[::10.0.0.1:1]:7946"],
  ["an IPv4 part before the '::' of its IPv6 host", "[10.0.0.1::]:7946"],
  ["an out-of-range IPv4 part in its IPv6 host", "[::256.0.0.1]:7946"],
  ["an empty IPv6 zone", "[fe80::1%]:7946"],
  ["two IPv6 zones", "[fe80::1%eth0%eth1]:7946"],
];

describe("parsing a valid address for dialling and listening", () => {
  test.each(GOOD)(
    "both address parsers accept %s, and formatAddress rebuilds the same text from its host and port",
    (address, hostType, host, port) => {
      expect(parseAddress(address)).toEqual({ host, port, hostType });
      expect(parseListenAddress(address)).toEqual({ host, port, hostType });
      expect(formatAddress(host, port)).toBe(address);
    },
  );
});

describe("rejecting an invalid address for dialling and listening", () => {
  test.each(BAD)("parseAddress and parseListenAddress reject an address with %s", (_, address) => {
    expect(parseAddress(address)).toBeUndefined();
    expect(parseListenAddress(address)).toBeUndefined();
  });

  test("parseAddress rejects an address that is a megabyte long", () => {
    for (const part of ["a", "1", ".", ":", "[", "::", "1:", "%", "a."]) {
      const long = part.repeat(2 ** 20 / part.length);
      for (const address of [long, `${long}:7946`, `[${long}]:7946`]) {
        expect(parseAddress(address)).toBeUndefined();
      }
    }
  });
});

test.each(["127.0.0.1:0", "localhost:0", "[::1]:0"])(
  "the address %s, whose port is 0, is valid for listening but not for dialling",
  (address) => {
    expect(parseListenAddress(address)?.port).toBe(0);
    expect(parseAddress(address)).toBeUndefined();
  },
);

test("parseAddress parses random IPv4 and IPv6 addresses, and detects the same address family as Node's isIP", async () => {
  const hosts = fc.oneof(fc.ipV4(), fc.ipV6());
  await fc.assert(
    fc.property(hosts, fc.integer({ min: 1, max: 65_535 }), (host, port) => {
      const parts = parseAddress(formatAddress(host, port));
      expect(parts).toEqual({ host, port, hostType: `ipv${isIP(host)}` });
    }),
  );
});

test("parseAddress and Node's isIP agree on which randomly mangled IP addresses are valid", {
  tags: "slow",
}, async () => {
  const parts = fc.constantFrom("0", "1", "10", "010", "00", "255", "256", "1000", "");
  const ipv4 = fc.array(parts, { minLength: 3, maxLength: 5 }).map((all) => all.join("."));
  const groups = fc.constantFrom("0", "1", "0001", "ffff", "12345", "", ":", "10.0.0.1", "10.0.1");
  const ipv6 = fc.array(groups, { minLength: 2, maxLength: 9 }).map((all) => all.join(":"));
  await fc.assert(
    fc.property(fc.oneof(ipv4, ipv6), (host) => {
      expect(parseAddress(`[${host}]:1`) !== undefined).toBe(isIP(host) === 6);
      expect(parseAddress(`${host}:1`)?.hostType === "ipv4").toBe(isIP(host) === 4);
    }),
    { numRuns: 5_000 },
  );
});

test("parseAddress never throws on random input, and any address that it accepts survives a format-and-parse round trip", async () => {
  const almost = fc
    .array(fc.constantFrom("[", "]", ":", "::", "%", ".", "-", "a", "f", "1", "65536", "\n", "é"))
    .map((parts) => parts.join(""));
  await fc.assert(
    fc.property(fc.oneof(fc.string({ unit: "binary" }), almost), (address) => {
      const parts = parseAddress(address);
      if (parts === undefined) return;
      expect(parseAddress(formatAddress(parts.host, parts.port))).toEqual(parts);
    }),
    { numRuns: 1_000 },
  );
});

test.each([
  ["fd77::1:7946", "write the IPv6 address in brackets: [fd77::1]:7946"],
  ["::1:0", "write the IPv6 address in brackets: [::1]:0"],
  ["fe80::1%eth0:80", "write the IPv6 address in brackets: [fe80::1%eth0]:80"],
  ["fd77::1:99999", "write it like a:1"],
  ["fd77:0:0:0:0:0:0:12345", "write it like a:1"],
  ["fd77::beef", "write the IPv6 address in brackets, and a port: [fd77::beef]:7946"],
  ["name", "write it like a:1"],
  ["", "write it like a:1"],
])("for the invalid address '%s', the advice in the error message is: %s", (address, hint) => {
  expect(addressHint(address, "a:1")).toBe(hint);
});

test("isLoopback accepts localhost, its subdomains and loopback IP addresses, and rejects other hosts", () => {
  const hosts = ["localhost", "app.localhost", "::1", "127.1.2.3"];
  expect([...hosts, "notlocalhost", "10.0.0.1"].filter(isLoopback)).toEqual(hosts);
});
