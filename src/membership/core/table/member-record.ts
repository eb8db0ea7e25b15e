// One peer's record, in the form that the native protocol sends and compares. Immutable: a change is a new record.

import type { MetadataValue } from "../../../base/core/record.js";

/** The status of a member in its record. */
export type RecordStatus = "live" | "failed" | "left" | "forgotten";

/** Metadata with at least this many keys is stored as bytes, and decoded on each access. */
export const MANY_KEYS = 8;

/** One key of a peer's metadata. */
export interface MetadataEntry {
  readonly value: MetadataValue;
  /** The version of the record in which the key was last written. */
  readonly version: number;
}

/** What the watchers of a failed member found. `unknown` stands for a code of a later release. */
export type FailureCause = "port-closed" | "silent" | "rarely-answers" | "unknown";

/** Why a member was declared failed, and by whom. */
export interface FailureNote {
  readonly cause: FailureCause;
  /** The address of the member that declared the failure. */
  readonly by: string;
}

/** A record of the native protocol. */
export interface MemberRecord {
  /** The advertised address: the identity. */
  readonly address: string;
  /** When this boot of the peer began, in milliseconds since 2024; a later boot replaces. */
  readonly generation: number;
  /** Raised by its owner alone, against a declaration. */
  readonly incarnation: number;
  /** Raised by its owner alone, with each write to its info. */
  readonly version: number;
  /** Whether the member is live, or how it ended. */
  readonly status: RecordStatus;
  /** The name of its info. */
  readonly name: string;
  /** The metadata of its info, by key. Once a member is dead, only the member itself keeps it. */
  readonly metadata: ReadonlyMap<string, MetadataEntry>;
  /** When a dead member is forgotten, in minutes since 2024; 0 while it is live. */
  readonly expiresAt: number;
  /**
   * Explains the status `failed` to operators. Releases up to 0.6.0 drop it, so it is no part of the record's hash or
   * order, and no rule of the protocol may depend on it.
   */
  readonly failureNote?: FailureNote | undefined;
}

/** The metadata of a tombstone. */
export const NO_METADATA: ReadonlyMap<string, MetadataEntry> = new Map();

/** A tombstone for the member. It drops the metadata, which nobody reads, because a tombstone is kept for a day. */
export function deadRecord(
  record: MemberRecord,
  status: Exclude<RecordStatus, "live">,
  expiresAt: number,
  failureNote?: FailureNote,
): MemberRecord {
  return { ...record, status, expiresAt, metadata: NO_METADATA, failureNote };
}

/** The metadata that peers must agree on, which is none for a dead member. */
export function agreedMetadata(record: MemberRecord): ReadonlyMap<string, MetadataEntry> {
  return record.status === "live" ? record.metadata : NO_METADATA;
}

/** A record on the wire: either whole, or a delta with the owner's changes after some version. */
export interface SentRecord extends MemberRecord {
  /** If above 0, the metadata holds only the keys written after this version. */
  readonly sinceVersion: number;
  /** The keys deleted after `sinceVersion`. */
  readonly deletedKeys: readonly string[];
}
