// Protects rolling deploys in a cluster that includes library version 0.4.0, which chooses shard holders by hash and
// places backups in another zone or on another machine. A newly started member ("on probation") declines to hold shards
// if their backups would land on other newly started members.

import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { Registry } from "../../../registry/core/registry.js";
import type { Owners } from "../../../registry/core/registry-index.js";
import type { HolderNotice } from "../model/holder-notice.js";
import type { Site } from "../model/site.js";

/**
 * The registry table through which newly started holders decline to hold a store's shards. A holder that is too small
 * for the whole store then adds an entry that overrides those refusals. The key is the store's name.
 */
export const PROBATION_TABLE = "store-probation";

interface Directory {
  readonly name: string;
  readonly probations: Owners;
}

/**
 * The value that a holder publishes in `PROBATION_TABLE`. `declines`: the holder is newly started and declines to hold
 * shards. `too-large`: the whole store does not fit into the holder. While any holder publishes `too-large`, `declines`
 * has no effect.
 */
type ProbationNotice = "declines" | "too-large";

/**
 * Fills in the fields that a holder running library version 0.4.0 does not announce. Whether that holder is newly
 * started is taken from `isNew`, and its `maxBytes` is assumed to equal this member's.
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
 * Updates this member's registry entry about new members that decline shards. The entry is `declines` if this member is
 * new and declines shards. It is `too-large` if some member declines and the store does not fit into this member, which
 * overrides the refusal. If neither applies, or `survey` is undefined, the entry is removed.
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
