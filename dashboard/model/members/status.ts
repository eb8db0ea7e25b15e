// The statuses and phases of a member, in display order, with their display names.

import { MemberStatus } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

/** A member's status, as far as the agent knows. */
export type Status = "live" | "suspected" | "failed" | "left";

/** All statuses, best first. */
export const STATUSES: readonly Status[] = ["live", "suspected", "failed", "left"];

/** The display name of each status. */
export const STATUS_NAMES: Readonly<Record<Status, string>> = {
  live: "Live",
  suspected: "Suspected",
  failed: "Failed",
  left: "Left",
};

/** Converts the admin API's member status. An unknown value, which a newer agent may send, is shown as live. */
export function statusFrom(status: MemberStatus): Status {
  switch (status) {
    case MemberStatus.SUSPECTED:
      return "suspected";
    case MemberStatus.FAILED:
      return "failed";
    case MemberStatus.LEFT:
      return "left";
    default:
      return "live";
  }
}

/** Whether the member is still part of the cluster. */
export function isPresent(status: Status): boolean {
  return status === "live" || status === "suspected";
}

/** The lifecycle phase that a member announces. Only a ready member takes work. */
export type Phase = "joining" | "ready" | "cordoned";

/** All phases, in the order in which a member goes through them. */
export const PHASES: readonly Phase[] = ["joining", "ready", "cordoned"];

/** The display name of each phase. */
export const PHASE_NAMES: Readonly<Record<Phase, string>> = {
  joining: "Joining",
  ready: "Ready",
  cordoned: "Cordoned",
};

/** Parses a member's lifecycle phase. A missing or unknown phase counts as ready. */
export function phaseFrom(phase: string): Phase {
  return PHASES.find((known) => known === phase) ?? "ready";
}

const HEALTH_NAMES: ReadonlyMap<string, string> = new Map([
  ["serving", "Serving"],
  ["degraded", "Degraded"],
  ["not-serving", "Not serving"],
]);

/** Returns the display name of a health status. An unknown value, which a newer agent may send, is shown unchanged. */
export function healthName(health: string): string {
  return HEALTH_NAMES.get(health) ?? health;
}

/**
 * Describes a member's phase unless it is ready, and its health unless it is serving. Returns an empty string if there
 * is nothing to report, or if the member is dead.
 */
export function conditionOf({
  phase,
  health,
}: {
  readonly phase: Phase | undefined;
  readonly health: string;
}): string {
  if (phase === undefined) return "";
  const words = phase === "ready" ? [] : [PHASE_NAMES[phase]];
  if (health !== "serving") words.push(healthName(health));
  return words.join(" · ");
}
