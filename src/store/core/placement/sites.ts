// Takes snapshots of the state of a store's holders. The snapshots are the input for deciding where each shard's copies
// are placed.

import { keyHashOf } from "../../../routing/core/owner-set.js";
import type { StoreContext } from "../context/store-context.js";
import type { StoreDirectory } from "../directory/store-directory.js";
import type { Site } from "../model/site.js";
import { outgoingOf } from "./outgoing.js";

/**
 * How long a holder counts as new (on probation). The processes of a bad application release tend to crash soon after
 * they start, so a shard's two copies must not both be at new holders.
 */
export const PROBATION_MS = 180_000;
/** Members that start within this time of the oldest working holder count as having started together with it. */
const SAME_START_MS = 10_000;
/** A member that still accepts no shards this long after its start counts as idle instead of starting. */
const STARTING_MS = 60_000;

/**
 * A store with at most this many holders counts as small. In a cluster of that size all members are neighbours of each
 * other, and moving a shard costs the cluster little.
 */
export const FEW_HOLDERS = 9;

type Context = Pick<StoreContext, "mesh" | "directory" | "silence">;

/** A snapshot of a store's holders. */
export interface Survey {
  /** The holders by address. This member is always included. */
  readonly sites: ReadonlyMap<string, Site>;
  readonly own: Site;
  /** Whether all working holders have just started together. */
  readonly isJointStart: boolean;
  /**
   * When this snapshot becomes stale. The snapshot classifies members as starting or new by their age, so it is valid
   * only until the next member passes one of those age limits.
   */
  readonly validUntilMs: number;
}

export function siteHashOf({ group }: StoreDirectory, address: string): number {
  return keyHashOf(`${group} ${address}`);
}

/** Takes a snapshot of the holders. */
export function surveyOf(context: Context, now: number): Survey {
  const { directory, mesh, silence } = context;
  const own = mesh.membership.address;
  const ages = agesOf(context, now);
  const workers = [...ages].filter(([address]) => directory.weightOf(address) > 0);
  // Ages can be negative if this member's clock is behind, but the differences between them are the same at every
  // member.
  const oldestMs = Math.max(...workers.map(([, ageMs]) => ageMs));
  const isLate = (ageMs: number): boolean => ageMs < oldestMs - SAME_START_MS;
  const { takers } = directory;
  const sites = new Map<string, Site>();
  for (const [address, ageMs] of ages) {
    const status = statusOf(directory, address, ageMs);
    const isSilent = silence.isSilent(address) || directory.excluded.has(address);
    const { isNew, room, silent } = directory.noticeOf(address);
    sites.set(address, {
      address,
      hash: siteHashOf(directory, address),
      ...directory.placeOf(address),
      weight: directory.weightOf(address) || 1,
      status,
      mayHold: status === "working" && takers.has(address),
      isSilent: isSilent && address !== own,
      // Ignore this member's own notice. It dates from the previous plan, and may list members that answer again.
      unreachable: address === own ? [] : silent,
      isNew,
      isOnProbation: isNew && isLate(ageMs),
      isOutgoing: false,
      refusesCopies: directory.shortages.get(address)?.refusesCopies === true,
      room,
    });
  }
  markOutgoing(sites, ages, directory);
  const spansMs = [...ages.values()].flatMap((ageMs) => [
    STARTING_MS - ageMs,
    PROBATION_MS - ageMs,
  ]);
  return {
    sites,
    own: sites.get(own) as Site,
    isJointStart: oldestMs < STARTING_MS && workers.every(([, ageMs]) => !isLate(ageMs)),
    validUntilMs: now + Math.ceil(Math.min(...spansMs.filter((spanMs) => spanMs > 0))),
  };
}

/** The addresses of the members that have joined or gone, or whose ability to keep copies has changed. */
export function changedSites(before: Survey, after: Survey): Set<string> {
  const traits = ["status", "mayHold", "isSilent", "isOutgoing", "refusesCopies"] as const;
  const addresses = before === after ? [] : [...before.sites.keys(), ...after.sites.keys()];
  return new Set(
    addresses.filter((at) =>
      traits.some((trait) => before.sites.get(at)?.[trait] !== after.sites.get(at)?.[trait]),
    ),
  );
}

/**
 * Returns a copy of the snapshot in which no holder is marked as unresponsive. This is useful because a member is often
 * briefly unresponsive while it starts.
 */
export function withoutSilence(survey: Survey): Survey {
  const sites = new Map<string, Site>();
  for (const [address, site] of survey.sites)
    sites.set(address, { ...site, isSilent: false, unreachable: [] });
  return { ...survey, sites, own: sites.get(survey.own.address) as Site };
}

export function isNewMember({ mesh: { membership } }: Pick<Context, "mesh">, now: number): boolean {
  return membership.wallMs(now) - membership.generation() < PROBATION_MS;
}

export function countOlderHolders({ directory, mesh: { membership } }: Context): number {
  const isOlder = (address: string): boolean =>
    membership.generationOf(address) < membership.generation();
  return [...directory.holders.keys()].filter(isOlder).length;
}

function markOutgoing(
  sites: Map<string, Site>,
  ages: ReadonlyMap<string, number>,
  directory: StoreDirectory,
): void {
  const working = [...sites.values()].filter(({ status }) => status === "working");
  const outgoing = outgoingOf(
    working.map(({ address, isOnProbation }) => ({
      address,
      ageMs: ages.get(address) as number,
      isOnProbation,
      isReplacement: directory.noticeOf(address).isReplacement,
    })),
  );
  for (const site of working)
    if (outgoing.has(site.address)) sites.set(site.address, { ...site, isOutgoing: true });
}

/**
 * Returns the age of each holder's process. Omits a holder only if it is both excluded from holding shards and has
 * announced that it is blocked. An excluded holder without that announcement is kept, because it will soon either
 * answer or be declared failed.
 */
function agesOf({ directory, mesh }: Context, now: number): Map<string, number> {
  const { membership, blocked } = mesh;
  const wallMs = membership.wallMs(now);
  const ages = new Map<string, number>();
  for (const address of [...directory.holders.keys(), ...directory.candidates.keys()]) {
    if (directory.excluded.has(address) && blocked.has(address)) continue;
    ages.set(address, wallMs - membership.generationOf(address));
  }
  return ages.set(membership.address, wallMs - membership.generation());
}

function statusOf(directory: StoreDirectory, address: string, ageMs: number): Site["status"] {
  if (!directory.holders.has(address)) return "leaving";
  if (directory.weightOf(address) > 0) return "working";
  return ageMs < STARTING_MS && !directory.hasWorked(address) ? "starting" : "idle";
}
