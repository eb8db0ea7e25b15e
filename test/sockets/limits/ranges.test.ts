// Tests the allowed ranges of a peer's main duration options, the peer and admin limits, and the timeout of `askLinks`.

import type { PeerOptions } from "gossip";
import { type AdminLimits, DEFAULT_ADMIN_LIMITS } from "gossip/admin";
import { describe, expect, test } from "vitest";
import { resolveAdminOptions } from "../../../src/agent/admin/common/options.js";
import { DEFAULT_LIMITS, type Limits } from "../../../src/base/core/limits.js";
import { checkAskTimeout } from "../../../src/peer/members/link-inquiry-waiters.js";
import { resolveOptions } from "../../../src/peer/options/options.js";

const ADDRESS = "127.0.0.1:7946";
const MOST_TIMER_MS = 2 ** 31 - 1;

/** The peer limits whose minimum is not 1, except `maxConnections`, whose minimum depends on other limits. */
const LEAST: Partial<Limits> = {
  maxDeadMembers: 0,
  maxLinks: 32,
  maxUnsentBytes: 65_536,
  maxRetainedBytes: 1_048_576,
};
const MOST: Partial<Limits> = { maxVersion: 2 ** 31 - 2, maxPayloadBytes: 1_048_576 };
/**
 * Values for `maxExchanges`, `maxDials` and `maxConnections`, which constrain each other. With these values, the
 * constraints do not narrow the range of the limit under test.
 */
const RELATED_LIMITS = { maxExchanges: 1, maxDials: 1, maxConnections: Number.MAX_SAFE_INTEGER };

const DURATIONS = {
  pingPeriodMs: [10, 3_600_000],
  probeTimeoutMs: [10, 60_000],
  exchangeTimeoutMs: [10, 600_000],
  pingTimeoutMs: [10, 600_000],
  deadRetentionMs: [1_000, MOST_TIMER_MS],
  leaveTimeoutMs: [0, 600_000],
} as const satisfies Partial<Record<keyof PeerOptions, readonly [number, number]>>;

/** Asserts that `resolve` throws INVALID_OPTION with a message that contains `name`. */
function expectRefused(name: string, resolve: () => unknown): void {
  expect(resolve).toThrow(
    expect.objectContaining({
      name: "GossipError",
      code: "INVALID_OPTION",
      message: expect.stringContaining(name),
    }),
  );
}

/** Returns values that are invalid for an integer option with the range `least` to `most`. */
function beyond(least: number, most: number): readonly unknown[] {
  return [least - 1, most + 1, least + 0.5, Number.NaN, Number.POSITIVE_INFINITY, "100", null];
}

describe.each(Object.entries(DURATIONS))("%s", (name, [least, most]) => {
  test.each([least, most])(
    "resolveOptions accepts %d ms, an end of the allowed range, for a duration option",
    (value) => {
      const { timing, probeTimeoutMs } = resolveOptions({ address: ADDRESS, [name]: value });
      expect({ ...timing, probeTimeoutMs }).toMatchObject({ [name]: value });
    },
  );

  test.each(beyond(least, most))(
    "resolveOptions rejects the invalid value %s for a duration option",
    (value) => {
      expectRefused(name, () => resolveOptions({ address: ADDRESS, [name]: value }));
    },
  );
});

describe.each(Object.keys(DEFAULT_LIMITS) as (keyof Limits)[])("the limit %s", (name) => {
  // The minimum of `maxConnections` is higher than 1, because it must allow for all the calls that a peer may have open
  // at once.
  const least = name === "maxConnections" ? 3 : (LEAST[name] ?? 1);
  const most = MOST[name] ?? Number.MAX_SAFE_INTEGER;
  const resolve = (value: unknown) =>
    resolveOptions({ address: ADDRESS, limits: { ...RELATED_LIMITS, [name]: value } });

  // Do not test the largest safe integer, because raising some limits requires raising others with them.
  test.each([least, Math.min(most, MOST_TIMER_MS - 1)])(
    "resolveOptions accepts the in-range value %d for a peer limit",
    (value) => {
      expect(resolve(value).limits[name]).toBe(value);
    },
  );

  test.each(beyond(least, most))(
    "resolveOptions rejects the invalid value %s for a peer limit",
    (value) => {
      expectRefused(name, () => resolve(value));
    },
  );
});

describe.each(Object.keys(DEFAULT_ADMIN_LIMITS) as (keyof AdminLimits)[])(
  "the admin limit %s",
  (name) => {
    const resolve = (value: unknown) => resolveAdminOptions({ limits: { [name]: value } });

    test.each([1, MOST_TIMER_MS])(
      "resolveAdminOptions accepts %d, an end of the allowed range, for an admin limit",
      (value) => {
        expect(resolve(value).limits[name]).toBe(value);
      },
    );

    test.each(beyond(1, MOST_TIMER_MS))(
      "resolveAdminOptions rejects the invalid value %s for an admin limit",
      (value) => {
        expectRefused(name, () => resolve(value));
      },
    );
  },
);

describe("the timeoutMs option of askLinks", () => {
  test.each([1, 600_000])("askLinks accepts a timeoutMs of %d", (timeoutMs) => {
    expect(checkAskTimeout({ timeoutMs })).toBe(timeoutMs);
  });

  test.each([0, 600_001, Number.NaN])("askLinks rejects a timeoutMs of %d", (timeoutMs) => {
    expectRefused("timeoutMs", () => checkAskTimeout({ timeoutMs }));
  });

  test("the timeoutMs of askLinks defaults to 5 s", () => {
    expect(checkAskTimeout({})).toBe(5_000);
  });
});
