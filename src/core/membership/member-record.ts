// What is known of one peer, in the form that the native protocol sends and compares. Immutable: a
// change is a new record.

import type { MetadataValue } from "../base/record.js";

/** What became of a member. */
export type RecordStatus = "live" | "failed" | "left" | "forgotten";

/** From so many keys on, metadata is held as bytes, and read each time that somebody asks. */
export const MANY_KEYS = 8;

/** One key of a peer's metadata. */
export interface MetadataEntry {
  /** What the owner wrote. */
  readonly value: MetadataValue;
  /** The version of the record in which the key was last written. */
  readonly version: number;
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
  /** What became of it. */
  readonly status: RecordStatus;
  /** The name of its info. */
  readonly name: string;
  /** The metadata of its info, by key; of a member that is dead its owner alone keeps it. */
  readonly metadata: ReadonlyMap<string, MetadataEntry>;
  /** When a member that is dead is forgotten, in minutes since 2024; 0 while it is live. */
  readonly expiresAt: number;
}

/** That of a tombstone. */
export const NO_METADATA: ReadonlyMap<string, MetadataEntry> = new Map();

/** A tombstone of that member: nobody reads its metadata any more, and it is kept for a day. */
export function deadRecord(
  record: MemberRecord,
  status: Exclude<RecordStatus, "live">,
  expiresAt: number,
): MemberRecord {
  return { ...record, status, expiresAt, metadata: NO_METADATA };
}

/** The metadata that peers have to agree on: none of a member that is dead. */
export function agreedMetadata(record: MemberRecord): ReadonlyMap<string, MetadataEntry> {
  return record.status === "live" ? record.metadata : NO_METADATA;
}

/** A record as it travels: whole, or only with what its owner changed after some version. */
export interface SentRecord extends MemberRecord {
  /** Above 0: the metadata holds only what was written after that version. */
  readonly sinceVersion: number;
  /** Keys that were deleted after it. */
  readonly deletedKeys: readonly string[];
}
