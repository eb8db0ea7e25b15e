// A member's phase and health, which determine whether it takes work. They are replicated as metadata, so that older
// releases forward them, under reserved keys that applications cannot write.

import type { MetadataValue } from "../../../base/core/members/record.js";

/**
 * The stage of a member's life cycle:
 * - `joining`: its member list has not converged yet, or its application is not ready;
 * - `ready`: it takes work;
 * - `cordoned`: it has been asked to take no new work.
 */
export type MemberPhase = "joining" | "ready" | "cordoned";

/**
 * Whether a member is healthy enough to take work:
 * - `serving`: no health check or caller reports a problem;
 * - `not-serving`: its application's own health check fails;
 * - `degraded`: most of its callers report that their calls fail; see {@link Peer.report}.
 */
export type MemberHealth = "serving" | "not-serving" | "degraded";

/** The outcome of a call to a member. Use `failed` only if the member is responsible for the failure. */
export type CallOutcome = "ok" | "failed";

/** Whether one peer's calls to other members succeed or fail, keyed by the address of the called member. */
export type CallReports = Readonly<Record<string, CallOutcome>>;

/** The state that a member announces about itself, which determines whether it takes work. */
export interface Availability {
  /** Whether the member is joining, ready or cordoned. */
  readonly phase: MemberPhase;
  /** Whether the member is serving, not serving or degraded. */
  readonly health: MemberHealth;
  /** Why the member is cordoned, not serving, or degraded. */
  readonly reason?: string;
  /**
   * Whether this member's own calls to other members succeed or fail, keyed by address. A member is included only if
   * this member or another caller finds it failing, and at most 16 are included. Undefined if there are none.
   */
  readonly reports?: CallReports;
  /** The member's {@link PeerOptions.ownerId}, if it has one. */
  readonly ownerId?: string;
  /** The member's {@link PeerOptions.ownsKeys}. Undefined if that is `"always"`. */
  readonly ownsKeys?: "auto" | "never";
}

const PHASE_KEY = "gossip.phase";
const HEALTH_KEY = "gossip.health";
const REPORTS_KEY = "gossip.reports";
/** The metadata key whose value is the `ownsKeys` setting, followed by a space and the `ownerId`. */
const OWNER_KEY = "gossip.owner";
/**
 * The metadata key that lists the protocol features that a member supports. Its value is the sum of their bit flags, in
 * decimal.
 */
export const CAPABILITIES_KEY = "gossip.caps";
/** The maximum number of members for which one peer publishes whether its calls to them succeed or fail. */
const MAX_REPORTS = 16;

/**
 * The metadata keys that the library reserves for itself. Applications can neither write nor see them, and they do not
 * count against `maxMetadataKeys` or `maxMetadataBytes`. This is an array, because a Set would intern each received key
 * that is looked up in it.
 */
export const OWN_KEYS: readonly string[] = [
  PHASE_KEY,
  HEALTH_KEY,
  REPORTS_KEY,
  OWNER_KEY,
  CAPABILITIES_KEY,
];
/** The size limit of a reserved key's value: enough for a word and a 200-character reason. */
export const MAX_OWN_VALUE_BYTES = 1_024;

/** The default phase and health, for a member whose metadata announces neither. */
export const AVAILABLE: Availability = { phase: "ready", health: "serving" };

/** Reads a member's availability from its metadata; `get` returns the value of a key. */
export function readAvailability(get: (key: string) => MetadataValue | undefined): Availability {
  const [phase, phaseReason] = wordAndReason(get(PHASE_KEY));
  const [health, healthReason] = wordAndReason(get(HEALTH_KEY));
  const reports = get(REPORTS_KEY);
  const [ownsKeys, ownerId] = wordAndReason(get(OWNER_KEY));
  if ((phase ?? health ?? reports ?? ownsKeys) === undefined) return AVAILABLE;
  const reason = healthReason ?? phaseReason;
  return {
    phase: phase === "joining" || phase === "cordoned" ? phase : "ready",
    health: health === "not-serving" ? health : "serving",
    ...(reason === undefined ? {} : { reason }),
    ...(typeof reports === "string" ? { reports: readReports(reports) } : {}),
    ...(ownsKeys === "auto" || ownsKeys === "never" ? { ownsKeys } : {}),
    ...(ownerId === undefined ? {} : { ownerId }),
  };
}

/** Encodes the availability as metadata entries. A ready, serving member needs no entries. */
export function availabilityEntries(
  { phase, health }: Availability,
  reasons: { readonly phase?: string | undefined; readonly health?: string | undefined },
): Readonly<Record<string, string>> {
  return {
    ...(phase === "ready" ? {} : { [PHASE_KEY]: withReason(phase, reasons.phase) }),
    ...(health === "serving" ? {} : { [HEALTH_KEY]: withReason(health, reasons.health) }),
  };
}

/** Whether a peer can be chosen as the owner of keys; see {@link PeerOptions.ownsKeys}. */
export type OwnsKeys = "always" | "auto" | "never";

/** Encodes the options `ownsKeys` and `ownerId` as metadata entries. Returns no entries if both have their defaults. */
export function ownerEntries(
  ownsKeys: OwnsKeys,
  ownerId: string | undefined,
): Readonly<Record<string, string>> {
  return ownsKeys === "always" && ownerId === undefined
    ? {}
    : { [OWNER_KEY]: withReason(ownsKeys, ownerId) };
}

/**
 * Encodes the outcomes of our calls to other members as one metadata entry: `-address` for failed, `+address` for ok.
 * Outcomes beyond the entry's count and size limits are dropped.
 */
export function reportEntries(
  reports: readonly (readonly [string, CallOutcome])[],
): Readonly<Record<string, string>> {
  // `+` sorts first, so a caller that finds many members failing still reports the healthy ones.
  const words = reports.map(([address, outcome]) => (outcome === "ok" ? "+" : "-") + address);
  words.sort().splice(MAX_REPORTS);
  while (words.join(" ").length > MAX_OWN_VALUE_BYTES) words.pop();
  return words.length === 0 ? {} : { [REPORTS_KEY]: words.join(" ") };
}

function readReports(text: string): CallReports {
  const words = text.slice(0, MAX_OWN_VALUE_BYTES).split(" ", MAX_REPORTS);
  return Object.fromEntries(
    words.map((word) => [word.slice(1), word.startsWith("-") ? "failed" : "ok"] as const),
  );
}

function withReason(word: string, reason: string | undefined): string {
  return reason === undefined || reason === "" ? word : `${word} ${reason}`;
}

function wordAndReason(value: MetadataValue | undefined): [string?, string?] {
  if (typeof value !== "string") return [];
  const space = value.indexOf(" ");
  return space < 0 ? [value] : [value.slice(0, space), value.slice(space + 1)];
}
