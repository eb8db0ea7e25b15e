// The risks that make one pair of members a worse location for a shard's copies than another pair.

import type { Site } from "../model/site.js";

/** A member that is being considered for one shard's copy. */
export interface Option {
  readonly site: Site;
  /** The state of the member's existing copy of that shard, if it has one. */
  readonly copy: "whole" | "partial" | undefined;
  /** The number of shard copies that the member would have if it were chosen for this shard. */
  readonly load: number;
}

/**
 * The risks of placing a shard's two copies at a given pair of members, most severe first. One risk outweighs all later
 * risks together. All holders must use the same order, or they would undo each other's moves. Changing the order
 * therefore needs a new protocol capability.
 */
const RISKS = [
  // A member does not answer. This is a separate risk so that an unresponsive backup is replaced even if no working
  // member has free capacity.
  { name: "silent", of: each(({ site }) => site.isSilent) },
  // A member is too low on memory to accept shard copies, and does not already have a complete copy of this shard.
  // Without this rule, the shard would be sent to a member that cannot store all of it.
  { name: "no-memory", of: each(({ site, copy }) => site.refusesCopies && copy !== "whole") },
  // A member is leaving. This is a separate risk so that the member's copies move away even if no working member has
  // free capacity.
  { name: "leaving", of: each(({ site }) => site.status === "leaving") },
  // The two members cannot reach each other. Without this rule, a third member that can reach both would still choose
  // them for a shard's two copies.
  {
    name: "cut",
    of: both((a, b) => a.unreachable.includes(b.address) || b.unreachable.includes(a.address)),
  },
  // Neither member is willing to be the shard's holder. Without this rule, both copies could stay at such members, and
  // the shard would have no holder.
  { name: "no-holder", of: both((a, b) => !a.mayHold && !b.mayHold) },
  // A member takes no work or lacks capacity. Without this rule, a member that is cordoned or low on memory would keep
  // its copies.
  { name: "unfit", of: each((option) => !isFit(option)) },
  // With both copies in one zone, losing that zone loses keys.
  { name: "zone", of: both((a, b) => a.zone === b.zone) },
  // With both copies on one machine, losing that machine loses keys.
  { name: "machine", of: both((a, b) => a.machine === b.machine) },
  // A member would exceed its `maxBytes`. This counts as worse than `probation`, the risk of having both copies at
  // newly started members. Otherwise, once only one older member remained, it would be given a copy of every shard and
  // be overfilled.
  { name: "max-bytes", of: each(({ site, load }) => Math.max(0, load - site.room.inMaxBytes)) },
  // With both copies at members that have only just started, keys are lost if those members crash together.
  { name: "probation", of: both((a, b) => a.isOnProbation && b.isOnProbation) },
  // With both copies at older members, keys are lost if a deploy kills all older members together.
  { name: "outgoing", of: both((a, b) => a.isOutgoing && b.isOutgoing) },
] as const;

export type Risk = (typeof RISKS)[number]["name"];
export type Pair = readonly [Option, Option];

/**
 * The placement risks that are so severe that a copy is moved to avoid them, even if the destination takes no work or
 * lacks capacity (see `isFit`).
 */
const SEVERE_RISKS: readonly Risk[] = ["silent", "no-memory", "leaving", "no-holder"];

export function isSevere(risk: Risk): boolean {
  return SEVERE_RISKS.includes(risk);
}

/**
 * Whether the member is a good location for a copy of the shard: it takes work, is responsive, and has capacity. A
 * member that is still starting qualifies only if it already has a complete copy of the shard.
 */
export function isFit({ site, copy, load }: Option): boolean {
  const isWilling = site.status === "working" || (site.status === "starting" && copy === "whole");
  return isWilling && !site.isSilent && !site.refusesCopies && load <= site.room.inMemory;
}

/**
 * Compares two pairs of members as locations for a shard's copies, and returns the most severe risk in which they
 * differ. `order` is negative if the first pair is safer.
 */
export function compareRisks(a: Pair, b: Pair): { risk: Risk; order: number } | undefined {
  for (const { name, of } of RISKS) {
    const order = of(a) - of(b);
    if (order !== 0) return { risk: name, order };
  }
  return undefined;
}

export function risksOf(pair: Pair): Risk[] {
  return RISKS.filter(({ of }) => of(pair) > 0).map(({ name }) => name);
}

/**
 * Returns the risks that no choice of holder and backup can avoid, because all these members share one zone or one
 * machine. The placement planner need not try to avoid those risks.
 */
export function unavoidableRisks(sites: readonly Site[]): Risk[] {
  const traits = ["zone", "machine"] as const;
  return traits.filter((trait) => sites.every((site) => site[trait] === sites[0]?.[trait]));
}

function each(riskOf: (option: Option) => boolean | number): (pair: Pair) => number {
  return (pair) => Number(riskOf(pair[0])) + Number(riskOf(pair[1]));
}

function both(isRisky: (a: Site, b: Site) => boolean): (pair: Pair) => number {
  return (pair) => Number(isRisky(pair[0].site, pair[1].site));
}
