// A peer's health, which decides whether it is given work.

import type { EngineApi } from "../engine/engine.js";
import type { MemberList } from "../members/member-list.js";
import type { Seeds } from "../members/seeds.js";
import type { PeerSetup } from "./peer-setup.js";

/** The result of {@link Peer.health}. */
export interface PeerHealth {
  /**
   * Whether the peer is part of a cluster now. True if it lists another member, has no seeds and is the
   * first, or all others have left. False if it has seeds but has found no member, or is alone because the
   * others failed. Also false once its certificate expires, and once it leaves or stops.
   */
  readonly isJoined: boolean;
  /** Why the peer has not joined, and what to do; undefined once it has. */
  readonly reason?: string | undefined;
  /**
   * True while all members that it listed have failed or are out of reach, so that it runs alone. Otherwise
   * undefined.
   */
  readonly isCutOff?: boolean;
  /**
   * Current problems that need an operator, with what to do: this machine's clock is far from that of most
   * others, another process uses this peer's address, or a peer of another cluster answers at a former
   * member's address. Undefined if there are none.
   */
  readonly warnings?: readonly string[] | undefined;
  /** How far it distrusts its own timers, as in Lifeguard: 0 is good, 8 is worst. */
  readonly score: number;
}

/** The sources of a peer's health. */
interface HealthSources {
  readonly setup: Pick<PeerSetup, "environment" | "network">;
  readonly engine: EngineApi;
  readonly members: MemberList;
  readonly seeds: Seeds;
  readonly isEnding: boolean;
}

/** The health of a peer now. */
export function healthOf(sources: HealthSources): PeerHealth {
  const { healthScore, warnings } = sources.engine;
  const reason = whyNotJoined(sources);
  return {
    isJoined: reason === undefined,
    ...(isCutOff(sources) ? { isCutOff: true } : {}),
    score: healthScore,
    ...(reason === undefined ? {} : { reason }),
    ...(warnings.length === 0 ? {} : { warnings }),
  };
}

/** Whether the peer's only problem is that it has lost all other members. */
function isCutOff(sources: HealthSources): boolean {
  const { engine, members, isEnding } = sources;
  if (isEnding || engine.listSize > 1 || !members.hasLostAll) return false;
  return ownFault(sources) === undefined;
}

function ownFault({ setup: { environment, network }, engine }: HealthSources): string | undefined {
  return network.tls?.fault(environment.wallClockMs()) ?? engine.whyUnlisted;
}

/** Why a peer is not part of a cluster; undefined if it is. */
export function whyNotJoined(sources: HealthSources): string | undefined {
  const { engine, members, seeds } = sources;
  if (sources.isEnding) return "it leaves or has stopped";
  const fault = ownFault(sources);
  if (fault !== undefined || engine.listSize > 1) return fault;
  if (members.hasLostAll)
    return "all others that it listed have failed, or it is cut off from them";
  if (members.isLast || !seeds.leadToOthers) return undefined;
  return "it lists nobody but itself: see that one of its seeds runs and can be reached from here";
}
