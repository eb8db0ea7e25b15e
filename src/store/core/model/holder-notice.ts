// The status (notice) that a holder publishes in the registry, such as its capacity and its shard moves, so that all
// holders plan from the same facts. A holder has no entry while all fields have their default values.

import { fieldsIn, fieldsText } from "../../../base/core/json-fields.js";

/**
 * How many shard copies a member can keep. `inMemory` is the limit that its memory imposes, and `inMaxBytes` is the
 * limit that the `maxBytes` option imposes.
 */
export interface Room {
  readonly inMemory: number;
  readonly inMaxBytes: number;
}

export interface HolderNotice {
  /** Whether the holder has been running for less than three minutes (`PROBATION_MS`), by its own clock. */
  readonly isNew: boolean;
  /**
   * Whether this holder appears to replace an older holder: it has started recently (`isNew`), and an older holder has
   * left or failed since then.
   */
  readonly isReplacement: boolean;
  readonly room: Room;
  /** The addresses of other holders that are not answering this holder. */
  readonly silent: readonly string[];
  /** Whether any of the holder's shards still has to move. */
  readonly isMoving: boolean;
  /** For each shard to be handed over, the member that has a current copy and should take it over. */
  readonly successors: ReadonlyMap<number, string>;
}

export const NO_NOTICE: HolderNotice = {
  room: { inMemory: Infinity, inMaxBytes: Infinity },
  isNew: false,
  isReplacement: false,
  silent: [],
  isMoving: false,
  successors: new Map(),
};

/** Encodes a holder's published status as JSON, in which Infinity becomes null. */
export function textOfNotice(notice: HolderNotice): string {
  const { isNew, room, silent, isMoving, successors, isReplacement } = notice;
  const { inMemory, inMaxBytes } = room;
  return fieldsText([
    isNew,
    inMemory,
    inMaxBytes,
    silent,
    isMoving,
    [...successors],
    isReplacement,
  ]);
}

export function noticeIn(text: string): HolderNotice {
  const [isNew, inMemory, inMaxBytes, silent, isMoving, successors, isReplacement] = fieldsIn(text);
  return {
    room: { inMemory: countIn(inMemory), inMaxBytes: countIn(inMaxBytes) },
    isNew: isNew === true,
    isReplacement: isReplacement === true,
    silent: Array.isArray(silent) ? silent.filter((each) => typeof each === "string") : [],
    isMoving: isMoving === true,
    successors: new Map(Array.isArray(successors) ? successors.filter(isSuccession) : []),
  };
}

function countIn(field: unknown): number {
  return typeof field === "number" && field >= 0 ? field : Infinity;
}

function isSuccession(field: unknown): field is [number, string] {
  return (
    Array.isArray(field) &&
    Number.isInteger(field[0]) &&
    field[0] >= 0 &&
    typeof field[1] === "string"
  );
}
