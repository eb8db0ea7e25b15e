// The defaults of the options, and how given values are combined with them. Most invalid options are tested through
// Peer.start, in test/sockets/options.test.ts.

import { describe, expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { DEFAULT_TIMING } from "../../base/core/timing/shared-timing.js";
import { SILENT_LOGGER } from "../../base/logger.js";
import { advertisedAddress } from "./advertised-address.js";
import { checkDialAddress, type PeerOptions, resolveOptions } from "./options.js";

const ADDRESS = "127.0.0.1:0";

test("a peer needs only the address option, and its other options have defaults", () => {
  expect(resolveOptions({ address: ADDRESS })).toEqual({
    address: ADDRESS,
    advertiseAddress: undefined,
    info: { name: "" },
    seeds: [],
    seedSources: [],
    timing: DEFAULT_TIMING,
    cluster: "",
    isDev: false,
    isOneOff: false,
    isSeedDialectOff: false,
    probeTimeoutMs: 500,
    failureDetection: "suspicion",
    detector: "main",
    minMembers: 1,
    ownsKeys: "always",
    waitForSeeds: false,
    listenRetryMs: undefined,
    limits: DEFAULT_LIMITS,
    logger: SILENT_LOGGER,
  });
});

test("given peer options override their defaults, while omitted timings and limits keep their default values", () => {
  const options: PeerOptions = {
    address: ADDRESS,
    pingPeriodMs: 100,
    exchangeTimeoutMs: 300,
    pingTimeoutMs: 200,
    deadRetentionMs: 60_000,
    leaveTimeoutMs: 0,
    limits: { maxMembers: 50, maxDeadMembers: 0 },
    info: { name: "given" },
    seeds: ["10.0.0.5:7946"],
    cluster: "blue",
    probeTimeoutMs: 250,
    failureDetection: "suspicion",
  };
  expect(resolveOptions(options)).toMatchObject({
    timing: {
      ...DEFAULT_TIMING,
      pingPeriodMs: 100,
      exchangeTimeoutMs: 300,
      pingTimeoutMs: 200,
      deadRetentionMs: 60_000,
      leaveTimeoutMs: 0,
    },
    limits: { ...DEFAULT_LIMITS, maxMembers: 50, maxDeadMembers: 0 },
    info: { name: "given" },
    seeds: ["10.0.0.5:7946"],
    cluster: "blue",
    probeTimeoutMs: 250,
    failureDetection: "suspicion",
  });
});

test("a peer option set to undefined gets its default", () => {
  const options: PeerOptions = {
    address: ADDRESS,
    advertiseAddress: undefined,
    pingPeriodMs: undefined,
    info: undefined,
    seeds: undefined,
    cluster: undefined,
    profile: undefined,
    probeTimeoutMs: undefined,
    failureDetection: undefined,
    limits: { maxSeeds: undefined } as object,
    logger: undefined,
  };
  expect(resolveOptions(options)).toEqual(resolveOptions({ address: ADDRESS }));
});

test.each([
  ["lan", 1_000, 500],
  ["wan", 5_000, 3_000],
  ["local", 1_000, 200],
] as const)(
  "the profile %s sets a ping period of %d ms and a probe timeout of %d ms",
  (profile, pingPeriodMs, probeTimeoutMs) => {
    const options = resolveOptions({ address: ADDRESS, profile });
    expect(options.timing).toEqual({ ...DEFAULT_TIMING, pingPeriodMs });
    expect(options.probeTimeoutMs).toBe(probeTimeoutMs);
  },
);

test("explicit pingPeriodMs and probeTimeoutMs options override those of the profile", () => {
  const given = { pingPeriodMs: 300, probeTimeoutMs: 40 };
  const options = resolveOptions({ address: ADDRESS, profile: "wan", ...given });
  expect(options).toMatchObject({ timing: { pingPeriodMs: 300 }, probeTimeoutMs: 40 });
});

test("option validation rejects a maxConnections below maxExchanges + 2 * maxDials", () => {
  const limits = { maxExchanges: 2, maxDials: 3 };
  const withConnections = (maxConnections: number) => {
    return resolveOptions({ address: ADDRESS, limits: { ...limits, maxConnections } });
  };
  expect(withConnections(8).limits).toMatchObject({ ...limits, maxConnections: 8 });
  expect(() => withConnections(7)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
});

test("a logger may inherit its methods from a class", () => {
  class Base {
    debug(): void {}
    info(): void {}
    warn(): void {}
    error(): void {}
  }
  const logger = new (class extends Base {})();
  expect(resolveOptions({ address: ADDRESS, logger }).logger).toBe(logger);
});

describe("the advertised address", () => {
  test.each([
    ["127.0.0.1:0", undefined, 5_000, "127.0.0.1:5000"],
    ["127.0.0.1:7946", undefined, 7_946, "127.0.0.1:7946"],
    ["[::1]:0", undefined, 5_000, "[::1]:5000"],
    ["host.internal:0", undefined, 5_000, "host.internal:5000"],
    ["0.0.0.0:0", "10.0.0.5:0", 5_000, "10.0.0.5:5000"],
    ["0.0.0.0:7946", "10.0.0.5:17946", 7_946, "10.0.0.5:17946"],
    ["[::]:0", "[fd00::5]:0", 5_000, "[fd00::5]:5000"],
    ["127.0.0.1:0", "name.example:0", 5_000, "name.example:5000"],
  ])(
    "a peer with the listen address %s, advertiseAddress %s and bound port %d advertises %s",
    (address, advertise, port, expected) => {
      const options = resolveOptions({ address, advertiseAddress: advertise });
      expect(advertisedAddress(options, port)).toBe(expected);
    },
  );

  test("advertiseAddress may be an IPv6 address only if the peer's listen address accepts IPv6", () => {
    const resolve = (address: string, advertiseAddress: string) => () =>
      resolveOptions({ address, advertiseAddress });
    for (const address of ["0.0.0.0:7946", "10.0.0.5:7946"])
      expect(resolve(address, "[fd00::5]:7946")).toThrow("listen on [::] instead");
    expect(resolve("[::]:7946", "[fd00::5]:7946")).not.toThrow();
    expect(resolve("[::]:7946", "10.0.0.5:7946")).not.toThrow();
    expect(resolve("0.0.0.0:7946", "[::ffff:10.0.0.5]:7946")).not.toThrow();
  });

  test.each(["0.0.0.0", "[::]", "[::0]", "[0::]", "[0:0:0:0:0:0:0:0]"])(
    "a peer may listen on the wildcard %s without an advertiseAddress, but may not advertise that wildcard",
    (host) => {
      const address = `${host}:7946`;
      expect(resolveOptions({ address }).advertiseAddress).toBeUndefined();
      expect(() => resolveOptions({ address, advertiseAddress: address })).toThrow(
        expect.objectContaining({ code: "INVALID_ADDRESS" }),
      );
    },
  );
});

test.each(["10.0.0.5:7946", "name:1", "a.b-c.example.:65535", "[::1]:7946", "[fe80::1%eth0]:1"])(
  "checkDialAddress accepts %s as an address to dial",
  (address) => {
    expect(() => checkDialAddress(address)).not.toThrow();
  },
);

test.each([undefined, null, 7946, {}])(
  "checkDialAddress rejects %s, which is not a string, with INVALID_ADDRESS",
  (address) => {
    expect(() => checkDialAddress(address as unknown as string)).toThrow(
      expect.objectContaining({ code: "INVALID_ADDRESS" }),
    );
  },
);
