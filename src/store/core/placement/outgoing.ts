// Protects a store during a deploy that starts all new processes and then kills all old processes together. The old
// processes are called outgoing. Shard placement keeps one copy of each shard at a process that is not outgoing.

import type { Site } from "../model/site.js";
import type { Situation } from "./plan.js";
import { planOf } from "./plan.js";

/** A store holder that is in service: it has finished starting, and is not cordoned, unhealthy or leaving. */
export interface Worker {
  readonly address: string;
  readonly ageMs: number;
  readonly isOnProbation: boolean;
  /** An older holder has left or failed since this holder started. */
  readonly isReplacement: boolean;
}

/**
 * How many shards would be lost if a deploy killed all the older holders together. A shard counts if it has no complete
 * copy at a new holder, or would have none after the planned moves.
 */
export interface Exposure {
  readonly shardCount: number;
  /**
   * Whether the planned moves reduce the risk: at least one shard that has no complete copy at a new holder is due to
   * get one.
   */
  readonly canShrink: boolean;
}

export const NO_EXPOSURE: Exposure = { shardCount: 0, canShrink: false };

/**
 * Returns the addresses of the outgoing holders: the older holders that a deploy may be about to kill together. There
 * are none until at least half of the holders are new (on probation). From then on, there are two cases:
 *
 * - If no holder in the younger half has replaced another holder, the entire older half is outgoing. That includes
 *   holders that still count as new after a recent deploy or restart.
 * - Otherwise this is a rolling deploy, and only the holders that are not new are outgoing. If the deploy's first new
 *   holders counted as outgoing too, their copies would move again.
 */
export function outgoingOf(workers: readonly Worker[]): Set<string> {
  const half = Math.floor(workers.length / 2);
  const established = workers.filter(({ isOnProbation }) => !isOnProbation);
  if (established.length > half) return new Set();
  const oldestFirst = [...workers].sort(
    (a, b) => b.ageMs - a.ageMs || (a.address < b.address ? -1 : 1),
  );
  const isRolling = oldestFirst.slice(half).some(({ isReplacement }) => isReplacement);
  const outgoing = isRolling ? established : [...established, ...oldestFirst.slice(0, half)];
  return new Set(outgoing.map(({ address }) => address));
}

export function exposureOf(situation: Situation): Exposure {
  if (!situation.sites.some(({ isOutgoing }) => isOutgoing)) return NO_EXPOSURE;
  const plans = planOf(situation);
  const shards = situation.shards.map(({ copies }, shard) => ({
    isSafe: [...copies].some(([site, copy]) => copy === "whole" && isIncoming(site)),
    // Check the placement plan too, and not only the current copies. A new holder can measure its capacity only after
    // it has copies, and may then have to drop some.
    willBeSafe: plans[shard]?.sites.some(isIncoming) === true,
  }));
  return {
    shardCount: shards.filter(({ isSafe, willBeSafe }) => !isSafe || !willBeSafe).length,
    canShrink: shards.some(({ isSafe, willBeSafe }) => !isSafe && willBeSafe),
  };
}

function isIncoming({ status, isOutgoing }: Site): boolean {
  return (status === "working" || status === "starting") && !isOutgoing;
}
