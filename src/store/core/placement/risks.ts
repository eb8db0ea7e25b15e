// The risks that make one pair of members a worse location for a shard's copies than another pair.

import type { Site } from "../model/site.js";

/** A member that is being considered for one shard's copy. */
export interface Option {
  readonly site: Site;
  /** The state of the member's existing copy of that shard, if it has one. */
  readonly copy: "whole" | "partial" | undefined;
  /** The number of copies that the member would have, including this copy. */
  readonly load: number;
}

/**
 * The risks of placing a shard's copies at a pair of members, most severe first. Each outweighs all later risks
 * together. Holders that rank risks differently would undo each other's moves, so a change needs a new protocol
 * capability (see `Dialect`).
 */
const RISKS = [
  // A member does not answer. This is a separate risk so that an unresponsive backup is replaced even if no working
  // member has free capacity.
  { name: "silent", of: each(({ site }) => site.isSilent) },
  // A member refuses copies and has no complete one. Without this rule, a copy would be sent to a member that has no
  // memory to complete it.
  { name: "no-memory", of: each(({ site, copy }) => site.refusesCopies && copy !== "whole") },
  // A member is leaving. This is a separate risk so that the member's copies move away even if no working member has
  // free capacity.
  { name: "leaving", of: each(({ site }) => site.status === "leaving") },
  // The two members cannot reach each other. Without this rule, holders that can reach both members would still plan a
  // shard's two copies at those two members.
  {
    name: "cut",
    of: both((a, b) => a.unreachable.includes(b.address) || b.unreachable.includes(a.address)),
  },
  // Neither member is willing to hold the shard. Without this rule, both copies could stay at members that would not
  // claim it.
  { name: "no-holder", of: both((a, b) => !a.mayHold && !b.mayHold) },
  // A member takes no work or lacks capacity. Without this rule, a member that is cordoned or low on memory would keep
  // its copies.
  { name: "unfit", of: each((option) => !isFit(option)) },
  // With both copies in one zone, losing that zone loses keys.
  { name: "zone", of: both((a, b) => a.zone === b.zone) },
  // With both copies on one machine, losing that machine loses keys.
  { name: "machine", of: both((a, b) => a.machine === b.machine) },
  // A member would exceed its `maxBytes`. This risk outranks `probation` (both copies at new members). Otherwise
  // avoiding `probation` would overfill the last older member.
  { name: "max-bytes", of: each(({ site, load }) => Math.max(0, load - site.room.inMaxBytes)) },
  // With both copies at members that have only just started, keys are lost if those members crash together.
  { name: "probation", of: both((a, b) => a.isOnProbation && b.isOnProbation) },
  // With both copies at older members, keys are lost if a deploy kills all older members together.
  { name: "outgoing", of: both((a, b) => a.isOutgoing && b.isOutgoing) },
] as const;

export type Risk = (typeof RISKS)[number]["name"];
export type Pair = readonly [Option, Option];

/** These risks justify moving a copy even to a member that takes no work or lacks capacity (see `isFit`). */
const SEVERE_RISKS: readonly Risk[] = ["silent", "no-memory", "leaving", "no-holder"];

export function isSevere(risk: Risk): boolean {
  return SEVERE_RISKS.includes(risk);
}

/**
 * Whether the member is a good location for the copy: it takes work, is responsive, and has capacity. A starting member
 * qualifies only for the complete copies that it already has.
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
 * The placement risks that every pair of these members has, such as sharing a zone. The planner need not search for a
 * pair without them.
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
