// The frames of an exchange: one round of anti-entropy, in which two peers compare and reconcile their member lists.

import type { Fingerprint } from "../../../base/core/members/fingerprint.js";
import type { MemberRecord } from "../table/member-record.js";
import type { CodedSymbol } from "../table/sketch.js";

/** Identifies a record in an exchange: 64 bits of its hash. */
export interface RecordHash {
  readonly high: number;
  readonly low: number;
}

/**
 * A frame that checks whether the other peer is alive. If it has a `fingerprint`, it also starts an anti-entropy
 * exchange of member lists.
 */
export interface Probe {
  readonly type: "probe";
  readonly seq: number;
  /**
   * A digest of the sender's member list, for the receiver to compare with its own. Undefined in a probe that only
   * checks liveness.
   */
  readonly fingerprint: Fingerprint | undefined;
}

/** The result of comparing the responder's member list with the prober's member list. */
export type Comparison =
  | { readonly type: "same" }
  | { readonly type: "different"; readonly symbols: readonly CodedSymbol[] }
  /** The responder sends its whole member list in the following frames. */
  | { readonly type: "whole-list" }
  /** The responder is too busy to send its list, and suggests other members. */
  | { readonly type: "busy"; readonly addresses: readonly string[] };

/** The answer to a probe. */
export interface ProbeAnswer {
  readonly type: "probe-answer";
  readonly seq: number;
  readonly comparison: Comparison;
  /**
   * How long the prober should wait before it probes the answering peer again. Set only if the prober is one of the
   * answering peer's watchers.
   */
  readonly turnInMs?: number | undefined;
}

/**
 * Asks for more coded symbols of the other side's sketch, the invertible Bloom lookup table from which the difference
 * between two member lists is decoded.
 */
export interface SymbolsRequest {
  readonly type: "symbols-request";
  readonly seq: number;
  readonly from: number;
  readonly count: number;
}

/** The answer to a `SymbolsRequest`. */
export interface Symbols {
  readonly type: "symbols";
  readonly seq: number;
  readonly from: number;
  readonly symbols: readonly CodedSymbol[];
}

/** Asks for the records with these hashes, or for all. */
export interface RecordsRequest {
  readonly type: "records-request";
  readonly seq: number;
  readonly hashes: readonly RecordHash[];
  readonly all: boolean;
}

/** A frame with member records. It either answers a `RecordsRequest`, or supplies records that the other peer lacks. */
export interface Records {
  readonly type: "records";
  readonly seq: number;
  readonly records: readonly MemberRecord[];
  /** True in the last of the frames that answer the request with this `seq`. */
  readonly last: boolean;
}

/** Any frame of an exchange. */
export type ExchangeFrame =
  Probe | ProbeAnswer | SymbolsRequest | Symbols | RecordsRequest | Records;
