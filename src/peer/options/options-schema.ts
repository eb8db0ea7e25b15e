// The valid values of each peer option, and the error message for an invalid one.

import * as v from "valibot";
import { DEFAULT_LIMITS, MAX_PAYLOAD_BYTES } from "../../base/core/limits.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import { hasMethods } from "../../base/input/read-once.js";
import type { Logger } from "../../base/logger.js";
import { MAX_TIMER_MS } from "../../base/platform-timers.js";
import { isLease, type Lease } from "../../leases/lease.js";
import type { LinkCandidate } from "../../membership/driver/link-admission.js";
import type { HealthCheckOptions } from "../../routing/application-check.js";
import { networkOf } from "../../transport/connections/address-filter.js";
import type { Lookup } from "../../transport/dns/custom-lookup.js";
import type { SeedSource } from "../discovery/seed-source.js";
import type { SharedKeys } from "../security/shared-keys.js";
import { isSource, type TlsSource } from "../security/tls-files.js";

const milliseconds = (minMs: number, maxMs: number) => {
  const message = `must be a whole number of milliseconds from ${minMs} to ${maxMs}`;
  return v.optional(
    v.pipe(
      v.number(message),
      v.integer(message),
      v.minValue(minMs, message),
      v.maxValue(maxMs, message),
    ),
  );
};

const LOGGER_METHODS = ["debug", "info", "warn", "error"] as const;

/**
 * The highest allowed `maxVersion`. This peer's own version can reach `maxVersion` + 1, which must still fit in the
 * int32 on the wire.
 */
const HIGHEST_MAX_VERSION = 2 ** 31 - 2;

/** The minimum values of the limits whose minimum is not 1. */
const LIMIT_MINIMUMS: Readonly<Record<string, number>> = {
  maxDeadMembers: 0,
  maxLinks: 32,
  maxUnsentBytes: 65_536,
  maxRetainedBytes: 1_048_576,
};

/** The maximum values of the limits whose maximum is below `Number.MAX_SAFE_INTEGER`. */
const LIMIT_MAXIMUMS: Readonly<Record<string, number>> = {
  maxVersion: HIGHEST_MAX_VERSION,
  maxPayloadBytes: MAX_PAYLOAD_BYTES,
};

const limitEntries = Object.fromEntries(
  Object.keys(DEFAULT_LIMITS).map((name) => {
    const least = LIMIT_MINIMUMS[name] ?? 1;
    const most = LIMIT_MAXIMUMS[name] ?? Number.MAX_SAFE_INTEGER;
    const message = `must be a whole number from ${least} to ${most}`;
    return [
      name,
      v.optional(
        v.pipe(
          v.number(message),
          v.integer(message),
          v.minValue(least, message),
          v.maxValue(most, message),
        ),
      ),
    ];
  }),
);

const SOURCE = v.custom<TlsSource>(
  (value) => isSource(value) && value.length > 0,
  "must be the path of a PEM file, its text or its bytes",
);
const SEED = v.custom<string | SeedSource>(
  (value) => typeof value === "string" || typeof value === "function",
  "must be a string like 10.0.0.5:7946, or a function that returns addresses",
);
const RETENTION = milliseconds(1_000, MAX_TIMER_MS);
const MEMBERS_FAULT = "must be a whole number from 1 to 1000000";
const MEMORY_FAULT = "must be a number of bytes, at least 1048576";
const NETWORK_FAULT = "must be IP addresses or networks like 10.0.0.0/8";

/** The validation schema of {@link PeerOptions}. */
export const OPTIONS_SCHEMA = v.strictObject({
  address: v.string("must be a string like 127.0.0.1:7946"),
  advertiseAddress: v.optional(v.string("must be a string like 10.0.0.5:7946")),
  pingPeriodMs: milliseconds(10, 3_600_000),
  info: v.optional(v.custom<PeerInfo>(() => true)),
  seeds: v.optional(v.array(SEED, "must be an array")),
  keys: v.optional(v.custom<SharedKeys>(() => true)),
  keysFile: v.optional(v.string("must be the path of a file")),
  cluster: v.optional(v.pipe(v.string("must be a string"), v.maxBytes(256, "must be short"))),
  tls: v.optional(
    v.strictObject({ ca: v.union([SOURCE, v.array(SOURCE)]), cert: SOURCE, key: SOURCE }),
  ),
  allowedAddresses: v.optional(
    v.array(
      v.pipe(
        v.string(NETWORK_FAULT),
        v.check((text) => networkOf(text) !== undefined, NETWORK_FAULT),
      ),
      "must be an array",
    ),
  ),
  allow: v.optional(
    v.custom<(candidate: LinkCandidate) => boolean>(
      (value) => typeof value === "function",
      "must be a function",
    ),
  ),
  profile: v.optional(v.picklist(["lan", "wan", "local"], 'must be "lan", "wan" or "local"')),
  probeTimeoutMs: milliseconds(10, 60_000),
  failureDetection: v.optional(
    v.picklist(["suspicion", "immediate"], 'must be "suspicion" or "immediate"'),
  ),
  detector: v.optional(v.picklist(["main", "worker"], 'must be "main" or "worker"')),
  exchangeTimeoutMs: milliseconds(10, 600_000),
  pingTimeoutMs: milliseconds(10, 600_000),
  deadRetentionMs: RETENTION,
  leaveTimeoutMs: milliseconds(0, 600_000),
  dataDir: v.optional(
    v.pipe(
      v.string("must be the path of a directory"),
      v.nonEmpty("must not be empty"),
      v.check((path) => !path.includes("\0"), "must not hold a NUL character"),
    ),
  ),
  ready: v.optional(v.picklist(["auto", "manual"], 'must be "auto" or "manual"')),
  health: v.optional(
    v.strictObject({
      check: v.custom<HealthCheckOptions["check"]>(
        (value) => typeof value === "function",
        "must be a function",
      ),
      intervalMs: milliseconds(10, 3_600_000),
      timeoutMs: milliseconds(10, 600_000),
    }),
  ),
  minMembers: v.optional(
    v.pipe(
      v.number(MEMBERS_FAULT),
      v.integer(MEMBERS_FAULT),
      v.minValue(1, MEMBERS_FAULT),
      v.maxValue(1_000_000, MEMBERS_FAULT),
    ),
  ),
  ownerId: v.optional(
    v.pipe(
      v.string("must be a string"),
      v.check(
        (id) => id !== "" && id.length <= 200 && id.isWellFormed(),
        "must have 1 to 200 characters",
      ),
    ),
  ),
  ownsKeys: v.optional(
    v.picklist(["always", "auto", "never"], 'must be "always", "auto" or "never"'),
  ),
  whenSplit: v.optional(v.picklist(["stop", "continue"], 'must be "stop" or "continue"')),
  arbiter: v.optional(
    v.custom<Lease>(
      isLease,
      "must be a lease store, such as postgresLease(pool) or kubernetesLease()",
    ),
  ),
  aloneAfterMs: milliseconds(0, MAX_TIMER_MS),
  gracePeriodMs: milliseconds(1_000, MAX_TIMER_MS),
  successorWaitMs: milliseconds(0, MAX_TIMER_MS),
  dev: v.optional(v.boolean("must be true or false")),
  oneOff: v.optional(v.boolean("must be true or false")),
  waitForSeeds: v.optional(v.boolean("must be true or false")),
  listenRetryMs: milliseconds(0, 600_000),
  signal: v.optional(
    v.custom<AbortSignal>(
      (value) => hasMethods(value, ["throwIfAborted", "addEventListener"]),
      "must be an AbortSignal",
    ),
  ),
  lookup: v.optional(
    v.custom<Lookup>((value) => typeof value === "function", "must be a function"),
  ),
  memoryLimitBytes: v.optional(
    v.pipe(v.number(MEMORY_FAULT), v.finite(MEMORY_FAULT), v.minValue(1_048_576, MEMORY_FAULT)),
  ),
  limits: v.optional(v.strictObject(limitEntries)),
  logger: v.optional(
    v.custom<Logger>(
      (value) => hasMethods(value, LOGGER_METHODS),
      "must have the methods debug, info, warn and error, as pino has",
    ),
  ),
});
