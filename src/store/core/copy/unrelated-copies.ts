// Merges two copies of an atomic store that have unrelated histories, because the younger one opened empty.
//
// The older history wins each key that both have. If that undoes a part of one of the younger history's transactions,
// the other keys of its transactions are dropped too, so that none of them is torn.

import type { Summary } from "../model/store-frames.js";
import type { StoreRecord } from "../model/store-record.js";
import type { Copy } from "./copy.js";
import { areUnrelated } from "./winning-copy.js";

/**
 * The values of `guessedSince` in an atomic store. They mark a record that stands for a user's key, and say whether a
 * transaction has ever changed it together with another key.
 */
export const GUESS = { single: 1, joint: 2 } as const;

export interface Dropped {
  readonly own: readonly StoreRecord[];
  readonly received: ReadonlySet<StoreRecord>;
}

/** Returns the records of the younger history that the merge must drop. An old copy wins nothing. */
export function droppedRecords(
  copy: Copy,
  source: Summary,
  received: readonly StoreRecord[],
): Dropped | undefined {
  const own = copy.summary;
  if (!areUnrelated(own, source) || own.isOld || source.isOld) return undefined;
  const isOwnYounger = own.since > source.since;
  const losing = received.flatMap((record) => {
    const other = copy.records.get(record.key);
    if (record.kind !== "value" || other?.kind !== "value") return [];
    const younger = isOwnYounger ? other : record;
    return younger.guessedSince === 0 ? [] : younger;
  });
  const isJoint = ({ guessedSince }: StoreRecord): boolean => guessedSince === GUESS.joint;
  const younger = isOwnYounger
    ? Array.from(copy.records.keys(), (key) => copy.records.get(key) as StoreRecord)
    : received;
  const dropped = losing.some(isJoint)
    ? [...losing.filter((record) => !isJoint(record)), ...younger.filter(isJoint)]
    : losing;
  return isOwnYounger
    ? { own: dropped, received: new Set() }
    : { own: [], received: new Set(dropped) };
}
