// The two registry tables behind shards and singletons, and the encoding of their entries.

import { decodeFields, encodeFields } from "../../base/core/json-fields.js";
import { keyHashOf } from "../../routing/core/owner-set.js";

/**
 * The registry table in which a member announces that it can hold the shards of a group (a set of shards or a
 * singleton), which makes it a candidate. The key is the group's id.
 */
export const CANDIDATES_TABLE = "shard-candidates";
/**
 * The name of the registry table with one entry for each shard that a member wants or holds. The key is the shard's
 * number, a space and the id of the shard's group.
 */
export const CLAIMS_TABLE = "shard-claims";

export const MAX_SHARD_COUNT = 65_536;
const MAX_FAULT_LENGTH = 200;

/**
 * The kinds of group that applications create. A singleton is a group with one shard, which is not moved for
 * rebalancing.
 */
const PUBLIC_KINDS = ["shards", "singleton"] as const;
type PublicKind = (typeof PUBLIC_KINDS)[number];
/**
 * Identifies a group of shards, such as a shard set or a singleton, as "kind/name". A feature that is built on shards,
 * such as stores, uses its own kind.
 */
export type GroupId = `${string}/${string}`;

/** What a member announces in the registry to become a candidate, that is, a possible holder of a group's shards. */
export interface Candidacy {
  readonly count: number;
  readonly id?: string | undefined;
  /** The member's relative weight in the distribution of shards; 0 while it takes no shards. */
  readonly weight: number;
  /**
   * Whether the member may claim shards. A member is admitted after it has confirmed that all other possible holders
   * use the same shard count.
   */
  readonly isAdmitted: boolean;
  /** Whether the member has resumed after a stall and has not yet revalidated its claims. */
  readonly isStalled: boolean;
  /**
   * A fallback weight, which is used only if no member has a `weight` above 0. A member announces it instead of
   * `weight` in two cases: its application keeps failing, or it has just started and is waiting for older members to
   * find it.
   */
  readonly reserveWeight: number;
  /**
   * Whether the member merges the other copy's state into its own when two members have held the same shard and its own
   * copy is kept.
   */
  readonly isMerging: boolean;
}

const CLAIM_STATES = ["wanted", "opening", "open", "failed", "moving"] as const;

/**
 * The state of a claim:
 * - `wanted`: the member is waiting for the shard;
 * - `opening`, `open`: it holds the shard;
 * - `failed`: it holds the shard, and is retrying an `open` that failed;
 * - `moving`: it is closing the shard, or is keeping its state for the next holder.
 */
export type ClaimState = (typeof CLAIM_STATES)[number];

/** When and under which conditions a copy of a shard was first opened, with empty state. */
export interface Origin {
  /**
   * The wall-clock time at which the shard was opened with empty state. If the clock shows an earlier time than the
   * origin of the shard's previous copy, a time just after that origin is used instead.
   */
  readonly atMs: number;
  /**
   * Whether the copy was created on the larger side of a possible split: members had just failed, and more than half of
   * the members remained. Also true if the copy replaced that of a holder that was excluded as unresponsive.
   */
  readonly isMajority: boolean;
}

/** A member's claim to one shard. */
export interface Claim {
  readonly state: ClaimState;
  /**
   * Distinguishes this claim from the member's earlier claims to the same shard. Without it, other members could
   * mistake a new claim for the old one, because replication may skip the deletion in between.
   */
  readonly id: number;
  /** Why `open` failed, or why a singleton's function is not running. */
  readonly fault?: string | undefined;
  /**
   * When and how this shard copy was first created. If two members hold the same shard, their origins decide which copy
   * is kept. Absent while the claim's state is `wanted`.
   */
  readonly origin?: Origin | undefined;
  /**
   * Whether this copy of the shard lost a conflict with another member's copy, and is waiting for that member to fetch
   * its state.
   */
  readonly isLost?: boolean | undefined;
  /**
   * The claims of the other members whose copies lost a conflict to this holder's copy, and were merged into it. Each
   * claim is identified by its {@link refText}.
   */
  readonly merged?: readonly string[] | undefined;
}

export function refText(address: string, id: number): string {
  return `${id} ${address}`;
}

export function isHeld({ state }: Claim): boolean {
  return state !== "wanted" && state !== "moving";
}

export function claimKey(group: GroupId, shard: number): string {
  return `${shard} ${group}`;
}

export function readClaimKey(key: string): { group: GroupId; shard: number } | undefined {
  const space = key.indexOf(" ");
  const [shard, group] = [Number(key.slice(0, space)), key.slice(space + 1)];
  const isShard = Number.isInteger(shard) && shard >= 0 && shard < MAX_SHARD_COUNT;
  return isShard && isGroupId(group) && key === claimKey(group, shard)
    ? { group, shard }
    : undefined;
}

export function isGroupId(text: string): text is GroupId {
  return text.includes("/");
}

/**
 * Returns the kind of a shard group that an application created: `shards` or `singleton`. Returns undefined for a group
 * that another feature, such as a store, uses internally. Such a feature reports its own statistics.
 */
export function publicKindOf(group: GroupId): PublicKind | undefined {
  return PUBLIC_KINDS.find((kind) => group.startsWith(`${kind}/`));
}

/** Returns the hash of a shard, from which rendezvous hashing computes the member that should hold it. */
export function shardHashOf(group: GroupId, shard: number): number {
  return keyHashOf(`${group}/${shard}`);
}

/**
 * Encodes a claim for the registry. For compatibility, append new fields at the end, and never add a claim state:
 * the previous release discards a claim with an unknown state.
 */
export function encodeClaim({ state, id, fault, origin, isLost, merged = [] }: Claim): Uint8Array {
  const rank = origin && [
    origin.atMs,
    Number(origin.isMajority),
    Number(isLost === true),
    ...merged,
  ];
  return encodeFields([state, id, fault?.slice(0, MAX_FAULT_LENGTH) ?? 0, ...(rank ?? [])]);
}

/** Decodes a shard claim from the registry. Returns undefined if the entry is malformed. */
export function decodeClaim(bytes: Uint8Array): Claim | undefined {
  const [word, id, fault, atMs, isMajority, isLost, ...merged] = decodeFields(bytes);
  const state = CLAIM_STATES.find((each) => each === word);
  if (state === undefined || typeof id !== "number") return undefined;
  return {
    state,
    id,
    fault: typeof fault === "string" ? fault.slice(0, MAX_FAULT_LENGTH) : undefined,
    origin: typeof atMs === "number" ? { atMs, isMajority: isMajority === 1 } : undefined,
    isLost: isLost === 1 || undefined,
    merged: merged.length === 0 ? undefined : merged.map(String),
  };
}

export function encodeCandidacy(candidacy: Candidacy): Uint8Array {
  const { count, weight, isAdmitted, isStalled, id, reserveWeight, isMerging } = candidacy;
  return encodeFields([count, weight, isAdmitted, isStalled, id, reserveWeight, isMerging]);
}

/** Decodes a member's announcement that it can hold a group's shards. Returns undefined if the entry is malformed. */
export function decodeCandidacy(bytes: Uint8Array): Candidacy | undefined {
  const [count, weight, isAdmitted, isStalled, id, reserveWeight = 0, isMerging] =
    decodeFields(bytes);
  if (typeof count !== "number" || !isShardCount(count)) return undefined;
  if (!isWeight(weight) || !isWeight(reserveWeight)) return undefined;
  return {
    count,
    weight,
    reserveWeight,
    id: typeof id === "string" ? id : undefined,
    isAdmitted: isAdmitted === true,
    isStalled: isStalled === true,
    isMerging: isMerging === true,
  };
}

function isWeight(value: unknown): value is number {
  return Number.isFinite(value);
}

export function isShardCount(count: number): boolean {
  return Number.isInteger(count) && count >= 1 && count <= MAX_SHARD_COUNT;
}
