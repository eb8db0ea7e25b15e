// The frames that the members of a store exchange. Times are on the sender's clock. Each frame carries that clock's
// reading, so the receiver can compute the remaining lifetimes.

import { keyHashOf } from "../../../routing/core/owner-set.js";
import type { Operation } from "./operation.js";
import type { StoreRecord } from "./store-record.js";

export const MAX_VALUE_BYTES = 1_048_576;
/** The maximum lifetime of a value: a hundred years. */
export const MAX_TTL_MS = 100 * 365 * 86_400_000;
/** No more calls, answers or records are added to a frame after it has reached this size. */
export const FRAME_BYTES = 60_000;
/**
 * If any member's call timeout is below this, the store allows no near caching, because a call could time out while it
 * waits for a cache lease to expire.
 */
export const SHORT_TIMEOUT_MS = 1_000;
/** The maximum number of keys in one `uses` frame, which reports reads for the eviction order. */
export const MAX_USES = 512;
/** The maximum number of record hashes (`RecordName`) in one frame of a resync. */
export const MAX_NAMES = 4_000;

/** An operation as it is sent to a holder. */
export interface Call {
  readonly operation: Operation;
  /** Increases with each call of one caller. */
  readonly id: number;
  /**
   * The id of the shard claim under which the caller believes the holder to serve. If that claim has ended, the
   * receiver drops the call, and the caller resends it to the next holder.
   */
  readonly claimId: number;
  /** The time left until the call's deadline. `ageMs` is the time from its making to its arrival. */
  readonly timeoutMs: number;
  ageMs: number;
  /** The lowest id of the caller's pending calls to this shard. */
  readonly oldestId: number;
  /**
   * Keeps a retried read from seeing a later write by the same caller. In a write, this is the id of the caller's last
   * unanswered read of the same key, or 0 if there is none. The holder saves the key's old value under this id, and
   * uses that value to answer retries of the earlier reads.
   */
  readonly readId: number;
  /** Whether the caller requests permission to cache the answer. */
  readonly wantsGrant: boolean;
}

/** The result of a call. */
export interface Answer {
  readonly id: number;
  readonly outcome:
    | "done"
    | "absent"
    | "other-version"
    | "loading-elsewhere"
    | "more-keys"
    | "full"
    | "no-number"
    /** A part of the next answer's value. */
    | "part";
  /** The value that was read. For the `keys` operation, it is a batch of keys as JSON. */
  readonly value: string | undefined;
  readonly version: number;
  readonly expiresAtMs: number;
  /** Whether the caller may keep the answer in its near cache until the holder invalidates it. */
  readonly isGranted: boolean;
}

/**
 * Identifies a process that calls the store (`caller`), and gives the lowest id among that process's pending calls
 * (`oldestId`).
 */
export interface Caller {
  readonly caller: number;
  readonly oldestId: number;
}

/** An answer that each copy keeps for a while, so that a retried call is not executed twice. */
export interface Receipt extends Caller {
  readonly shard: number;
  readonly answer: Answer;
  /**
   * Whether the write that produced this result is still uncommitted. Set only at the holder, which sends a pending
   * result to backups only.
   */
  isPending?: boolean;
  /**
   * The time since the caller's latest write to the shard. It is set only while this result is being transferred to
   * another member, as part of the shard's copy.
   */
  readonly ageMs?: number | undefined;
}

/**
 * One entry of a version vector: how much a copy has seen of one term, which is one holder's uninterrupted run of
 * writes.
 */
export interface TermMark {
  readonly term: number;
  /**
   * The copy has received every change up to this timestamp, within the holder's run of writes that this version vector
   * entry describes.
   */
  readonly seen: number;
  /**
   * The timestamp of the latest delete whose tombstone has been purged, or 0 if there is none. It covers only the
   * holder's run of writes that this version vector entry describes.
   */
  readonly forgotten: number;
}

/** A serialised version vector. See `VersionVector` for the meaning of the fields. */
export interface VectorSummary {
  readonly isComplete: boolean;
  readonly since: number;
  readonly floor: number;
  readonly wasLost: boolean;
  readonly isOld: boolean;
  readonly foldedUntil: number;
  /**
   * The entries of the version vector. When a copy is transferred in several frames, only the first and the last frame
   * carry the entries. Undefined in the other frames, and in files of release 0.3.0.
   */
  readonly marks: readonly TermMark[] | undefined;
}

/** The description of a copy that members exchange: its version vector, digest and flags. */
export interface Summary extends VectorSummary {
  /** A checksum that is equal for copies with the same records. Undefined if the copy's expiry times are unreliable. */
  readonly digest: number | undefined;
  readonly highestStamp: number;
  /**
   * Identifies the holder's current uninterrupted run of writes (its term). `openStamp` is the timestamp of the latest
   * write in that run, acknowledged or not. Both are set only when the holder resynchronises a backup.
   */
  readonly openTerm: number;
  readonly openStamp: number;
  /** Whether the copy was loaded from disk and has not been used to serve calls since. */
  readonly isRecovered: boolean;
  /**
   * Whether the copy's version vector accounts for every record in the copy. If so, a holder with a later vector need
   * not fetch the copy. Set only in the reply to a holder's request to take control of the copy (an `adopt` frame).
   */
  readonly isAllSeen: boolean;
}

/** A holder that has failed, and may return with its copies. */
export interface MissingHolder {
  /** The missing holder's address. Undefined if only the id of that member's journal is known. */
  readonly address: string | undefined;
  readonly missingForMs: number;
}

/**
 * Identifies one request of a holder to take control of another member's copy (an `adopt` frame). Later frames about
 * that copy repeat these fields.
 */
export interface Adoption {
  readonly shard: number;
  /**
   * Identifies the holder's request to take control of this copy (an `adopt` frame). The number increases with each
   * such request while the shard stays open at that holder.
   */
  readonly round: number;
}

export interface CallsFrame {
  readonly kind: "calls";
  readonly from: Caller;
  readonly calls: Call[];
  /** The receipts that the caller no longer needs, in at most one release for each shard. */
  readonly releases: readonly Release[];
}

/**
 * Tells the holder that it may drop the receipts of the caller's calls before `oldestId`. A release travels as a
 * `Receipt` with a dummy answer, whose outcome is one of {@link RELEASE_OUTCOMES}.
 */
export type Release = Receipt;

/** A `withdrawal` is a release that also cancels all earlier calls to the shard on the same link. */
export const RELEASE_OUTCOMES = { plain: "done", withdrawal: "absent" } as const;

export function isWithdrawal({ answer }: Release): boolean {
  return answer.outcome === RELEASE_OUTCOMES.withdrawal;
}

export interface AnswersFrame {
  readonly kind: "answers";
  readonly answers: Answer[];
}

/** Sent by a holder to take control of a member's copy. From then on the copy refuses all other holders (fencing). */
export interface AdoptFrame extends Adoption {
  readonly kind: "adopt";
  readonly holderEpoch: number;
  readonly missing: readonly MissingHolder[];
}

/**
 * A member's reply to a holder's request to take control of the member's copy of a shard (an `adopt` frame). The member
 * accepts the holder, and describes the copy.
 */
export interface SummaryFrame extends Adoption {
  readonly kind: "summary";
  /**
   * Identifies the previous request to take control of this copy: the sequence number of the last `adopt` frame that
   * this member accepted before the present request. Undefined if no other member controlled the copy.
   */
  readonly previousRound: number | undefined;
  readonly summary: Summary;
  /**
   * The results of recent writes, which the copy stores to deduplicate retries. Undefined if they do not fit in the
   * frame, in which case the holder must fetch the whole copy.
   */
  readonly receipts: readonly Receipt[] | undefined;
  readonly missing: readonly MissingHolder[];
}

/**
 * The reply that rejects a frame about a shard's copy, for example because another holder has taken control of that
 * copy. `write-refused` rejects `writes` and `keep` frames, which have no `round` field to echo. `refusal` rejects the
 * other frames.
 */
export type RefusalFrame =
  | (Adoption & { readonly kind: "refusal" })
  | { readonly kind: "write-refused"; readonly shard: number };

/**
 * Sent by the holder to a member whose copy it controls: `pull` requests the copy's contents, and `release` lets the
 * member drop the copy.
 */
interface OrderFrame extends Adoption {
  readonly kind: "pull" | "release";
}

/** A hash that is sent in place of a full record, when the receiver should already have that record. */
export interface RecordName {
  readonly keyHash: number;
  /** A hash of the record's key and version. It is also this record's share of the checksum of the whole copy. */
  readonly digest: number;
  readonly expiresAtMs: number;
}

/**
 * Values with their keys and versions, packed as bytes. The bytes of a received frame are valid only while that frame
 * is being handled.
 */
export interface PackedValues {
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The offset that converts the values' expiry times to this member's clock. */
  shiftMs: number;
}

/**
 * One batch in the transfer of a shard's copy to another member. Hashes that stand in for records (`names`) come in the
 * first batches, and stored write results (`receipts`) in the last. `names` and `packed` are used only when a holder
 * resynchronises its backup.
 */
export interface Page {
  readonly shard: number;
  readonly summary: Summary;
  readonly names?: readonly RecordName[] | undefined;
  readonly packed?: PackedValues | undefined;
  readonly records: readonly StoreRecord[];
  readonly receipts: readonly Receipt[];
  readonly isFirst: boolean;
  readonly isLast: boolean;
}

/**
 * A frame with one batch of a copy. Its kind is one of these:
 * - `page`: answers a holder's request for the copy;
 * - `resync`: sends the holder's copy to a backup;
 * - `same`: a resync without records, for a backup whose copy is already equal;
 * - `keep`: hands a leaving member's last copy to a member that has not opened the store.
 */
export interface PageFrame extends Page {
  readonly kind: "page" | "resync" | "same" | "keep";
  /**
   * The sequence number of the holder's request to take control of the copy (its `adopt` frame). Undefined if the batch
   * is saved in a file, or is handed over by a leaving member in a `keep` frame.
   */
  readonly round?: number | undefined;
}

/** Replicates changes from a holder to a backup. */
export interface WritesFrame {
  readonly kind: "writes";
  readonly records: StoreRecord[];
  readonly receipts: Receipt[];
  /** Whether the next `writes` frame belongs to the same batch. The backup then stores nothing until the last one. */
  continues?: boolean;
}

/**
 * Acknowledges one batch of a copy transfer, or a `writes` frame. Acknowledgements are sent in the order of the frames.
 */
export interface AckFrame {
  readonly kind: "ack";
  /**
   * True if the holder must resend the shard with every record in full. The holder sent only hashes for records that it
   * expected the backup to have, and the backup lacks one of those records.
   */
  readonly needsAll?: boolean | undefined;
}

/** Requests a lease from a holder. The id is the time of the request. */
export interface RenewFrame {
  readonly kind: "renew";
  readonly id: number;
  /** Whether the sender needs the lease only to serve its own shards, and not for its near cache. */
  readonly isForOwn: boolean;
}

/** Acknowledges a cache invalidation. Invalidations with the id 0 are not acknowledged. */
interface RevokedFrame {
  readonly kind: "revoked";
  readonly id: number;
}

/** A holder's answer to a lease request (`renew`). */
export interface LeaseFrame {
  readonly kind: "lease";
  readonly id: number;
  readonly allowsCache: boolean;
  /**
   * True if the requester may serve reads of its own shards, because the granting holder knows of no member that has
   * taken over any of them.
   */
  readonly allowsOwn: boolean;
}

/** Invalidates near-cache entries: the receiver must drop the entries whose keys have these hashes. */
interface RevokeFrame {
  readonly kind: "revoke";
  readonly id: number;
  readonly hashes: readonly number[];
}

/**
 * Reports that keys have been read. It is sent from a reader to the keys' holder, and from the holder to the backup.
 */
interface UsesFrame {
  readonly kind: "uses";
  readonly keys: readonly string[];
}

/**
 * Checks that a member's application is responsive. Unlike other store frames, it does not belong to a particular
 * store.
 */
interface PingFrame {
  readonly kind: "ping" | "pong";
}

/** A message from the program of an atomic store to one of its callers. */
interface SignalFrame {
  readonly kind: "signal";
  readonly text: string;
}

/**
 * The store's control frames, which carry neither calls nor shard data: leases, cache invalidations, reports of reads,
 * and pings.
 */
export type Notice =
  RenewFrame | RevokedFrame | LeaseFrame | RevokeFrame | UsesFrame | PingFrame | SignalFrame;

/** The frames that concern one member's copy of a single shard. */
export type CopyFrame = AdoptFrame | SummaryFrame | RefusalFrame | OrderFrame | PageFrame;

export type FrameBody = Notice | CopyFrame | CallsFrame | AnswersFrame | WritesFrame | AckFrame;

/** A frame of one store. */
export type StoreFrame = FrameBody & {
  readonly type: "store";
  readonly name: string;
  readonly clockMs: number;
};

/** Hashes a key to a signed 32-bit integer, which a `Map` can store without an allocation. */
export function hashOf(key: string): number {
  return keyHashOf(key) | 0;
}

export function shardOf(hash: number, shardCount: number): number {
  return (hash >>> 0) % shardCount;
}

/**
 * Converts `now` to the clock used for expiry times. The result is an integer with a large offset, so that times
 * converted from another member's clock stay positive.
 */
export function clockAt(now: number): number {
  return 2 ** 42 + Math.floor(now);
}

/** Converts the expiry time of a record or answer from one member's clock to another's, in place. */
export function shift(item: { expiresAtMs: number }, byMs: number): void {
  item.expiresAtMs = shifted(item.expiresAtMs, byMs);
}

export function shifted(expiresAtMs: number, byMs: number): number {
  return expiresAtMs === 0 ? 0 : Math.min(2 ** 46, Math.max(1, expiresAtMs + byMs));
}

/**
 * Converts all expiry times in a frame to another clock, in place. The frame's records and answers must not be shared
 * with other frames.
 */
export function shiftFrame(body: FrameBody, byMs: number): void {
  switch (body.kind) {
    case "answers":
      for (const answer of body.answers) shift(answer, byMs);
      return;
    case "summary":
      return shiftChanges([], body.receipts ?? [], byMs);
    case "writes":
      return shiftChanges(body.records, body.receipts, byMs);
    case "page":
    case "resync":
    case "same":
    case "keep":
      return shiftPage(body, byMs);
    default:
  }
}

function shiftChanges(
  records: readonly StoreRecord[],
  receipts: readonly Receipt[],
  byMs: number,
): void {
  for (const record of records) shift(record, byMs);
  for (const { answer } of receipts) shift(answer, byMs);
}

export function shiftPage(body: Page, byMs: number): void {
  shiftChanges(body.records, body.receipts, byMs);
  for (const name of body.names ?? []) shift(name, byMs);
  if (body.packed !== undefined) body.packed.shiftMs += byMs;
}
