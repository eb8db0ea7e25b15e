// One peer's record, in the form that the native protocol sends and compares. Records are immutable, so every change
// creates a new record.

import type { MetadataValue } from "../../../base/core/members/record.js";

/** The status of a member in its record. */
export type RecordStatus = "live" | "failed" | "left" | "forgotten";

/** Received metadata with at least this many keys is stored as bytes, and decoded on each access. */
export const MANY_KEYS = 8;

/** One key of a peer's metadata. */
export interface MetadataEntry {
  readonly value: MetadataValue;
  /** The version of the record in which the key was last written. */
  readonly version: number;
}

export type KeyAndEntry = [key: string, entry: MetadataEntry];

/**
 * What the watchers of a failed member observed. `unknown` stands for a cause code that only a later release defines.
 */
export type FailureCause = "port-closed" | "silent" | "rarely-answers" | "unknown";

/** Why a member was declared failed, and by whom. */
export interface FailureNote {
  readonly cause: FailureCause;
  /** The address of the member that declared the failure. */
  readonly by: string;
}

/** The replicated state of one member, as peers exchange it in the native (not the legacy) protocol. */
export interface MemberRecord {
  /** The member's advertised address, which is its identity. */
  readonly address: string;
  /**
   * When the member's process started, in milliseconds since 2024. A record with a later generation replaces an earlier
   * one.
   */
  readonly generation: number;
  /** A counter that only the member itself raises, to refute a claim that it has failed or left. */
  readonly incarnation: number;
  /** A counter that only the member itself raises, with each change of its name or metadata. */
  readonly version: number;
  /** Whether the member is live, or how it ended. */
  readonly status: RecordStatus;
  /** The member's name. */
  readonly name: string;
  /**
   * The member's metadata, by key. Other peers drop the metadata when the member is declared dead, so only the member
   * itself still has it then.
   */
  readonly metadata: ReadonlyMap<string, MetadataEntry>;
  /** When the tombstone of a dead member expires, in minutes since 2024; 0 while the member is live. */
  readonly expiresAt: number;
  /**
   * Explains the status `failed` to operators. It is not part of the record's
   * hash or ordering, and no protocol rule may depend on it.
   */
  readonly failureNote?: FailureNote | undefined;
}

/** The metadata of a tombstone. */
export const NO_METADATA: ReadonlyMap<string, MetadataEntry> = new Map();

/**
 * Builds a tombstone for the member. The metadata is dropped, because the protocol does not need it and a tombstone is
 * kept for a day by default.
 */
export function deadRecord(
  record: MemberRecord,
  status: Exclude<RecordStatus, "live">,
  expiresAt: number,
  failureNote?: FailureNote,
): MemberRecord {
  return { ...record, status, expiresAt, metadata: NO_METADATA, failureNote };
}

/**
 * The part of a record's metadata that peers must agree on: all of it for a live member, and none for a dead member.
 */
export function agreedMetadata(record: MemberRecord): ReadonlyMap<string, MetadataEntry> {
  return record.status === "live" ? record.metadata : NO_METADATA;
}

/** A record as it is sent: either complete, or a delta with the member's changes after some version. */
export interface SentRecord extends MemberRecord {
  /** If above 0, the metadata holds only the keys written after this version. */
  readonly sinceVersion: number;
  /** The keys deleted after `sinceVersion`. */
  readonly deletedKeys: readonly string[];
}
