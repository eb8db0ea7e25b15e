// Decides which of two records of one member wins; no other code does. A higher generation or incarnation
// replaces the whole record, since its owner wrote it later and wrote it whole. Within one incarnation, status
// and info merge separately, each in a total order. So merging is commutative, associative and idempotent (see
// the property tests).

import { compareContent } from "./info-order.js";
import { deadRecord, type MemberRecord, type RecordStatus } from "./member-record.js";

/** Of two declarations on the same incarnation the more final one wins. */
const FINALITY: Readonly<Record<RecordStatus, number>> = {
  live: 0,
  failed: 1,
  left: 2,
  forgotten: 3,
};

/** Merges two records. Returns `a` itself if `b` has nothing newer. */
export function mergeRecords(a: MemberRecord, b: MemberRecord): MemberRecord {
  if (a === b) return a;
  if (a.generation !== b.generation) return a.generation > b.generation ? a : b;
  if (a.incarnation !== b.incarnation) return a.incarnation > b.incarnation ? a : b;
  const life = compareLife(a, b);
  const info = compareInfo(a, b);
  if (life >= 0 && info >= 0) return a;
  if (life <= 0 && info <= 0) return b;
  const [newerLife, newerInfo] = life > 0 ? [a, b] : [b, a];
  const { status, expiresAt } = newerLife;
  if (status === "live") return { ...newerInfo, status, expiresAt };
  return deadRecord(newerInfo, status, expiresAt, newerLife.failureNote);
}

/** The counters that order all of a member's statements about itself. */
export type Boot = Pick<MemberRecord, "generation" | "incarnation">;

/** True if `a` comes from a later boot than `b`, or refutes it. */
export function isSaidAfter(a: Boot, b: Boot): boolean {
  if (a.generation !== b.generation) return a.generation > b.generation;
  return a.incarnation > b.incarnation;
}

/** Orders the statuses within one boot of a member. */
export function compareLife(a: MemberRecord, b: MemberRecord): number {
  if (a.incarnation !== b.incarnation) return a.incarnation - b.incarnation;
  if (a.status !== b.status) return FINALITY[a.status] - FINALITY[b.status];
  return a.expiresAt - b.expiresAt;
}

/** Orders the infos within one boot. If two owners share an address, the content breaks the tie. */
export function compareInfo(a: MemberRecord, b: MemberRecord): number {
  if (a.version !== b.version) return a.version - b.version;
  // A tombstone has no metadata to compare.
  const isOfBothLive = a.status === "live" && b.status === "live";
  return isOfBothLive || a.name !== b.name ? compareContent(a, b) : 0;
}

/** True if the records are equal, and so have the same hash. */
export function sameMemberRecord(a: MemberRecord, b: MemberRecord): boolean {
  if (a === b) return true;
  return (
    a.address === b.address &&
    a.generation === b.generation &&
    compareLife(a, b) === 0 &&
    compareInfo(a, b) === 0
  );
}
