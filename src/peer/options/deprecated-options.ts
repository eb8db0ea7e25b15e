// The names that earlier releases used for options and limits. Validated options have only the current names.

import { GossipError } from "../../base/core/errors.js";
import {
  DEFAULT_LIMITS as CURRENT_DEFAULTS,
  type Limits as CurrentLimits,
} from "../../base/core/limits.js";

/** The current name of each renamed limit. */
export const RENAMED_LIMITS = {
  maxGoneMembers: "maxDeadMembers",
  maxRefutedVerdicts: "maxRefutedReports",
  maxAccusations: "maxFailureReports",
} as const;

/** The current name of each renamed option. */
export const RENAMED_OPTIONS = { goneRetentionMs: "deadRetentionMs" } as const;

/** The renamed options of a peer. */
export interface DeprecatedOptions {
  /** @deprecated Use `deadRetentionMs`. */
  readonly goneRetentionMs?: number | undefined;
}

/**
 * Limits on the input that a peer accepts, the state that it keeps, and the work that it does concurrently. Override
 * them with `Peer.start({ limits })`. Each is a whole number of at least 1, unless stated otherwise. A limit on a rate
 * allows a burst of one second's worth.
 */
export interface Limits extends CurrentLimits {
  /** @deprecated Use `maxDeadMembers`. */
  readonly maxGoneMembers: number;
  /** @deprecated Use `maxRefutedReports`. */
  readonly maxRefutedVerdicts: number;
  /** @deprecated Use `maxFailureReports`. */
  readonly maxAccusations: number;
}

/** The defaults of {@link Limits}. */
export const DEFAULT_LIMITS: Limits = withDeprecatedLimits(CURRENT_DEFAULTS);

/** Returns a copy of the limits that also has each renamed limit under its deprecated name. */
export function withDeprecatedLimits(limits: CurrentLimits): Limits {
  return withAliases(limits, RENAMED_LIMITS);
}

/** Merges the given limits with the defaults. The result uses only the current names. */
export function resolveLimits(given: Partial<Limits>): CurrentLimits {
  const limits = withCurrentNames(given, RENAMED_LIMITS, CURRENT_DEFAULTS, "limits.");
  return { ...CURRENT_DEFAULTS, ...limits };
}

/**
 * Returns a copy in which deprecated names are replaced by current names, and undefined values are removed. Both names
 * of a renamed limit may be present, as when the caller spreads `DEFAULT_LIMITS` and overrides one of them. The value
 * that differs from the default then wins. Throws INVALID_OPTION if the two values differ from each other and from the
 * default.
 */
export function withCurrentNames<T extends object>(
  given: T,
  renamed: Readonly<Record<string, string>>,
  defaults: object = {},
  prefix = "",
): T {
  const values = new Map(Object.entries(given).filter(([, value]) => value !== undefined));
  for (const [old, current] of Object.entries(renamed)) {
    const changed = new Set([values.get(old), values.get(current)]);
    changed.delete(undefined);
    changed.delete(Reflect.get(defaults, current));
    if (changed.size > 1) {
      const message = `${prefix}${old} is the deprecated name of ${current}, and their values differ: give only ${current}`;
      throw new GossipError("INVALID_OPTION", message);
    }
    values.delete(old);
    for (const value of changed) values.set(current, value);
  }
  return Object.fromEntries(values) as T;
}

/** Returns a copy of `values` in which each renamed property also appears under its deprecated name. */
export function withAliases<T extends object, Renamed extends Readonly<Record<string, keyof T>>>(
  values: T,
  renamed: Renamed,
  enumerable = true,
): T & { [Old in keyof Renamed]: T[Renamed[Old]] } {
  const copy = { ...values };
  for (const [old, current] of Object.entries(renamed)) {
    const value = values[current];
    Object.defineProperty(copy, old, { value, enumerable, writable: true, configurable: true });
  }
  return copy as T & { [Old in keyof Renamed]: T[Renamed[Old]] };
}
