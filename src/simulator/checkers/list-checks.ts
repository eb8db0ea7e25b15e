// Checks of a native peer's whole member list. The values derived from the list must match it, and peers whose lists
// have equal hashes (fingerprints) must have equal lists.

import { sameFingerprint } from "../../base/core/members/fingerprint.js";
import type { Node } from "../../membership/core/node.js";
import type { MemberRecord } from "../../membership/core/table/member-record.js";
import { hashOf } from "../../membership/core/table/record-hash.js";
import { KEPT_SYMBOLS, TableDigest } from "../../membership/core/table/table-digest.js";
import type { SimPeer } from "../world/sim-peer.js";
import { infoText } from "./info-text.js";

/**
 * Recomputes the values that a peer maintains incrementally from its member list, such as the list's hash and the
 * member counts. Yields the name of each value that does not match.
 */
export function* staleDerivedValues(core: Node): Generator<string> {
  const sum = new TableDigest();
  let [live, dead] = [0, 0];
  for (const { address, record, isUnreachable } of core.entries()) {
    sum.add(record);
    // A peer counts itself as live, even if its record says otherwise.
    if (address === core.address) live += 1;
    else if (record.status !== "live") dead += 1;
    else if (!isUnreachable) live += 1;
  }
  if (!sameFingerprint(sum.fingerprint, core.fingerprint)) yield "fingerprint";
  const kept = core.symbols(KEPT_SYMBOLS);
  const isSame = sum.sketch.symbols.every((symbol, index) => {
    const other = kept[index];
    return (
      other?.high === symbol.high &&
      other.low === symbol.low &&
      other.check === symbol.check &&
      other.count === symbol.count
    );
  });
  if (!isSame) yield "sketch";
  const { sizes } = core;
  if (sizes.live !== live || sizes.dead !== dead) yield "count of members";
}

/**
 * Returns the total size of the other members' metadata, counted as for `maxMetadataOfAllBytes`. A peer's own metadata
 * is excluded, because that limit never rejects it.
 */
export function othersMetadataBytes(core: Node): number {
  let bytes = 0;
  for (const { address, record } of core.entries()) {
    if (address !== core.address) bytes += hashOf(record).payloadBytes;
  }
  return bytes;
}

/** A cache of the serialised records. Records are immutable, and each is compared many times. */
const TEXTS = new WeakMap<MemberRecord, string>();

/** The fields of a member that peers must agree on, as one string. */
function recordText(record: MemberRecord): string {
  let text = TEXTS.get(record);
  if (text === undefined) {
    const { address, generation, incarnation, version, status } = record;
    text = [address, generation, incarnation, version, status, infoText(record)].join("\0");
    TEXTS.set(record, text);
  }
  return text;
}

/**
 * Returns a peer whose member list has the same hash (fingerprint) as that of `peer` but different contents, if there
 * is one.
 */
export function fingerprintCollision(
  peer: SimPeer,
  others: Iterable<SimPeer>,
): SimPeer | undefined {
  const core = peer.native;
  if (core === undefined) return undefined;
  const { fingerprint } = core;
  const ours = new Map(core.records().map((record) => [record.address, record]));
  for (const other of others) {
    const theirs = other.native;
    if (other === peer || theirs === undefined) continue;
    if (!sameFingerprint(fingerprint, theirs.fingerprint)) continue;
    if (!sameList(ours, theirs.records())) return other;
  }
  return undefined;
}

/** Compares two lists. Records decoded from the same bytes are the same object, so identity is tried first. */
function sameList(
  ours: ReadonlyMap<string, MemberRecord>,
  theirs: readonly MemberRecord[],
): boolean {
  if (ours.size !== theirs.length) return false;
  return theirs.every((record) => {
    const held = ours.get(record.address);
    return held === record || (held !== undefined && recordText(held) === recordText(record));
  });
}

/**
 * True if two member records are equal. It compares their fields directly, and does not use the protocol's record
 * ordering, which is under test.
 */
export function sameInAll(a: MemberRecord, b: MemberRecord): boolean {
  if (a === b) return true;
  const isSameLife =
    a.generation === b.generation &&
    a.incarnation === b.incarnation &&
    a.status === b.status &&
    a.expiresAt === b.expiresAt;
  return isSameLife && a.version === b.version && infoText(a) === infoText(b);
}
