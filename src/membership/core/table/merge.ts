// Decides which of two records of the same member wins a merge. A higher generation or incarnation replaces the whole
// record, because the member wrote that record later and in full. Within one incarnation, status and info merge
// separately, each by a total order. Merging is therefore commutative, associative and idempotent (see the property
// tests).

import { compareContent } from "./info-order.js";
import { deadRecord, type MemberRecord, type RecordStatus } from "./member-record.js";

/** Between two statuses at the same incarnation, the more final status wins. */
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
  const life = compareLiveness(a, b);
  const info = compareInfo(a, b);
  if (life >= 0 && info >= 0) return a;
  if (life <= 0 && info <= 0) return b;
  const [newerLife, newerInfo] = life > 0 ? [a, b] : [b, a];
  const { status, expiresAt } = newerLife;
  if (status === "live") return { ...newerInfo, status, expiresAt };
  return deadRecord(newerInfo, status, expiresAt, newerLife.failureNote);
}

/**
 * The generation and incarnation of a member record. Together they order the records that a member has published about
 * itself.
 */
export type InstanceCounters = Pick<MemberRecord, "generation" | "incarnation">;

/** True if `a` has a later generation than `b`, or the same generation and a later incarnation. */
export function isLaterIncarnation(a: InstanceCounters, b: InstanceCounters): boolean {
  if (a.generation !== b.generation) return a.generation > b.generation;
  return a.incarnation > b.incarnation;
}

/** Orders two records of the same generation by liveness: by incarnation, then status, then expiry. */
export function compareLiveness(a: MemberRecord, b: MemberRecord): number {
  if (a.incarnation !== b.incarnation) return a.incarnation - b.incarnation;
  if (a.status !== b.status) return FINALITY[a.status] - FINALITY[b.status];
  return a.expiresAt - b.expiresAt;
}

/**
 * Orders two records of the same generation by the version of their info. Equal versions can differ if two processes
 * share an address, and then the content breaks the tie.
 */
export function compareInfo(a: MemberRecord, b: MemberRecord): number {
  if (a.version !== b.version) return a.version - b.version;
  // A tombstone has no metadata to compare.
  const isOfBothLive = a.status === "live" && b.status === "live";
  return isOfBothLive || a.name !== b.name ? compareContent(a, b) : 0;
}

/** True if the records are equal, ignoring `failureNote`, and so have the same hash. */
export function sameMemberRecord(a: MemberRecord, b: MemberRecord): boolean {
  if (a === b) return true;
  return (
    a.address === b.address &&
    a.generation === b.generation &&
    compareLiveness(a, b) === 0 &&
    compareInfo(a, b) === 0
  );
}
