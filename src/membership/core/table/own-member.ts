// Functions that build and update this peer's own member record. Only this peer raises the record's counters, which
// lets the record override whatever other peers claim about this peer.

import type { MetadataValue, PeerInfo } from "../../../base/core/members/record.js";
import type { MemberRecord, MetadataEntry, SentRecord } from "./member-record.js";
import { compareInfo, compareLiveness } from "./merge.js";

/** The maximum version and incarnation. A new generation starts when either counter would exceed it. */
export const MAX_COUNTER = 2 ** 30;

/**
 * When legacy peers delete a dead peer, each that detects the death adds one to the version of its record. This is the
 * most by which that version may exceed the last version that the dead peer published.
 */
const DELETED_ABOVE = 2;
/**
 * After a restart we raise our record's version above the previous process's version, unless the previous version
 * exceeds this limit. The limit keeps at least half of the version range free for our own writes.
 */
const MAX_FORMER_VERSION = MAX_COUNTER / 2;

/**
 * The result of changing this peer's name or metadata: its new record, and the delta or complete record to send to
 * other peers.
 */
export interface OwnWrite {
  readonly record: MemberRecord;
  readonly sent: SentRecord;
}

/**
 * Caches the sendable form of each record, so that a record is encoded and hashed only once, however often it is sent.
 */
const WHOLE = new WeakMap<MemberRecord, SentRecord>();
const NO_KEYS: readonly string[] = [];

/** Returns a record in the form for sending it in full, rather than as a delta. */
export function wholeRecord(record: MemberRecord): SentRecord {
  if ("sinceVersion" in record) return record as SentRecord;
  let whole = WHOLE.get(record);
  if (whole === undefined) {
    whole = { ...record, sinceVersion: 0, deletedKeys: NO_KEYS };
    WHOLE.set(record, whole);
  }
  return whole;
}

/** Builds the first record of a process instance. */
export function firstRecord(
  address: string,
  info: PeerInfo,
  generation: number,
  version: number,
): MemberRecord {
  return {
    address,
    generation,
    incarnation: 0,
    version,
    status: "live",
    name: info.name,
    metadata: new Map(
      Object.entries(info.metadata ?? {}).map(([key, value]) => [key, { value, version }]),
    ),
    expiresAt: 0,
  };
}

/**
 * Applies a new name and metadata to our own record. Returns the new record, and the delta or complete record to send
 * to other peers.
 */
export function writeInfo(own: MemberRecord, info: PeerInfo): OwnWrite {
  const version = own.version + 1;
  if (version > MAX_COUNTER) {
    const record = firstRecord(own.address, info, own.generation + 1, 0);
    return { record, sent: wholeRecord(record) };
  }
  const metadata = new Map<string, MetadataEntry>();
  const changed = new Map<string, MetadataEntry>();
  for (const [key, value] of Object.entries(info.metadata ?? {})) {
    const held = own.metadata.get(key);
    const isSame = held !== undefined && sameValue(held.value, value);
    const entry = isSame ? held : { value, version };
    metadata.set(key, entry);
    if (!isSame) changed.set(key, entry);
  }
  const deletedKeys = Array.from(own.metadata.keys()).filter((key) => !metadata.has(key));
  const record = { ...own, name: info.name, version, metadata };
  // Send the complete record if our previous version is 0, because a `sinceVersion` of 0 already means "complete". Also
  // send it if we are declared dead, because other peers cannot apply a delta to a tombstone.
  if (own.version === 0 || own.status !== "live") return { record, sent: wholeRecord(record) };
  const sent = { ...record, metadata: changed, sinceVersion: own.version, deletedKeys };
  return { record, sent };
}

/**
 * Returns our record with its counters raised so that it supersedes another peer's `claim` about us in every respect.
 * Returns undefined if the claim has nothing newer than our record.
 */
export function superseding(own: MemberRecord, claim: MemberRecord): MemberRecord | undefined {
  if (claim.generation < own.generation) return undefined;
  if (claim.generation > own.generation) {
    // Another peer's record of us has a later generation than ours, so move past that generation. The record comes from
    // an earlier process whose clock was ahead, or from another peer at our address.
    return { ...own, generation: claim.generation + 1, incarnation: 0 };
  }
  // Another peer's record of us (`claim`) also counts as newer if it has our version but different content, and wins
  // the tie-break. Every other peer would keep that record instead of ours.
  const isNewerInfo = compareInfo(claim, own) > 0;
  const isNewerLife = compareLiveness(claim, own) > 0;
  if (!isNewerInfo && !isNewerLife) return undefined;
  const version = isNewerInfo ? claim.version + 1 : own.version;
  const incarnation = isNewerLife ? claim.incarnation + 1 : own.incarnation;
  if (version > MAX_COUNTER || incarnation > MAX_COUNTER) {
    return { ...own, generation: own.generation + 1, incarnation: 0 };
  }
  return { ...own, version, incarnation };
}

/**
 * Returns the record version that this peer needs for legacy peers to list it again, after they deleted an earlier
 * process at our address. `former` is that process's last record. Returns undefined if our version is already high
 * enough, if `former` is of our own generation, or if its version exceeds `MAX_FORMER_VERSION`.
 */
export function versionAboveFormer(own: MemberRecord, former: MemberRecord): number | undefined {
  if (former.generation === own.generation || former.version > MAX_FORMER_VERSION) return undefined;
  const version = former.version + DELETED_ABOVE + 1;
  return version > own.version ? version : undefined;
}

/**
 * Applies a received metadata delta to `held`, our stored record of the member, and returns the complete record.
 * Returns undefined if the delta builds on a version that we do not have.
 */
export function completedRecord(
  sent: SentRecord,
  held: MemberRecord | undefined,
): MemberRecord | undefined {
  if (sent.sinceVersion === 0) return sent;
  const { sinceVersion, deletedKeys, ...record } = sent;
  if (held === undefined || held.generation !== sent.generation) return undefined;
  // We hold only a tombstone for the member, so there is no metadata to apply the delta to. A delta with a higher
  // incarnation therefore cannot be completed. Any other delta loses to the tombstone in the merge, so it does not
  // matter that its metadata is incomplete.
  if (held.status !== "live") return sent.incarnation > held.incarnation ? undefined : record;
  if (held.version < sinceVersion) return undefined;
  if (held.version >= sent.version) return { ...held, incarnation: sent.incarnation };
  const metadata = new Map(held.metadata);
  for (const key of deletedKeys) metadata.delete(key);
  for (const [key, entry] of sent.metadata) metadata.set(key, entry);
  return { ...record, metadata };
}

function sameValue(a: MetadataValue, b: MetadataValue): boolean {
  if (typeof a === "string" || typeof b === "string") return a === b;
  return a.length === b.length && a.every((byte, index) => byte === b[index]);
}
