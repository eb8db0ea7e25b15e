// The two registry tables behind shards and singletons, and the encoding of their entries.

import { decodeFields, encodeFields } from "../../base/core/json-fields.js";
import { keyHashOf } from "../../routing/core/owner-set.js";

/** One entry for each group that a member is a candidate for. The key is the group. */
export const CANDIDATES_TABLE = "shard-candidates";
/** One entry for each shard that a member wants or holds. The key is the shard's number, a space and the group. */
export const CLAIMS_TABLE = "shard-claims";

export const MAX_SHARD_COUNT = 65_536;
const MAX_FAULT_LENGTH = 200;

/** The kinds that applications define. A singleton is a group of one shard that stays with its holder. */
const PUBLIC_KINDS = ["shards", "singleton"] as const;
type PublicKind = (typeof PUBLIC_KINDS)[number];
/** The kind and the name of a group. A feature that builds on shards uses a kind of its own. */
export type GroupId = `${string}/${string}`;

/** What a candidate announces about itself. */
export interface Candidacy {
  readonly count: number;
  readonly id?: string | undefined;
  /** 0 while it takes no shards. */
  readonly weight: number;
  /** It has found that no candidate uses another count, and may claim. */
  readonly isAdmitted: boolean;
  /** It has woken from a stall, and has not checked its claims yet. */
  readonly isStalled: boolean;
  /** While it steps aside or still listens: the weight that counts if no other candidate has one. */
  readonly reserveWeight: number;
  /** It takes the loser's bytes after a conflict. */
  readonly isMerging: boolean;
}

const CLAIM_STATES = ["wanted", "opening", "open", "failed", "moving"] as const;

/**
 * - `wanted`: the member waits for the shard;
 * - `opening`, `open`: it holds the shard;
 * - `failed`: it holds the shard, and retries an `open` that failed;
 * - `moving`: it closes the shard, or keeps its state for the next holder.
 */
export type ClaimState = (typeof CLAIM_STATES)[number];

/** When and how a copy of a shard opened empty. */
export interface Origin {
  /** The time of day, raised above that of the copy before. */
  readonly atMs: number;
  /** Members had just failed, and more than half were left. */
  readonly isMajority: boolean;
}

/** A member's claim to one shard. */
export interface Claim {
  readonly state: ClaimState;
  /** Tells this claim from the member's earlier ones: the registry may skip the deletion between two. */
  readonly id: number;
  /** Why `open` failed, or why a singleton's function does not run. */
  readonly fault?: string | undefined;
  /** Absent while the shard is wanted, and in the claims of release 0.2.0. */
  readonly origin?: Origin | undefined;
  /** The copy has lost a conflict, and waits for the winner to take it. */
  readonly isLost?: boolean | undefined;
  /** The lost claims that this one has taken, each as its {@link refText}. */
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

/** Undefined for the group of another feature, which reports its own figures. */
export function publicKindOf(group: GroupId): PublicKind | undefined {
  return PUBLIC_KINDS.find((kind) => group.startsWith(`${kind}/`));
}

/** Decides the order of the candidates for a shard. */
export function shardHashOf(group: GroupId, shard: number): number {
  return keyHashOf(`${group}/${shard}`);
}

/** New fields are appended, and no state is added: release 0.2.0 discards a claim with an unknown state. */
export function encodeClaim({ state, id, fault, origin, isLost, merged = [] }: Claim): Uint8Array {
  const rank = origin && [
    origin.atMs,
    Number(origin.isMajority),
    Number(isLost === true),
    ...merged,
  ];
  return encodeFields([state, id, fault?.slice(0, MAX_FAULT_LENGTH) ?? 0, ...(rank ?? [])]);
}

/** Undefined for a malformed entry. */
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

/** Undefined for a malformed entry. */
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
