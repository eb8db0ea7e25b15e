// The interface of a compare-and-set register, which keeps the leases of singletons and the arbiter's records.

import { GossipError } from "../base/core/errors.js";
import { optionText } from "../base/input/wrong-input.js";

/** The record that a lease store keeps for one singleton. */
export interface LeaseRecord {
  /** Identifies the current holder of the lease. Empty after the lease has been released. */
  readonly holder: string;
  /** The fencing token, which increases by one with each acquisition. */
  readonly token: number;
  /** How long the holder may run without a renewal. */
  readonly durationMs: number;
}

/** A lease record as read from the store, with its revision. */
export interface StoredLease extends LeaseRecord {
  /** Must change with every write, even if the written record is identical. */
  readonly revision: string;
}

/**
 * A store for the leases of singletons, or for the records of the arbiter, with one record for each name. It must never delete a record, because the
 * fencing tokens would restart. Its methods should reject on any error; the singleton then reports the error and
 * retries.
 */
export interface Lease {
  /**
   * How long a holder may run without renewing the lease, and therefore how long a successor waits after a crash.
   * Default 15,000; at least 100.
   */
  readonly durationMs?: number | undefined;
  /** Resolves with the latest record, or with undefined if there is none. */
  read(name: string, signal: AbortSignal): Promise<StoredLease | undefined>;
  /**
   * Compare-and-set: atomically stores the record if the stored revision equals `revision`, or if `revision` is
   * undefined and no record exists. Resolves with the new revision, or with undefined if the comparison failed.
   */
  write(
    name: string,
    record: LeaseRecord,
    revision: string | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined>;
}

export const DEFAULT_DURATION_MS = 15_000;
const MIN_DURATION_MS = 100;
const MAX_DURATION_MS = 3_600_000;

export function isLease(value: unknown): boolean {
  const { read, write } = Object(value);
  return typeof read === "function" && typeof write === "function";
}

/**
 * Validates the `lease` option of a singleton, and returns it.
 *
 * @throws GossipError INVALID_OPTION
 */
export function checkedLease(lease: Lease): Lease {
  if (!isLease(lease)) {
    const message = "lease must have the functions read and write";
    throw new GossipError("INVALID_OPTION", message);
  }
  const { durationMs = DEFAULT_DURATION_MS } = lease;
  if (
    Number.isInteger(durationMs) &&
    durationMs >= MIN_DURATION_MS &&
    durationMs <= MAX_DURATION_MS
  )
    return lease;
  const message = `the lease's durationMs is ${optionText(durationMs)}: give a whole number from ${MIN_DURATION_MS} to ${MAX_DURATION_MS}`;
  throw new GossipError("INVALID_OPTION", message);
}
