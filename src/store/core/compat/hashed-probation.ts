// Protects rolling deploys in a cluster with library version 0.4.0, where a hash chooses the holders. Backups are
// placed in another zone or on another machine. If that would put a new member's backups on other new members, the new
// member (which is "on probation") declines to hold shards.

import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { Owners } from "../../../registry/core/registry-index.js";
import type { HolderNotice } from "../model/holder-notice.js";
import type { Site } from "../model/site.js";

/**
 * The registry table with one entry for each new holder that declines shards, and for each holder that overrules the
 * new holders because the store is too large for it. The key is the store's name.
 */
export const PROBATION_TABLE = "store-probation";

interface Directory {
  readonly name: string;
  readonly probations: Owners;
}

/**
 * A holder's entry in the probation table. `declines`: this new holder declines to hold shards. `too-large`: the whole
 * store does not fit into this holder. While any holder announces `too-large`, `declines` has no effect.
 */
type ProbationNotice = "declines" | "too-large";

/**
 * Estimates the status of a holder that runs library version 0.4.0. That version announces neither its age nor its
 * capacity, so it is assumed to have this member's `maxBytes`.
 */
export function guessedNotice(
  notice: HolderNotice,
  own: HolderNotice,
  isNew: boolean,
): HolderNotice {
  return { ...notice, isNew, room: { ...notice.room, inMaxBytes: own.room.inMaxBytes } };
}

export function declinesOnProbation(directory: Directory, address: string): boolean {
  return directory.probations.has(address) && !hasNotice(directory, "too-large");
}

/**
 * Publishes in the registry that this member declines shards because it is new, or that no member may decline shards
 * because the store is too large for this member. If neither applies, or `survey` is undefined, the entry is withdrawn.
 */
export function announceProbation(
  { registry, directory }: { registry: Pick<Registry, "set" | "delete">; directory: Directory },
  survey: { own: Site; sites: ReadonlyMap<string, Site> } | undefined,
  now: number,
): void {
  const notice = survey && probationNoticeOf(directory, survey.own, [...survey.sites.values()]);
  if (notice === undefined) registry.delete(PROBATION_TABLE, directory.name, now);
  else registry.set(PROBATION_TABLE, directory.name, encodeFields([notice]), now);
}

export function probationNoticeOf(
  directory: Directory,
  own: Site,
  sites: readonly Site[],
): ProbationNotice | undefined {
  const others = sites.filter((site) => site !== own && site.status === "working");
  const older = others.filter(({ isOnProbation }) => !isOnProbation);
  const distanceTo = ({ zone, machine }: Site): number =>
    2 * Number(zone !== own.zone) + Number(machine !== own.machine);
  const isFarthestNew = Math.max(...others.map(distanceTo)) > Math.max(...older.map(distanceTo));
  if (own.isOnProbation && older.length > 0 && isFarthestNew) return "declines";
  const isTooLarge = own.room.inMaxBytes < Infinity;
  return isTooLarge && hasNotice(directory, "declines") ? "too-large" : undefined;
}

function hasNotice({ probations }: Directory, notice: ProbationNotice): boolean {
  return [...probations.values()].some((text) => fieldsIn(text)[0] === notice);
}
