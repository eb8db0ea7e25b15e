// Checks the options of a store.

import { GossipError } from "../base/core/errors.js";
import { optionText } from "../base/input/wrong-input.js";
import type { StoreRules } from "./core/context/store-context.js";
import { MAX_TIMEOUT_MS } from "./core/copy/receipts.js";
import { MAX_TTL_MS } from "./core/model/store-frames.js";

export const STORE_OPTIONS: readonly string[] = [
  "schema",
  "codec",
  "ttlMs",
  "maxBytes",
  "whenFull",
  "hold",
  "timeoutMs",
  "journal",
  "recoveryMs",
  "nearCacheBytes",
  "onError",
];

export const DEFAULT_MAX_BYTES = 256 * 1_024 * 1_024;
const DEFAULT_NEAR_CACHE_BYTES = 8 * 1_024 * 1_024;
export const DEFAULT_TIMEOUT_MS = 15_000;

const YEAR_MS = 365 * 86_400_000;
/**
 * A `ttlMs` within this range of `Date.now()` is probably a timestamp given by mistake. Deliberate lifetimes of 50 or
 * 100 years fall outside the range.
 */
const TIMESTAMP_RANGE_MS = { before: YEAR_MS, after: 11 * YEAR_MS };

/** The options that each holder announces to the other holders. */
type SharedRules = Pick<StoreRules, "maxBytes" | "whenFull" | "ttlMs">;
type GivenSettings = { readonly [Name in keyof StoreRules]?: StoreRules[Name] | undefined };

/**
 * Validates a store's options and fills in the defaults. If the store is already open, `earlier` holds its settings,
 * and those are returned. Any option that is given again must then match `earlier`, except `ttlMs`.
 *
 * @throws GossipError INVALID_OPTION
 */
export function settingsOf(given: GivenSettings, earlier: StoreRules | undefined): StoreRules {
  const {
    maxBytes = DEFAULT_MAX_BYTES,
    whenFull = "refuse",
    timeoutMs = DEFAULT_TIMEOUT_MS,
    nearCacheBytes = DEFAULT_NEAR_CACHE_BYTES,
    ttlMs,
    recoveryMs,
    journal = whenFull !== "evict",
  } = given;
  if (typeof journal !== "boolean")
    throw invalidOption(`journal must be true or false, not ${optionText(journal)}`);
  if (recoveryMs !== undefined && !(typeof recoveryMs === "number" && recoveryMs >= 0))
    throw invalidOption(`recoveryMs is ${optionText(recoveryMs)}: give 0 or more milliseconds`);
  if (ttlMs !== undefined) lifetimeOf(ttlMs);
  if (!Number.isSafeInteger(maxBytes) || maxBytes < 1)
    throw invalidOption(`maxBytes is ${optionText(maxBytes)}: give a whole number above 0`);
  if (!Number.isSafeInteger(nearCacheBytes) || nearCacheBytes < 0)
    throw invalidOption(
      `nearCacheBytes is ${optionText(nearCacheBytes)}: give a whole number, or 0`,
    );
  if (whenFull !== "refuse" && whenFull !== "evict")
    throw invalidOption('whenFull must be "refuse" or "evict"');
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 1 && timeoutMs <= MAX_TIMEOUT_MS))
    throw invalidOption(
      `timeoutMs is ${optionText(timeoutMs)}: give 1 to ${MAX_TIMEOUT_MS} milliseconds`,
    );
  if (earlier !== undefined) checkUnchanged(given, earlier);
  return earlier ?? { maxBytes, whenFull, ttlMs, timeoutMs, journal, recoveryMs, nearCacheBytes };
}

function checkUnchanged(given: GivenSettings, earlier: StoreRules): void {
  for (const name of Object.keys(earlier) as (keyof StoreRules)[]) {
    if (name === "ttlMs" || (given[name] ?? earlier[name]) === earlier[name]) continue;
    throw invalidOption(
      `the store is open with ${name} ${earlier[name] ?? "at its default"}: give the same, or use another name. If you changed the option before a hot reload, restart the process`,
    );
  }
}

/**
 * Converts `ttlMs` to a lifetime in whole milliseconds. Returns 0 for `Infinity`, which means that the key never
 * expires.
 *
 * @throws GossipError INVALID_OPTION
 */
export function lifetimeOf(ttlMs: number): number {
  if (ttlMs === Infinity) return 0;
  if (typeof ttlMs === "number" && ttlMs > 0) return Math.min(Math.ceil(ttlMs), MAX_TTL_MS);
  throw invalidOption(
    `ttlMs is ${optionText(ttlMs)}: give a lifetime above 0 milliseconds, or Infinity`,
  );
}

/** Throws if `ttlMs` looks like a timestamp, such as `Date.now() + 60_000`, which would keep a key for decades. */
export function refuseTimestamp(ttlMs: number): void {
  // Skip reading the clock for ordinary lifetimes.
  if (ttlMs < YEAR_MS) return;
  const aheadMs = ttlMs - Date.now();
  if (aheadMs < -TIMESTAMP_RANGE_MS.before || aheadMs > TIMESTAMP_RANGE_MS.after) return;
  const message = `ttlMs is ${ttlMs}, which looks like a timestamp and would keep a key for ${Math.round(ttlMs / YEAR_MS)} years: give a duration, such as expiresAt - Date.now()`;
  throw invalidOption(message);
}

/**
 * Formats the options that a holder announces. Other holders compare this text with their own, so the format must
 * not change.
 */
export function textOfRules({ maxBytes, whenFull, ttlMs }: SharedRules): string {
  return `maxBytes ${maxBytes}, whenFull ${whenFull} and ttlMs ${ttlMs ?? Infinity}`;
}

/** Parses the options that another holder announced. A malformed text is treated as `whenFull: "refuse"`. */
export function rulesIn(text: string): SharedRules {
  const [, maxBytes, whenFull, ttlMs] =
    /^maxBytes (\S+), whenFull (\S+) and ttlMs (\S+)$/.exec(text) ?? [];
  return {
    maxBytes: Number(maxBytes),
    whenFull: whenFull === "evict" || whenFull === "evict-expiring" ? whenFull : "refuse",
    ttlMs: Number(ttlMs),
  };
}

/**
 * Returns the setting that evicts least among the announced options of all holders. A holder with
 * `whenFull: "refuse"` may store data that must not be lost, such as sessions.
 */
export function agreedWhenFull(texts: readonly string[]): StoreRules["whenFull"] {
  const settings = [...new Set(texts)].map((text) => rulesIn(text).whenFull);
  if (settings.length === 0 || settings.includes("refuse")) return "refuse";
  return settings.includes("evict-expiring") ? "evict-expiring" : "evict";
}

/**
 * Returns an error message about the first holder whose announced options differ from this member's, or undefined if
 * all agree.
 */
export function optionsConflict(
  own: string,
  holders: ReadonlyMap<string, string>,
): string | undefined {
  const [address, other] = [...holders].find(([, text]) => text !== own) ?? [];
  return (
    other &&
    `it has ${own} here, and ${textOfRules(rulesIn(other))} at ${address}. Give all holders the same options`
  );
}

export function invalidOption(message: string): GossipError {
  return new GossipError("INVALID_OPTION", message);
}
