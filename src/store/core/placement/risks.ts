// The risks that make one pair of members a worse location for a shard's copies than another pair.

import type { Site } from "../model/site.js";

/** A candidate site for one shard's copy. */
export interface Option {
  readonly site: Site;
  /** The site's existing copy of that shard, if any. */
  readonly copy: "whole" | "partial" | undefined;
  /** The number of copies that the site would have, including this copy. */
  readonly load: number;
}

/**
 * The risks in order of severity. Each outweighs all later risks together. Holders that rank risks differently would
 * undo each other's moves, so a change needs a new dialect.
 */
const RISKS = [
  // Without this risk, a silent backup would be kept unless a fit member could replace it.
  { name: "silent", of: each(({ site }) => site.isSilent) },
  // Without this risk, a copy would be sent to a member that has no memory to complete it.
  { name: "no-memory", of: each(({ site, copy }) => site.refusesCopies && copy !== "whole") },
  // Without this risk, a leaving member would keep its copies unless a fit member could take them.
  { name: "leaving", of: each(({ site }) => site.status === "leaving") },
  // Without this risk, other holders would pair two members that cannot reach each other.
  {
    name: "cut",
    of: both((a, b) => a.unreachable.includes(b.address) || b.unreachable.includes(a.address)),
  },
  // Without this risk, both copies could stay at members that would not claim the shard.
  { name: "no-holder", of: both((a, b) => !a.mayHold && !b.mayHold) },
  // Without this risk, a member that is cordoned or low on memory would keep its copies.
  { name: "unfit", of: each((option) => !isFit(option)) },
  // With both copies in one zone, losing that zone loses keys.
  { name: "zone", of: both((a, b) => a.zone === b.zone) },
  // With both copies on one machine, losing that machine loses keys.
  { name: "machine", of: both((a, b) => a.machine === b.machine) },
  // Without this risk, the probation rule would fill the last established member beyond its `maxBytes`.
  { name: "max-bytes", of: each(({ site, load }) => Math.max(0, load - site.room.inMaxBytes)) },
  // With both copies at new replicas, keys are lost if those replicas crash together.
  { name: "probation", of: both((a, b) => a.isOnProbation && b.isOnProbation) },
  // With both copies at old replicas, keys are lost if a deploy kills all old replicas together.
  { name: "outgoing", of: both((a, b) => a.isOutgoing && b.isOutgoing) },
] as const;

export type Risk = (typeof RISKS)[number]["name"];
export type Pair = readonly [Option, Option];

/** These risks justify a move even to a member that is not fit. */
const SEVERE_RISKS: readonly Risk[] = ["silent", "no-memory", "leaving", "no-holder"];

export function isSevere(risk: Risk): boolean {
  return SEVERE_RISKS.includes(risk);
}

/**
 * Whether the site takes work, is responsive, and has capacity. A starting member is fit only for the complete copies
 * that it already has.
 */
export function isFit({ site, copy, load }: Option): boolean {
  const isWilling = site.status === "working" || (site.status === "starting" && copy === "whole");
  return isWilling && !site.isSilent && !site.refusesCopies && load <= site.room.inMemory;
}

/** Returns the most severe risk in which two pairs differ. `order` is negative if the first pair is safer. */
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

/** The risks that every pair of these sites has. The planner need not search for a pair without them. */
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
