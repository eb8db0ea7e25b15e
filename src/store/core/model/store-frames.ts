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
  /** The time left until the call's deadline. `ageMs` is the time since the call was made. */
  readonly timeoutMs: number;
  readonly ageMs: number;
  /** The lowest id of the caller's pending calls to this shard. */
  readonly oldestId: number;
  /**
   * Keeps a retried read from seeing the same caller's later write. It is set when the caller writes a key while its
   * earlier reads of that key are unanswered, and is then the id of the last of those reads. Otherwise it is 0. The
   * holder stores the key's old value under this id, and answers retries of those reads with that value.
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
    | "no-number";
  /** The value that was read. For `keys`, it is a batch of keys as JSON. */
  readonly value: string | undefined;
  readonly version: number;
  readonly expiresAtMs: number;
  /** Whether the caller may keep the answer in its near cache until the holder invalidates it. */
  readonly isGranted: boolean;
}

/** The id of a calling process, and the lowest id of its pending calls. */
export interface Caller {
  readonly caller: number;
  readonly oldestId: number;
}

/** An answer that each copy keeps for a while, so that a retried call is not executed twice. */
export interface Receipt extends Caller {
  readonly shard: number;
  readonly answer: Answer;
  /** True at the holder until the write is committed. While it is true, this stored result is sent only to backups. */
  isPending?: boolean;
  /**
   * The time since the caller's latest write to the shard. Set only while this stored result is transferred with its
   * copy to another member.
   */
  readonly ageMs?: number | undefined;
}

/**
 * One entry of a version vector: how much a copy has seen of one term, which is one holder's uninterrupted run of
 * writes.
 */
export interface TermMark {
  readonly term: number;
  /** The copy has received every change of this entry's run of writes up to this timestamp. */
  readonly seen: number;
  /** The timestamp of the latest delete in this entry's run of writes whose tombstone has been purged, or 0. */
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
   * The entries of the version vector. Undefined if the sender runs library version 0.3.0, which has none, and in all
   * frames of a transfer except the first and the last.
   */
  readonly marks: readonly TermMark[] | undefined;
}

/** The description of a copy that members exchange: its version vector, digest and flags. */
export interface Summary extends VectorSummary {
  /** A checksum that is equal for copies with the same records. Undefined if the copy's expiry times are unreliable. */
  readonly digest: number | undefined;
  readonly highestStamp: number;
  /**
   * The ID of the holder's current term (its uninterrupted run of writes). Set only in a resync. `openStamp` is the
   * timestamp of the term's latest change, whether acknowledged or not.
   */
  readonly openTerm: number;
  readonly openStamp: number;
  /** Whether the copy was loaded from disk and has not served since. */
  readonly isRecovered: boolean;
  /**
   * Whether the version vector covers all of the copy's records, so that a holder with a later vector need not fetch
   * the copy. Set only in the answer to an `adopt` frame.
   */
  readonly isAllSeen: boolean;
}

/** A holder that has failed, and may return with its copies. */
export interface MissingHolder {
  /** Undefined if the member is known only by its journal. */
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
   * The sequence number of the holder's `adopt` frame. It increases with each such frame while the shard stays open at
   * that holder.
   */
  readonly round: number;
}

export interface CallsFrame {
  readonly kind: "calls";
  readonly from: Caller;
  readonly calls: Call[];
  /**
   * Requests to drop stored write results, one for each shard. Each is encoded as a `Receipt` with a dummy answer, and
   * its `oldestId` tells the holder which results the caller no longer waits for.
   */
  readonly releases: readonly Receipt[];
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

/** A member's reply to an `adopt` frame: it accepts the sender as the holder of its copy, and describes that copy. */
export interface SummaryFrame extends Adoption {
  readonly kind: "summary";
  /**
   * The sequence number (`round`) of the previous `adopt` frame that the copy accepted. Undefined if no other member
   * controlled the copy.
   */
  readonly previousRound: number | undefined;
  readonly summary: Summary;
  /**
   * The copy's stored write results. Undefined if they do not fit in the frame, in which case the holder must fetch the
   * whole copy.
   */
  readonly receipts: readonly Receipt[] | undefined;
  readonly missing: readonly MissingHolder[];
}

/**
 * Rejects a frame, for example because another holder has taken control of the copy. `write-refused` is the reply to
 * the frames that have no `round` field: `writes` and `keep`.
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

/** A short reference to a record that the receiver should already have. */
export interface RecordName {
  readonly keyHash: number;
  /** The record's contribution to the copy's digest, which depends on its key and version. */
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
 * One batch of a copy that is being transferred. Record hashes (`names`) are sent in the first batches, and stored
 * write results (`receipts`) in the last. Only a resync uses `names` and `packed`.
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
   * The sequence number of the `adopt` frame with which the holder took control of the copy. Undefined in a `keep`
   * frame and in a file.
   */
  readonly round?: number | undefined;
}

/** Replicates changes from a holder to a backup. */
export interface WritesFrame {
  readonly kind: "writes";
  readonly records: StoreRecord[];
  readonly receipts: Receipt[];
}

/**
 * Acknowledges one batch of a copy transfer, or a `writes` frame. Acknowledgements are sent in the order of the frames.
 */
export interface AckFrame {
  readonly kind: "ack";
  /**
   * True if the copy lacks a record for which the resync sent only a hash, so the holder must send all records in full.
   */
  readonly needsAll?: boolean | undefined;
}

/**
 * A frame from a near cache to a holder. `renew` requests a lease, and uses the request time as its id. `revoked`
 * acknowledges a cache invalidation (`revoke`) whose id is not 0.
 */
interface ReaderFrame {
  readonly kind: "renew" | "revoked";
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

/** Checks that a member's application is responsive. It is not tied to any one store. */
interface PingFrame {
  readonly kind: "ping" | "pong";
}

/** The frames that carry no calls and no copies. */
export type Notice = ReaderFrame | LeaseFrame | RevokeFrame | UsesFrame | PingFrame;

/** The frames that concern a single copy. */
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
