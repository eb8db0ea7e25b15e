// Computes a peer's health: whether it is part of a cluster, and any warnings for the operator.

import { descriptorAdvice } from "../../base/system/descriptors.js";
import type { Join, JoinStage } from "../../mesh/core/join.js";
import type { EngineApi } from "../engine/engine.js";
import { GONE_ALONE } from "../members/going-alone.js";
import type { MemberList } from "../members/member-list.js";
import type { Seeds } from "../members/seeds.js";
import { seekingAdvice } from "../members/seeking-advice.js";
import type { PeerSetup } from "./peer-setup.js";

/** The result of {@link Peer.health}. */
export interface PeerHealth {
  /**
   * Whether the peer is currently part of a cluster. True if it lists another member, if it works alone as the first
   * member, or if all other members have left. False while it is waiting for its seeds, or if it is alone because the
   * other members failed (except with `dev`). Also false while the other members do not list it, after its certificate
   * has expired, and after it has handed over its work in a leave or has begun to stop.
   */
  readonly isJoined: boolean;
  /**
   * The progress of the join. It normally ends in the stage `agreed` (this peer's member list has matched another
   * member's) or `alone` (the peer works without other members). Shards and maps wait for the join to complete.
   */
  readonly stage: JoinStage;
  /** A description of what the join is waiting for, or undefined if it is not waiting. */
  readonly waitsFor?: string | undefined;
  /** Why the peer is not part of a cluster, and what to do about it. Undefined while `isJoined` is true. */
  readonly reason?: string | undefined;
  /**
   * True while the peer runs alone because all other members that it listed have failed or are unreachable. Otherwise
   * undefined.
   */
  readonly isCutOff?: boolean;
  /**
   * Current problems that need an operator, each with advice. Examples: this machine's clock differs greatly from most
   * other members' clocks, another process uses this peer's address, a peer of another cluster answers at a former
   * member's address, or this peer started working alone after `aloneAfterMs`. Undefined if there are none.
   */
  readonly warnings?: readonly string[] | undefined;
  /**
   * The local health score, as in Lifeguard: from 0 (healthy) to 8 (worst). A peer with a higher score suspects that it
   * is slow itself, and lengthens its timeouts.
   */
  readonly score: number;
}

/** The part of a peer's health that its gRPC health check serves. */
export type ServedHealth = Pick<PeerHealth, "isJoined" | "score" | "reason">;

/** The parts of a peer from which its health is computed. */
export interface HealthSources {
  readonly setup: Pick<PeerSetup, "environment" | "network" | "options">;
  readonly engine: EngineApi;
  readonly members: MemberList;
  readonly join: Join;
  readonly seeds: Seeds;
  readonly isEnding: boolean;
}

const CUT_OFF = "all others that it listed have failed, or it is cut off from them";

/** Computes a peer's current health. */
export function healthOf(sources: HealthSources): PeerHealth {
  const { healthScore } = sources.engine;
  const warnings = [
    sources.setup.environment.descriptorShortage?.() ?? [],
    sources.engine.warnings,
    sources.join.hasGoneAlone ? [GONE_ALONE] : [],
  ].flat();
  const reason = whyNotJoined(sources);
  const { stage, waitsFor } = sources.join;
  return {
    isJoined: reason === undefined,
    stage,
    ...(waitsFor === undefined ? {} : { waitsFor }),
    ...(reason === CUT_OFF ? { isCutOff: true } : {}),
    score: healthScore,
    ...(reason === undefined ? {} : { reason }),
    ...(warnings.length === 0 ? {} : { warnings }),
  };
}

/** Why a peer is not part of a cluster; undefined if it is. */
export function whyNotJoined(sources: HealthSources): string | undefined {
  const { engine, members, join, seeds, setup } = sources;
  if (sources.isEnding) return "it is leaving or has stopped";
  const fault = setup.network.tls?.fault(setup.environment.wallClockMs()) ?? engine.whyUnlisted;
  if (fault !== undefined) return fault;
  // In development mode, failed members do not mean that the peer is cut off, because scripts and other processes often
  // exit without leaving.
  if (members.others === "failed" && !setup.options.isDev) return CUT_OFF;
  if (!join.isSeeking) return undefined;
  // Check the seeds' errors too, because a descriptor may have been freed since the last dial.
  const dialCode = /\bconnect (E[MN]FILE)\b/.exec(seeds.faults)?.[1];
  const shortage = setup.environment.descriptorShortage?.() ?? descriptorAdvice(dialCode);
  return `it has met no member: ${shortage ?? seekingAdvice(seeds, setup.options)}`;
}
