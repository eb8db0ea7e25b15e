// Aliases for the names that earlier releases used for statistics and for member history events. All other code uses
// only the current names.

import type { QueueFill } from "../base/core/limits.js";
import type * as history from "../membership/core/table/history.js";
import type { ProbeResult } from "../membership/core/table/history.js";
import type { FrameCounts as CurrentFrameCounts } from "../membership/driver/frame-counters.js";
import type { PeerStats as CurrentStats } from "./engine/stats.js";
import { withAliases } from "./options/deprecated-options.js";

// The deprecated names of statistics, and their current names.

const RENAMED_STATS = {
  goneMembers: "deadMembers",
  convictions: "failuresDeclared",
  asksServed: "indirectProbesServed",
} as const;
const RENAMED_QUEUES = { goneMembers: "deadMembers" } as const;
const RENAMED_FRAMES = { ask: "indirect-probe", evidence: "indirect-result" } as const;
const RENAMED_REASONS = {
  "teller-often-wrong": "reporter-often-wrong",
  "verdict-unknown": "status-unknown",
  "too-many-accusations": "too-many-failure-reports",
} as const;

/** A count for each kind of frame. */
export interface FrameCounts extends CurrentFrameCounts {
  /** @deprecated Use `indirect-probe`. */
  ask: number;
  /** @deprecated Use `indirect-result`. */
  evidence: number;
}

/** The result of {@link Peer.stats}: counters since the peer started, and current sizes. */
export interface PeerStats extends CurrentStats {
  /** @deprecated Use `deadMembers`. */
  readonly goneMembers: number;
  /** @deprecated Use `failuresDeclared`. */
  readonly convictions: number;
  /** @deprecated Use `indirectProbesServed`. */
  readonly asksServed: number;
  readonly framesIn: Readonly<FrameCounts>;
  readonly framesOut: Readonly<FrameCounts>;
  readonly bytesIn: Readonly<FrameCounts>;
  readonly bytesOut: Readonly<FrameCounts>;
  readonly queues: CurrentStats["queues"] & {
    /** @deprecated Use `deadMembers`. */
    readonly goneMembers: QueueFill;
  };
  readonly rejected: CurrentStats["rejected"] & {
    /** @deprecated Use `reporter-often-wrong`. */
    readonly "teller-often-wrong": number;
    /** @deprecated Use `status-unknown`. */
    readonly "verdict-unknown": number;
    /** @deprecated Use `too-many-failure-reports`. */
    readonly "too-many-accusations": number;
  };
}

/**
 * Adds the deprecated aliases to the statistics. In the nested tables, such as `framesIn` and `rejected`, the aliases
 * are not enumerable, so that summing a table counts nothing twice.
 */
export function withDeprecatedStats(stats: CurrentStats): PeerStats {
  return {
    ...withAliases(stats, RENAMED_STATS),
    framesIn: withAliases(stats.framesIn, RENAMED_FRAMES, false),
    framesOut: withAliases(stats.framesOut, RENAMED_FRAMES, false),
    bytesIn: withAliases(stats.bytesIn, RENAMED_FRAMES, false),
    bytesOut: withAliases(stats.bytesOut, RENAMED_FRAMES, false),
    queues: withAliases(stats.queues, RENAMED_QUEUES, false),
    rejected: withAliases(stats.rejected, RENAMED_REASONS, false),
  };
}

// The types of the member history events that `peer.explain` returns.

/** @deprecated Use {@link DeclaredFailed}. */
export type Convicted = history.DeclaredFailed;

/** @deprecated Use {@link IndirectProbeAnswered}. */
export type EvidenceHeard = IndirectProbeAnswered;

/** @deprecated Use {@link ProbeResult}, which has the value `reachable` instead of `answered`. */
export type Finding = "answered" | "silent" | "refused";

/** An event in a member's history: another peer has probed the member on our behalf, and has sent us the result. */
export interface IndirectProbeAnswered extends history.IndirectProbeAnswered {
  /** @deprecated Use `result`. */
  readonly finding: Finding;
}

/** Our record of the member changed. */
export interface RecordChanged extends history.RecordChanged {
  /** @deprecated Use `status`. */
  readonly verdict: string;
}

/**
 * One event in this peer's history of a member, such as a missed probe or a changed record. `type` identifies the kind
 * of event.
 */
export type HistoryStep =
  | history.ProbeMissed
  | history.LinkBroken
  | history.Suspected
  | history.WatcherAsked
  | IndirectProbeAnswered
  | history.SuspicionCleared
  | history.DeclaredFailed
  | history.OutOfReach
  | RecordChanged
  | history.UpdateRejected
  | history.Refuted;

/** An event in this peer's history of a member, together with the time at which it happened. */
export type TimedStep = HistoryStep & {
  /** When the event happened, in milliseconds on the peer's own clock, which has an arbitrary origin. */
  readonly atMs: number;
};

/**
 * An event in a member's history, such as a missed probe, as {@link Peer.explain} returns it, with its wall-clock time.
 */
export type ExplainedStep = TimedStep & {
  /** When the event happened, in milliseconds since 1970 by the peer's wall clock. */
  readonly at: number;
};

const FINDINGS: Readonly<Record<ProbeResult, Finding>> = {
  reachable: "answered",
  silent: "silent",
  refused: "refused",
};

/** Adds the deprecated field aliases to an event of a member's history. */
export function withDeprecatedFields<Times>(
  step: history.HistoryStep & Times,
): HistoryStep & Times {
  if (step.type === "changed") return { ...step, verdict: step.status };
  if (step.type === "indirect-result") return { ...step, finding: FINDINGS[step.result] };
  return step;
}
