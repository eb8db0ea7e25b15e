// What the members of a store send to each other. Times are on the sender's clock, which each frame carries, so the
// receiver gets remaining lifetimes.

import { keyHashOf } from "../../../routing/core/owner-set.js";
import type { Operation } from "./operation.js";
import type { StoreRecord } from "./store-record.js";

export const MAX_VALUE_BYTES = 1_048_576;
/** A hundred years. */
export const MAX_TTL_MS = 100 * 365 * 86_400_000;
/** A frame takes no more items once it has this size. */
export const FRAME_BYTES = 60_000;
/** A call with a shorter timeout could fail while it waits for a lease to end. */
export const SHORT_TIMEOUT_MS = 1_000;
/** The keys of one `uses`. */
export const MAX_USES = 512;
/** The names of one page. */
export const MAX_NAMES = 4_000;

/** An operation on its way to a holder. */
export interface Call {
  readonly operation: Operation;
  /** Rises with each call of one caller. */
  readonly id: number;
  /** The holder's claim. A call that outlives it is dropped, because its caller has turned to the next holder. */
  readonly claimId: number;
  /** The time that is left, and the time since it was made. */
  readonly timeoutMs: number;
  readonly ageMs: number;
  /** The lowest id for which the caller still waits at this shard. */
  readonly oldestId: number;
  /**
   * Set if a write follows unanswered reads of its key: the id of the last of them. The write leaves the old value as
   * a receipt under that id, and the reads look there when they are repeated. Otherwise 0.
   */
  readonly readId: number;
  /** The caller would cache the answer. */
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
  /** For `keys`, a page as JSON. */
  readonly value: string | undefined;
  readonly version: number;
  readonly expiresAtMs: number;
  /** The caller may cache it until it is revoked. */
  readonly isGranted: boolean;
}

/** A process that calls, and the lowest id for which it still waits. */
export interface Caller {
  readonly caller: number;
  readonly oldestId: number;
}

/** An answer that each copy keeps for a while, so that a repeated call takes no effect. */
export interface Receipt extends Caller {
  readonly shard: number;
  readonly answer: Answer;
  /** At its holder, until the write is committed. Such a receipt goes only to the backup. */
  isPending?: boolean;
  /** While it travels with its copy: the time since its caller's latest write to the shard. */
  readonly ageMs?: number | undefined;
}

/** What a copy knows of one term. */
export interface TermMark {
  readonly term: number;
  /** The copy has had every change of the term up to this stamp. */
  readonly seen: number;
  /** The stamp of the term's latest delete whose tombstone is forgotten, or 0. */
  readonly forgotten: number;
}

/** What a copy has seen. `VersionVector` explains the fields. */
export interface VectorSummary {
  readonly isComplete: boolean;
  readonly since: number;
  readonly floor: number;
  readonly wasLost: boolean;
  readonly isOld: boolean;
  readonly foldedUntil: number;
  /** Undefined from a release without terms, and between the first and the last page. */
  readonly marks: readonly TermMark[] | undefined;
}

/** What a copy says about itself. */
export interface Summary extends VectorSummary {
  /** Equal for copies with the same records. Undefined if the copy's expiries are doubtful. */
  readonly digest: number | undefined;
  readonly highestStamp: number;
  /** In a resync: the holder's present term, and the stamp of its latest change, acknowledged or not. */
  readonly openTerm: number;
  readonly openStamp: number;
  /** As in `Copy`. */
  readonly isRecovered: boolean;
  /** Only in the answer to an adoption: a holder with later marks need not pull the copy. */
  readonly isAllSeen: boolean;
}

/** A holder that has failed, and may return with its copies. */
export interface MissingHolder {
  /** Undefined for a member of which only its journal is known. */
  readonly address: string | undefined;
  readonly missingForMs: number;
}

/** Names one adoption of one copy. */
export interface Adoption {
  readonly shard: number;
  /** Rises within an epoch. */
  readonly round: number;
}

export interface CallsFrame {
  readonly kind: "calls";
  readonly from: Caller;
  readonly calls: Call[];
  /** Receipts without an answer, which release the earlier ones of their shards. */
  readonly releases: readonly Receipt[];
}

export interface AnswersFrame {
  readonly kind: "answers";
  readonly answers: Answer[];
}

/** A holder takes a member's copy, which from then on refuses all other holders. */
export interface AdoptFrame extends Adoption {
  readonly kind: "adopt";
  readonly holderEpoch: number;
  readonly missing: readonly MissingHolder[];
}

/** Accepts an adoption. */
export interface SummaryFrame extends Adoption {
  readonly kind: "summary";
  /** Undefined if the copy was its member's own. */
  readonly previousRound: number | undefined;
  readonly summary: Summary;
  /** Undefined if they do not fit, so that the holder must pull the copy. */
  readonly receipts: readonly Receipt[] | undefined;
  readonly missing: readonly MissingHolder[];
}

/** The copy belongs to another holder. `write-refused` answers the frames that name no adoption: `writes` and `keep`. */
export type RefusalFrame =
  | (Adoption & { readonly kind: "refusal" })
  | { readonly kind: "write-refused"; readonly shard: number };

/** The holder asks for an adopted copy, or lets the member drop it. */
interface OrderFrame extends Adoption {
  readonly kind: "pull" | "release";
}

/** Stands for a record that the receiver should have already. */
export interface RecordName {
  readonly keyHash: number;
  /** Its part of the copy's digest, which depends on its key and version. */
  readonly digest: number;
  readonly expiresAtMs: number;
}

/** Values with their keys and versions, as bytes. Those of a received frame are valid while it is handled. */
export interface PackedValues {
  readonly bytes: Uint8Array;
  readonly count: number;
  /** Moves their expiries onto this member's clock. */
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
 * `page` answers a pull, and `resync` goes to the backup. `same` is a resync without records, for an equal copy. `keep` goes
 * to an heir.
 */
export interface PageFrame extends Page {
  readonly kind: "page" | "resync" | "same" | "keep";
  /** That of its adoption. A page for an heir or a file has none. */
  readonly round?: number | undefined;
}

/** Changes, for the backup. */
export interface WritesFrame {
  readonly kind: "writes";
  readonly records: StoreRecord[];
  readonly receipts: Receipt[];
}

/** Answers each page and each `writes`, in their order. */
export interface AckFrame {
  readonly kind: "ack";
  /** The copy lacks a record that its resync has only named. */
  readonly needsAll?: boolean | undefined;
}

/** `renew` asks for a lease, with the time as its id. `revoked` answers a `revoke` whose id is not 0. */
interface ReaderFrame {
  readonly kind: "renew" | "revoked";
  readonly id: number;
}

/** Answers a `renew`. */
export interface LeaseFrame {
  readonly kind: "lease";
  readonly id: number;
  readonly allowsCache: boolean;
  /** The giver knows of no successor to any shard that the asker holds. */
  readonly allowsOwn: boolean;
}

/** The reader must drop the entries whose keys have these hashes. */
interface RevokeFrame {
  readonly kind: "revoke";
  readonly id: number;
  readonly hashes: readonly number[];
}

/** These keys have been read. It goes from a reader to their holder, and from there to the backup. */
interface UsesFrame {
  readonly kind: "uses";
  readonly keys: readonly string[];
}

/** Shows that a member's application runs. It belongs to no store. */
interface PingFrame {
  readonly kind: "ping" | "pong";
}

/** The frames that carry no calls and no copies. */
export type Notice = ReaderFrame | LeaseFrame | RevokeFrame | UsesFrame | PingFrame;

/** The frames about one copy. */
export type CopyFrame = AdoptFrame | SummaryFrame | RefusalFrame | OrderFrame | PageFrame;

export type FrameBody = Notice | CopyFrame | CallsFrame | AnswersFrame | WritesFrame | AckFrame;

/** A frame of one store. */
export type StoreFrame = FrameBody & {
  readonly type: "store";
  readonly name: string;
  readonly clockMs: number;
};

/** Signed, so that a Map keeps it without an allocation. */
export function hashOf(key: string): number {
  return keyHashOf(key) | 0;
}

export function shardOf(hash: number, shardCount: number): number {
  return (hash >>> 0) % shardCount;
}

/** The clock of expiries. It is whole, and stays positive when a time of another member is moved onto it. */
export function clockAt(now: number): number {
  return 2 ** 42 + Math.floor(now);
}

/** Moves an expiry from one clock onto another. */
export function shift(item: { expiresAtMs: number }, byMs: number): void {
  item.expiresAtMs = shifted(item.expiresAtMs, byMs);
}

export function shifted(expiresAtMs: number, byMs: number): number {
  return expiresAtMs === 0 ? 0 : Math.min(2 ** 46, Math.max(1, expiresAtMs + byMs));
}

/** The same for all expiries of a frame, whose items must not be shared. */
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
