// The frames that the members of a store exchange. Times are on the sender's clock. Each frame carries that clock's
// reading, so the receiver can compute the remaining lifetimes.

import { keyHashOf } from "../../../routing/core/owner-set.js";
import type { Operation } from "./operation.js";
import type { StoreRecord } from "./store-record.js";

export const MAX_VALUE_BYTES = 1_048_576;
/** A hundred years. */
export const MAX_TTL_MS = 100 * 365 * 86_400_000;
/** No more items are added to a frame after it has reached this size. */
export const FRAME_BYTES = 60_000;
/** A call with a shorter timeout could fail while it waits for a lease to expire. */
export const SHORT_TIMEOUT_MS = 1_000;
/** The maximum number of keys in one `uses` frame. */
export const MAX_USES = 512;
/** The maximum number of record names in one page. */
export const MAX_NAMES = 4_000;

/** An operation as it is sent to a holder. */
export interface Call {
  readonly operation: Operation;
  /** Increases with each call of one caller. */
  readonly id: number;
  /**
   * The id of the holder's claim. If that claim has ended, the call is dropped, because the caller resends it to the
   * next holder.
   */
  readonly claimId: number;
  /** The time left until the call's deadline. `ageMs` is the time since the call was made. */
  readonly timeoutMs: number;
  readonly ageMs: number;
  /** The lowest id of the caller's pending calls to this shard. */
  readonly oldestId: number;
  /**
   * If a write follows unanswered reads of its key, the id of the last such read, and otherwise 0. The write stores the
   * old value as a receipt under that id, and retried reads are answered from that receipt.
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
  /** The value. For `keys`, it is a page of keys as JSON. */
  readonly value: string | undefined;
  readonly version: number;
  readonly expiresAtMs: number;
  /** Whether the caller may cache the answer until it is revoked. */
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
  /** True at the holder until the write is committed. A pending receipt is sent only to backups. */
  isPending?: boolean;
  /** The time since the caller's latest write to the shard. Set only while the receipt is transferred with its copy. */
  readonly ageMs?: number | undefined;
}

/** One entry of a version vector: what a copy has seen of one term. */
export interface TermMark {
  readonly term: number;
  /** The copy has received every change of the term up to this stamp. */
  readonly seen: number;
  /** The stamp of the term's latest delete whose tombstone is forgotten, or 0. */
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
  /** Undefined if the sender's release has no terms, and in the pages between the first and the last page. */
  readonly marks: readonly TermMark[] | undefined;
}

/** A copy's description of its own state. */
export interface Summary extends VectorSummary {
  /** A checksum that is equal for copies with the same records. Undefined if the copy's expiry times are unreliable. */
  readonly digest: number | undefined;
  readonly highestStamp: number;
  /**
   * Set in a resync: the holder's current term. `openStamp` is the stamp of that term's latest change, whether
   * acknowledged or not.
   */
  readonly openTerm: number;
  readonly openStamp: number;
  /** Whether the copy was loaded from disk and has not served since. */
  readonly isRecovered: boolean;
  /**
   * Whether the marks cover all of the copy's records, so that a holder with later marks need not pull it. Set only in
   * the answer to an adoption.
   */
  readonly isAllSeen: boolean;
}

/** A holder that has failed, and may return with its copies. */
export interface MissingHolder {
  /** Undefined if the member is known only by its journal. */
  readonly address: string | undefined;
  readonly missingForMs: number;
}

/** Identifies one adoption of one copy. */
export interface Adoption {
  readonly shard: number;
  /** Increases with each adoption within an epoch. */
  readonly round: number;
}

export interface CallsFrame {
  readonly kind: "calls";
  readonly from: Caller;
  readonly calls: Call[];
  /** Receipts without a real answer. Each only releases the caller's earlier receipts at its shard. */
  readonly releases: readonly Receipt[];
}

export interface AnswersFrame {
  readonly kind: "answers";
  readonly answers: Answer[];
}

/** Sent by a holder to adopt a member's copy. From then on the copy refuses all other holders. */
export interface AdoptFrame extends Adoption {
  readonly kind: "adopt";
  readonly holderEpoch: number;
  readonly missing: readonly MissingHolder[];
}

/** Accepts an adoption. */
export interface SummaryFrame extends Adoption {
  readonly kind: "summary";
  /** The round of the copy's previous adoption. Undefined if no other member had adopted it. */
  readonly previousRound: number | undefined;
  readonly summary: Summary;
  /** The copy's receipts. Undefined if they do not fit in the frame, in which case the holder must pull the copy. */
  readonly receipts: readonly Receipt[] | undefined;
  readonly missing: readonly MissingHolder[];
}

/**
 * Rejects a frame, for example because another holder has adopted the copy. `write-refused` is used for the frames that
 * carry no adoption round: `writes` and `keep`.
 */
export type RefusalFrame =
  | (Adoption & { readonly kind: "refusal" })
  | { readonly kind: "write-refused"; readonly shard: number };

/** Sent by the holder: `pull` requests the contents of an adopted copy, and `release` lets the member drop the copy. */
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

/** A part of a copy. Names come first and receipts last. Only a resync has names and packed values. */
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
 * A page in transit. `page` answers a pull, `resync` goes to a backup, `same` is a resync without records for a copy
 * that is already equal, and `keep` goes to an heir.
 */
export interface PageFrame extends Page {
  readonly kind: "page" | "resync" | "same" | "keep";
  /** The round of the adoption. Undefined in a page for an heir or a file. */
  readonly round?: number | undefined;
}

/** Replicates changes from a holder to a backup. */
export interface WritesFrame {
  readonly kind: "writes";
  readonly records: StoreRecord[];
  readonly receipts: Receipt[];
}

/** Acknowledges a page or a `writes` frame. Acknowledgements are sent in the order of the frames. */
export interface AckFrame {
  readonly kind: "ack";
  /** True if the copy lacks a record that the resync only named, so the holder must send all records. */
  readonly needsAll?: boolean | undefined;
}

/**
 * `renew` requests a lease, and uses the request time as its id. `revoked` acknowledges a `revoke` whose id is not 0.
 */
interface ReaderFrame {
  readonly kind: "renew" | "revoked";
  readonly id: number;
}

/** Answers a `renew`. */
export interface LeaseFrame {
  readonly kind: "lease";
  readonly id: number;
  readonly allowsCache: boolean;
  /** True if the granting holder knows of no successor to any shard that the requester holds. */
  readonly allowsOwn: boolean;
}

/** The reader must drop the entries whose keys have these hashes. */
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

/** Converts an item's expiry time from one clock to another, in place. */
export function shift(item: { expiresAtMs: number }, byMs: number): void {
  item.expiresAtMs = shifted(item.expiresAtMs, byMs);
}

export function shifted(expiresAtMs: number, byMs: number): number {
  return expiresAtMs === 0 ? 0 : Math.min(2 ** 46, Math.max(1, expiresAtMs + byMs));
}

/** Converts all expiry times in a frame, in place. The frame's items must not be shared with other frames. */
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
