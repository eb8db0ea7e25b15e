// The names that earlier releases used for options and limits. Validated options have only the current names.

import { GossipError } from "../../base/core/errors.js";
import {
  DEFAULT_LIMITS as CURRENT_DEFAULTS,
  type Limits as CurrentLimits,
} from "../../base/core/limits.js";

export type { CurrentLimits as Limits };
export const DEFAULT_LIMITS = CURRENT_DEFAULTS;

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

/** Merges the given limits with the defaults. The result uses only the current names. */
export function resolveLimits(given: Partial<CurrentLimits>): CurrentLimits {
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
