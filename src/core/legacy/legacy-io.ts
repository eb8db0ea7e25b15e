// The inputs and effects of the legacy core. The core does no I/O: its driver makes the calls, keeps the time
// and tells the application.

import type { PeerRecord } from "../base/record.js";
import type { Rejection } from "../base/rejection.js";
import type { SeedEffect, SeedResolved } from "../discovery/seed-dials.js";
import type { MemberEvent } from "../membership/member.js";

/** Why a call is made. */
export type CallPurpose =
  /** The member's turn in the rotation. */
  | { readonly type: "rotation" }
  /** A reason to dial, from the dial queue. */
  | { readonly type: "dial" }
  /** One of a seed's addresses. */
  | { readonly type: "seed"; readonly seed: string }
  /** Telling a legacy peer that it lists dead peers of our kind. */
  | { readonly type: "correction"; readonly records: readonly PeerRecord[] }
  /** Telling a member that we leave. */
  | { readonly type: "leave" };

/** An exchange of ours was answered. */
export interface ExchangeAnswer {
  readonly type: "exchange-answer";
  readonly callId: number;
  readonly records: readonly PeerRecord[];
  /** False when part of it was dropped. */
  readonly complete: boolean;
}

/** What the core is told. */
export type Input =
  /** Another peer began an exchange with us; the core answers with an `answer` effect. */
  | {
      readonly type: "exchange-request";
      readonly requestId: number;
      readonly records: readonly PeerRecord[];
    }
  | ExchangeAnswer
  /** A ping of ours was answered. */
  | { readonly type: "pong"; readonly callId: number }
  /** A call of ours was not answered. */
  | {
      readonly type: "call-failed";
      readonly callId: number;
      /** True when its time ran out, false when the other side or the network refused it. */
      readonly timedOut: boolean;
      readonly reason: string;
      /** The error underneath; passed on, never looked into. */
      readonly cause?: unknown;
    }
  | SeedResolved;

/** What the core asks for, and what it tells. */
export type Effect =
  /** Send these records to that address, and give back what it sends. */
  | {
      readonly type: "call-exchange";
      readonly callId: number;
      readonly address: string;
      readonly purpose: CallPurpose;
      readonly records: readonly PeerRecord[];
      readonly timeoutMs: number;
    }
  /** Ask that address whether it is there. */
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
  /** Tell the application what happened to a member. */
  | { readonly type: "event"; readonly event: MemberEvent }
  /** Something that others sent was not taken in. */
  | { readonly type: "rejected"; readonly rejection: Rejection }
  /** All were told that we leave, or the time for it ran out. */
  | { readonly type: "leave-ended"; readonly told: number; readonly untold: number }
  /** What came of {@link Core.tryDial}: why nobody was reached, if so. */
  | { readonly type: "tried"; readonly address: string; readonly failure: string | undefined }
  | SeedEffect;
