// The four conditions of a member, and whether it takes work, in the order in which they are shown, with
// their names for people.

import { MemberStatus } from "../../gen/gossip/admin/v1/admin_pb.js";

/** Whether a member is there, as far as the agent knows. */
export type Status = "live" | "suspected" | "failed" | "left";

/** All of them, best first. */
export const STATUSES: readonly Status[] = ["live", "suspected", "failed", "left"];

/** What people read. */
export const STATUS_NAMES: Readonly<Record<Status, string>> = {
  live: "Live",
  suspected: "Suspected",
  failed: "Failed",
  left: "Left",
};

/** An unknown value comes from a newer agent, and is shown as a member that lives. */
export function statusFrom(status: MemberStatus): Status {
  switch (status) {
    case MemberStatus.SUSPECTED:
      return "suspected";
    case MemberStatus.FAILED:
      return "failed";
    case MemberStatus.LEFT:
      return "left";
    case MemberStatus.LIVE:
    case MemberStatus.UNSPECIFIED:
      return "live";
    default:
      status satisfies never;
      return "live";
  }
}

/** Whether the member is still part of the cluster. */
export function isPresent(status: Status): boolean {
  return status === "live" || status === "suspected";
}

/** Whether a member takes work, by its own word. */
export type Phase = "joining" | "ready" | "cordoned";

/** All of them, in the order in which a member goes through them. */
export const PHASES: readonly Phase[] = ["joining", "ready", "cordoned"];

/** What people read. */
export const PHASE_NAMES: Readonly<Record<Phase, string>> = {
  joining: "Joining",
  ready: "Ready",
  cordoned: "Cordoned",
};

/** A member that says nothing else takes work. */
export function phaseFrom(phase: string): Phase {
  return PHASES.find((known) => known === phase) ?? "ready";
}

const HEALTH_NAMES: ReadonlyMap<string, string> = new Map([
  ["serving", "Serving"],
  ["degraded", "Degraded"],
  ["not-serving", "Not serving"],
]);

/** What people read. An unknown value comes from a newer agent, and stays as it is. */
export function healthName(health: string): string {
  return HEALTH_NAMES.get(health) ?? health;
}

/** The phase and health of a member, where they are unusual. Empty when it is ready and serving, or dead. */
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
