// The inputs and effects of the legacy core. The core does no I/O: its driver makes the calls, runs the timers and
// notifies the application.

import type { PeerRecord } from "../../base/core/members/record.js";
import type { Rejection } from "../../base/core/rejection.js";
import type { SeedEffect, SeedResolved } from "../../membership/core/discovery/seed-dials.js";
import type { MemberEvent } from "../../membership/core/table/member.js";

export type CallPurpose =
  /** A periodic or urgent exchange with a live member, or a ping that checks a live member. */
  | { readonly type: "rotation" }
  /** A call to an address that was queued for dialling, for example because another peer reported it. */
  | { readonly type: "dial" }
  /** A call to one of a seed's addresses. */
  | { readonly type: "seed"; readonly seed: string }
  /** A call that sends a legacy peer tombstones for the dead peers that it still lists as live. */
  | { readonly type: "correction"; readonly records: readonly PeerRecord[] }
  /** A call that announces that this peer is leaving. */
  | { readonly type: "leave" };

export interface ExchangeAnswer {
  readonly type: "exchange-answer";
  readonly callId: number;
  readonly records: readonly PeerRecord[];
  /** False if some of the answer's records were dropped because they were invalid or exceeded a limit. */
  readonly complete: boolean;
}

export type Input =
  /** Another peer began an exchange with us; the core answers with an `answer` effect. */
  | {
      readonly type: "exchange-request";
      readonly requestId: number;
      readonly records: readonly PeerRecord[];
    }
  | ExchangeAnswer
  | { readonly type: "pong"; readonly callId: number }
  | {
      readonly type: "call-failed";
      readonly callId: number;
      /** True for a timeout; false for any other failure. */
      readonly timedOut: boolean;
      readonly reason: string;
      /** The underlying error. The core only passes it on. */
      readonly cause?: unknown;
    }
  | SeedResolved;

export type Effect =
  /**
   * Instructs the driver to send `records` to `address` in an exchange, and to report the answer or failure to the
   * core.
   */
  | {
      readonly type: "call-exchange";
      readonly callId: number;
      readonly address: string;
      readonly purpose: CallPurpose;
      readonly records: readonly PeerRecord[];
      readonly timeoutMs: number;
    }
  | {
      readonly type: "call-ping";
      readonly callId: number;
      readonly address: string;
      readonly timeoutMs: number;
    }
  /** Answer another peer's exchange with these records. */
  | {
      readonly type: "answer";
      readonly requestId: number;
      readonly records: readonly PeerRecord[];
    }
  | { readonly type: "event"; readonly event: MemberEvent }
  | { readonly type: "rejected"; readonly rejection: Rejection }
  /**
   * All calls that announce this peer's leave have completed, or the leave has timed out. `told` members acknowledged
   * it, and `untold` did not.
   */
  | { readonly type: "leave-ended"; readonly told: number; readonly untold: number }
  /** The result of `tryDial`; `failure` is undefined if a peer answered. */
  | { readonly type: "tried"; readonly address: string; readonly failure: string | undefined }
  | SeedEffect;
