// Encodes, decodes and validates member records of the native protocol, so that the rest of the code can rely on
// records being well-formed.

import { addressRejection } from "../../base/core/members/address-limits.js";
import type { RejectionCounter, RejectionReason } from "../../base/core/rejection.js";
import type { ByteReader } from "../../base/protobuf/byte-reader.js";
import type { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { isTooLong } from "../../base/protobuf/utf8.js";
import {
  agreedMetadata,
  type FailureCause,
  type FailureNote,
  type MemberRecord,
  NO_METADATA,
  type RecordStatus,
  type SentRecord,
} from "../core/table/member-record.js";
import { sharedExpiry } from "../core/table/wall-clock.js";
import { writeDeleted, writeEntry } from "./metadata-entry.js";
import type { NativeLimits } from "./native-limits.js";
import { MetadataReader } from "./native-metadata.js";

// The tags of MemberRecord. A tag is the field number times 8, plus the wire type.
const ADDRESS = 0x0a;
const GENERATION = 0x10;
const INCARNATION = 0x18;
const VERSION = 0x20;
const STATUS = 0x28;
const NAME = 0x32;
const METADATA = 0x3a;
const EXPIRES_AT = 0x40;
const SINCE_VERSION = 0x48;
const FAILURE_CAUSE = 0x50;
const DECLARED_BY = 0x5a;

/** The failure causes, indexed by their number on the wire. */
const CAUSES: readonly FailureCause[] = ["unknown", "port-closed", "silent", "rarely-answers"];

const STATUS_NUMBERS: Readonly<Record<RecordStatus, number>> = {
  live: 1,
  left: 2,
  failed: 3,
  forgotten: 4,
};
const STATUSES: readonly (RecordStatus | undefined)[] = [
  undefined,
  "live",
  "left",
  "failed",
  "forgotten",
];

/** Writes the fields of a complete record, without an enclosing tag. */
export function writeWhole(writer: ByteWriter, record: MemberRecord): void {
  writeFields(writer, record, 0, []);
}

/** Writes the fields of a complete record or a delta, without an enclosing tag. */
export function writeSent(writer: ByteWriter, record: SentRecord): void {
  writeFields(writer, record, record.sinceVersion, record.deletedKeys);
}

function writeFields(
  writer: ByteWriter,
  record: MemberRecord,
  sinceVersion: number,
  deletedKeys: readonly string[],
): void {
  writer.text(ADDRESS, record.address);
  writer.number(GENERATION, record.generation);
  writer.number(INCARNATION, record.incarnation);
  writer.number(VERSION, record.version);
  writer.number(STATUS, STATUS_NUMBERS[record.status]);
  writer.text(NAME, record.name);
  for (const [key, entry] of agreedMetadata(record)) writeEntry(writer, METADATA, key, entry);
  for (const key of deletedKeys) writeDeleted(writer, METADATA, key);
  writer.number(EXPIRES_AT, record.expiresAt);
  writer.number(SINCE_VERSION, sinceVersion);
  if (record.status !== "failed" || record.failureNote === undefined) return;
  writer.number(FAILURE_CAUSE, CAUSES.indexOf(record.failureNote.cause));
  writer.text(DECLARED_BY, record.failureNote.by);
}

/** A decoded MemberRecord, before validation. */
interface ReadRecord {
  address: string;
  generation: number;
  incarnation: number;
  version: number;
  status: number;
  name: string;
  expiresAt: number;
  sinceVersion: number;
  failureCause: number;
  declaredBy: string;
  readonly metadata: MetadataReader;
}

/**
 * Reads the record that ends at `end`. Returns undefined, and adds a rejection, if it is malformed. Throws if it is not
 * protobuf.
 */
export function readRecord(
  reader: ByteReader,
  end: number,
  limits: NativeLimits,
  rejections: RejectionCounter,
): SentRecord | undefined {
  const read: ReadRecord = {
    address: "",
    generation: 0,
    incarnation: 0,
    version: 0,
    status: 0,
    name: "",
    expiresAt: 0,
    sinceVersion: 0,
    failureCause: 0,
    declaredBy: "",
    metadata: new MetadataReader(limits),
  };
  while (reader.position < end) readField(reader, read);
  reader.expectEnd(end);
  const status = STATUSES[read.status];
  const reason = rejectionOf(read, limits);
  if (reason !== undefined || status === undefined) {
    rejections.add(reason ?? "status-unknown", read.address);
    return undefined;
  }
  const record = recordOf(read, status);
  const failureNote = status === "failed" ? failureNoteOf(read, limits) : undefined;
  return failureNote === undefined ? record : { ...record, failureNote };
}

/**
 * Returns the cause of a member's failure and the address of the member that declared the failure. Returns undefined if
 * that address is missing or malformed. A bad address does not invalidate the record, because the note only
 * informs operators.
 */
function failureNoteOf(
  { failureCause, declaredBy }: ReadRecord,
  limits: NativeLimits,
): FailureNote | undefined {
  if (addressRejection(declaredBy, limits) !== undefined) return undefined;
  return { cause: CAUSES[failureCause] ?? "unknown", by: declaredBy };
}

/**
 * Builds a member record from its decoded fields. It copies them one by one, because an object spread takes several
 * times as long, and a joining peer reads many records.
 */
function recordOf(read: ReadRecord, status: RecordStatus): SentRecord {
  const { address, generation, incarnation, version, name, expiresAt, sinceVersion } = read;
  // Ignore the metadata and metadata changes of a dead member.
  const isLive = status === "live";
  return {
    address,
    generation,
    incarnation,
    version,
    status,
    name,
    metadata: isLive ? read.metadata.entries : NO_METADATA,
    // Round the tombstone's expiry time as every other peer does. Otherwise some peers would drop the tombstone earlier
    // than others, and then receive it again.
    expiresAt: isLive ? 0 : sharedExpiry(expiresAt),
    sinceVersion: isLive ? sinceVersion : 0,
    deletedKeys: isLive ? read.metadata.deletedKeys : [],
  };
}

function readField(reader: ByteReader, read: ReadRecord): void {
  const tag = reader.number();
  switch (tag) {
    case ADDRESS:
      read.address = reader.text(reader.size());
      break;
    case GENERATION:
      read.generation = reader.number();
      break;
    case INCARNATION:
      read.incarnation = reader.number();
      break;
    case VERSION:
      read.version = reader.number();
      break;
    case STATUS:
      read.status = reader.number();
      break;
    case NAME:
      read.name = reader.text(reader.size());
      break;
    case METADATA:
      read.metadata.read(reader, reader.size());
      break;
    case EXPIRES_AT:
      read.expiresAt = reader.uint32();
      break;
    case SINCE_VERSION:
      read.sinceVersion = reader.number();
      break;
    case FAILURE_CAUSE:
      read.failureCause = reader.number();
      break;
    case DECLARED_BY:
      read.declaredBy = reader.text(reader.size());
      break;
    default:
      reader.skip(tag);
  }
}

function rejectionOf(read: ReadRecord, limits: NativeLimits): RejectionReason | undefined {
  const reason = addressRejection(read.address, limits);
  if (reason !== undefined) return reason;
  if (!Number.isSafeInteger(read.generation)) return "generation-out-of-range";
  if (!areVersionsInRange(read, limits)) return "version-out-of-range";
  if (isTooLong(read.name, limits.maxNameBytes)) return "name-too-long";
  if (read.metadata.rejection !== undefined) return read.metadata.rejection;
  // Only a delta may list deleted keys. A complete record just omits them.
  const isWhole = read.sinceVersion === 0;
  return isWhole && read.metadata.deletedKeys.length > 0 ? "key-malformed" : undefined;
}

/**
 * Whether a record's version and incarnation are within `maxVersion`, and neither its `sinceVersion` nor any metadata
 * entry's version exceeds the record's version.
 */
function areVersionsInRange(read: ReadRecord, { maxVersion }: NativeLimits): boolean {
  const { version, incarnation, sinceVersion, metadata } = read;
  if (version > maxVersion || incarnation > maxVersion) return false;
  return sinceVersion <= version && metadata.highestVersion <= version;
}
