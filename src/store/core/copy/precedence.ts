// The rules that decide the outcome for one key when two copies are merged.
//
// Invariant: the result does not depend on which copy merges the other.

import type { StoreRecord } from "../model/store-record.js";
import { compareVersions } from "../model/store-record.js";
import type { VersionVector } from "./version-vector.js";

interface History {
  readonly versions: VersionVector;
  readonly isRecovered: boolean;
}

/** One copy's history, relative to the other copy of the merge. */
export interface Side extends History {
  /**
   * The timestamp of the latest delete that this copy of the shard missed, counting only deletes whose tombstones the
   * other copy has already purged. 0 if there is none.
   */
  readonly missedDelete: number;
  /**
   * Whether the two copies of the shard were in sync recently. That is the case if their version vectors share an
   * entry, and that entry is newer than every entry that the other copy has pruned from its vector.
   */
  readonly isRecent: boolean;
}

/** A record, and the copy that has it. */
interface Version {
  readonly record: StoreRecord;
  readonly side: Side;
}

export function sidesOf(a: History, b: History): [Side, Side] {
  return [sideOf(a, b.versions), sideOf(b, a.versions)];
}

function sideOf({ versions, isRecovered }: History, other: VersionVector): Side {
  return {
    versions,
    isRecovered,
    missedDelete: other.latestDeleteMissedBy(versions),
    isRecent: other.sharesRecentTerm(versions),
  };
}

/** What a merge does with a record that only one copy has. The record survives only if it is `kept`. */
type Fate = "kept" | "outdated" | "dropped" | "tooOld" | "doubted";

/**
 * Decides whether a record survives the merge of two copies of a shard, when only one copy has the record's key.
 * `lacking` describes the copy without the key.
 */
export function fateOf(version: Version, lacking: Side): Fate {
  const { record, side } = version;
  if (lacking.versions.hasDropped(record)) return "dropped";
  if (side.isRecovered && lacking.versions.hasFolded(record))
    return record.kind === "value" && !side.isRecent ? "tooOld" : "dropped";
  if (record.kind !== "value") return "kept";
  if (record.stamp <= side.missedDelete) return "doubted";
  return isOutdated(side, lacking) ? "outdated" : "kept";
}

/** Whether a copy is old, and the other copy has opened empty since. */
export function isOutdated({ versions }: Side, { versions: other }: Side): boolean {
  return versions.isOld && !other.isOld && other.isComplete && other.since > versions.since;
}

/** Decides which of two versions of a key wins. */
export function winnerOf(a: Version, b: Version): { record: StoreRecord; undoesGuess: boolean } {
  const hasReplaced = a.side.versions.hasSeen(b.record);
  if (hasReplaced !== b.side.versions.hasSeen(a.record))
    return { record: hasReplaced ? a.record : b.record, undoesGuess: false };
  const [later, earlier] = compareVersions(a.record, b.record) > 0 ? [a, b] : [b, a];
  const undoesGuess = refutes(earlier, later) && !refutes(later, earlier);
  return { record: undoesGuess ? earlier.record : later.record, undoesGuess };
}

/**
 * Whether `version` shows that the write `guess` was wrong to rely on the key's absence. A value from an outdated copy
 * shows nothing, because the key may have been deleted long before the writer's copy opened empty.
 */
function refutes({ record, side }: Version, guess: Version): boolean {
  if (record.kind !== "value" || side.versions.isOld) return false;
  return (record.guessedSince || side.versions.since) < guess.record.guessedSince;
}
