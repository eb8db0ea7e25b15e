// Probation beside release 0.4.0, where a hash names the holders. A new member whose backups would be at other new
// members, for the sake of zones or machines, declines to hold shards.

import { fieldsIn } from "../../../base/core/json-fields.js";
import type { StoreDirectory } from "../cluster/store-directory.js";
import type { Site } from "./risks.js";

/** `declines` is void while some holder finds the store `too-large` for one member. */
export type ProbationNotice = "declines" | "too-large";

export function declinesOnProbation(directory: StoreDirectory, address: string): boolean {
  return directory.probations.has(address) && !hasNotice(directory, "too-large");
}

export function probationNoticeOf(
  directory: StoreDirectory,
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

function hasNotice({ probations }: StoreDirectory, notice: ProbationNotice): boolean {
  return [...probations.values()].some((text) => fieldsIn(text)[0] === notice);
}
