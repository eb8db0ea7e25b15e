// What becomes of one key when two copies meet.
//
// Invariant: the result does not depend on which copy merges the other.

import type { StoreRecord } from "../model/store-record.js";
import { compareVersions, lastChangeOf } from "../model/store-record.js";
import type { VersionVector } from "./version-vector.js";

/** Ten minutes, in stamps. By then the absent copy is more than late, and its values would undo real work. */
const GUESSING_PERIOD = 600_000_000;

interface History {
  readonly versions: VersionVector;
  readonly isRecovered: boolean;
}

/** One copy, as it stands to the other. */
export interface Side extends History {
  /** The stamp from which it has served without the other's changes, or Infinity. */
  readonly fork: number;
  /** From this stamp on, its writes beat the values that it has missed. */
  readonly guessesEnd: number;
  /** The stamp of the latest delete that it has missed and the other has forgotten, or 0. */
  readonly missedDelete: number;
  /** Whether it was with the other after the terms that the other has dropped. */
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

/** The record stays if it is `kept` or `revived`. */
type Fate = "kept" | "revived" | "dropped" | "tooOld" | "doubted";

/** For a record whose key the other copy lacks. */
export function fateOf(version: Version, lacking: Side): Fate {
  const { record, side } = version;
  if (lacking.versions.hasDropped(record)) return "dropped";
  const isBeforeFork = side.fork !== Infinity && lastChangeOf(record) < side.fork;
  if ((side.isRecovered || isBeforeFork) && lacking.versions.hasFolded(record))
    return record.kind === "value" && !side.isRecent ? "tooOld" : "dropped";
  if (record.kind !== "value") return "kept";
  const knownAt = restsOnOldValue(version) ? side.fork : record.stamp;
  if (knownAt <= side.missedDelete) return "doubted";
  const hasOpenedEmpty =
    lacking.versions.isComplete && lacking.versions.since > side.versions.since;
  return side.versions.isOld && hasOpenedEmpty ? "revived" : "kept";
}

/** For two versions of a key. */
export function winnerOf(a: Version, b: Version): { record: StoreRecord; undoesGuess: boolean } {
  const hasReplaced = a.side.versions.hasSeen(b.record);
  if (hasReplaced !== b.side.versions.hasSeen(a.record))
    return { record: hasReplaced ? a.record : b.record, undoesGuess: false };
  const [later, earlier] = compareVersions(a.record, b.record) > 0 ? [a, b] : [b, a];
  const undoesGuess = refutes(earlier, later) && !refutes(later, earlier);
  return { record: undoesGuess ? earlier.record : later.record, undoesGuess };
}

/** Whether the version shows that the other was written on a wrong assumption about the key. */
function refutes(version: Version, guess: Version): boolean {
  const { record, side } = version;
  const wasMissed = record.stamp >= guess.side.fork;
  if (record.kind !== "value")
    return record.kind === "deleted" && wasMissed && restsOnOldValue(guess);
  const beatsGuesses = wasMissed && guess.record.stamp < guess.side.guessesEnd;
  if (restsOnOldValue(guess)) return beatsGuesses;
  if (absentSince(guess) === 0) return false;
  if (beatsGuesses) return true;
  // The key of an old copy may have been deleted long before the other opened empty.
  return !side.versions.isOld && (absentSince(version) || side.versions.since) < absentSince(guess);
}

function restsOnOldValue({ record, side }: Version): boolean {
  return record.guessedSince >= side.fork && side.versions.isFork(record.guessedSince);
}

/** If the write relied on the key's absence: when its copy had opened empty. Otherwise 0. */
function absentSince({ record, side }: Version): number {
  return side.versions.isFork(record.guessedSince) ? 0 : record.guessedSince;
}
