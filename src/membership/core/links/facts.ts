// Defines facts: the internal events and commands of the membership core. A module reports a fact instead of calling a
// higher-level module directly, and the dispatcher delivers it.

import type { ProbeAnswer } from "../replication/exchange-frames.js";
import type { MemberRecord } from "../table/member-record.js";
import type { TableChange } from "../table/membership-table.js";
import type { Frame, Hello } from "./frames.js";
import type { LinkPurpose, LinkState } from "./link-table.js";
import type { LinkEndType } from "./node-io.js";

/** A link has closed or broken. */
export interface LinkEnded {
  readonly type: "link-ended";
  readonly link: LinkState;
  /**
   * How the link ended. `goodbye` means that one side closed it deliberately, and `rejected` that we refused an inbound
   * link.
   */
  readonly end: LinkEndType | "goodbye" | "rejected";
  readonly reason: string;
  /** True if no other link to the same peer remains. */
  readonly isLast: boolean;
}

/** Reports whether a link that this peer dialled has achieved its purpose, such as contacting a seed. */
export interface DialEnded {
  readonly type: "dial-ended";
  readonly address: string;
  readonly purpose: LinkPurpose;
  /**
   * `served`: the link achieved the purpose for which it was dialled. `failed`: it did not. `self`: we dialled our own
   * process. `legacy`: the other side does not speak the native protocol.
   */
  readonly outcome: "served" | "self" | "failed" | "legacy";
  readonly reason: string;
}

/** A probe of ours was answered. */
export interface ProbeAnswered {
  readonly type: "probe-answered";
  readonly link: LinkState;
  readonly address: string;
  readonly answer: ProbeAnswer;
  readonly sentAtMs: number;
  readonly isExchange: boolean;
  readonly isTimely: boolean;
}

/**
 * An internal message between the modules of the membership core: either an event that has happened, or a command for a
 * higher-level module.
 */
export type Fact =
  /** A ping period has passed. */
  | { readonly type: "period" }
  /**
   * The core has finished handling one input, such as a frame or a timeout, including all the facts (internal events)
   * that the input caused.
   */
  | { readonly type: "settled" }
  /** The I/O driver has read all network input that was pending when the core emitted an `await-input` effect. */
  | { readonly type: "input-read" }
  /** This process did not run for `durationMs`, for example because of a GC pause. */
  | { readonly type: "stalled"; readonly durationMs: number }
  /** The wall clock jumped relative to the monotonic clock, because it was set or the machine slept. */
  | { readonly type: "clock-stepped"; readonly byMs: number }
  /** The address conflict is over: no other process uses our address. */
  | { readonly type: "resumed" }
  /** Another member's entry in the membership table changed. */
  | { readonly type: "member-changed"; readonly change: TableChange }
  /** A frame has arrived on a link. This event is dispatched before the handlers for the frame's type run. */
  | { readonly type: "heard"; readonly link: LinkState; readonly frame: Frame }
  /**
   * We accepted the other peer's handshake frame (hello). This can happen more than once on a link, because a peer
   * resends its hello when the content changes.
   */
  | {
      readonly type: "linked";
      readonly link: LinkState;
      readonly hello: Hello;
      readonly isFirst: boolean;
    }
  /**
   * The handshake frame (hello) of a link named our own address as its sender. `isOurs` is true if this process sent
   * that frame, which means that it dialled itself.
   */
  | {
      readonly type: "own-address-claimed";
      readonly link: LinkState;
      readonly hello: Hello;
      readonly isOurs: boolean;
    }
  | LinkEnded
  /**
   * A peer may be gone: its last link broke (`broken`), another program answers at its port (`replaced`), or a peer of
   * another cluster claims its address (`claimed`).
   */
  | {
      readonly type: "peer-lost";
      readonly address: string;
      readonly reason: string;
      readonly cause: "broken" | "replaced" | "claimed";
    }
  | DialEnded
  | ProbeAnswered
  | { readonly type: "probe-missed"; readonly address: string; readonly sentAtMs: number }
  /**
   * A pending probe was lost because its link ended. `isLinked` is true if the probe can be retried, because the link
   * was closed deliberately or another link remains.
   */
  | {
      readonly type: "probe-lost";
      readonly address: string;
      readonly isBroken: boolean;
      readonly isLinked: boolean;
    }
  | {
      readonly type: "port-probe-ended";
      readonly address: string;
      readonly outcome: "accepted" | "refused" | "silent";
    }
  /** A command to start an anti-entropy exchange on this link. */
  | { readonly type: "exchange"; readonly link: LinkState; readonly address: string }
  /**
   * A command to gossip a failure report: we have declared a member failed, but too few of that member's watchers have
   * confirmed the failure.
   */
  | { readonly type: "report-failure"; readonly record: MemberRecord; readonly reason: string };
