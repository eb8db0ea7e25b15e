// The rules that decide the outcome for one key when two copies are merged.
//
// Invariant: the result does not depend on which copy merges the other.

import type { StoreRecord } from "../model/store-record.js";
import { compareVersions, lastChangeOf } from "../model/store-record.js";
import type { VersionVector } from "./version-vector.js";

/**
 * Ten minutes, in microseconds: how long the writes to an outdated copy of a shard can be undone, counted from when
 * that copy starts to serve. In a merge, a write from this period loses to a newer copy's value that the outdated copy
 * had missed. Later writes win. By then the member with the newer copy is not merely starting late, and its values
 * would undo real work.
 */
const GUESSING_PERIOD = 600_000_000;

interface History {
  readonly versions: VersionVector;
  readonly isRecovered: boolean;
}

/** One copy's history, relative to the other copy of the merge. */
export interface Side extends History {
  /**
   * The timestamp at which this copy of the shard diverged: it began to serve calls while it lacked changes that the
   * other copy may have. Infinity if that never happened.
   */
  readonly fork: number;
  /**
   * The end of the period in which this copy's writes can be undone by a merge. A write before this timestamp may lose
   * to a value that the copy missed while it was outdated. A later write wins over such a value.
   */
  readonly guessesEnd: number;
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
  const fork = versions.forkFrom(other);
  return {
    versions,
    isRecovered,
    fork,
    guessesEnd: versions.firstServedAt(fork) + GUESSING_PERIOD,
    missedDelete: other.latestDeleteMissedBy(versions),
    isRecent: other.sharesRecentTerm(versions),
  };
}

/** What a merge does with a record that only one copy has. The record survives only if it is `kept` or `revived`. */
type Fate = "kept" | "revived" | "dropped" | "tooOld" | "doubted";

/**
 * Decides whether a record survives the merge of two copies of a shard, when only one copy has the record's key.
 * `lacking` describes the copy without the key.
 */
export function fateOf(version: Version, lacking: Side): Fate {
  const { record, side } = version;
  if (lacking.versions.hasDropped(record)) return "dropped";
  const isBeforeFork = side.fork !== Infinity && lastChangeOf(record) < side.fork;
  if ((side.isRecovered || isBeforeFork) && lacking.versions.hasFolded(record))
    return record.kind === "value" && !side.isRecent ? "tooOld" : "dropped";
  if (record.kind !== "value") return "kept";
  const knownAt = dependsOnStaleValue(version) ? side.fork : record.stamp;
  if (knownAt <= side.missedDelete) return "doubted";
  const hasOpenedEmpty =
    lacking.versions.isComplete && lacking.versions.since > side.versions.since;
  return side.versions.isOld && hasOpenedEmpty ? "revived" : "kept";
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

/** Whether `version` shows that the write `guess` relied on a wrong assumption: a stale value, or the key's absence. */
function refutes(version: Version, guess: Version): boolean {
  const { record, side } = version;
  const wasMissed = record.stamp >= guess.side.fork;
  if (record.kind !== "value")
    return record.kind === "deleted" && wasMissed && dependsOnStaleValue(guess);
  const beatsGuesses = wasMissed && guess.record.stamp < guess.side.guessesEnd;
  if (dependsOnStaleValue(guess)) return beatsGuesses;
  if (absentSince(guess) === 0) return false;
  if (beatsGuesses) return true;
  // The write `guess` assumed that the key was absent. A value from an outdated copy does not prove that assumption
  // wrong, because the key may have been deleted long before the writer's copy of the shard was started empty.
  return !side.versions.isOld && (absentSince(version) || side.versions.since) < absentSince(guess);
}

function dependsOnStaleValue({ record, side }: Version): boolean {
  return record.guessedSince >= side.fork && side.versions.isFork(record.guessedSince);
}

/**
 * If the write assumed that the key was absent, returns the time at which the writer's copy of the shard was started
 * without data. Otherwise returns 0.
 */
function absentSince({ record, side }: Version): number {
  return side.versions.isFork(record.guessedSince) ? 0 : record.guessedSince;
}
