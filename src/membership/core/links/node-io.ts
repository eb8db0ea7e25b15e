// The inputs that the I/O driver feeds to the membership core, and the effects (commands and notifications) that the
// core returns to the driver.

import type { Rejection } from "../../../base/core/rejection.js";
import type { SeedLookup, SeedResolved } from "../discovery/seed-dials.js";
import type { SeedOutcome } from "../discovery/seed-schedule.js";
import type { CrashLoop } from "../table/crash-history.js";
import type { MemberEvent } from "../table/member.js";
import type { Frame } from "./frames.js";
import type { Breakage, LinkDetail } from "./link-details.js";

/** How a link ended. `unserved` means that the other side does not speak the native protocol. */
export type LinkEndType = "closed" | "refused" | "unserved" | "broken" | "timed-out";

/**
 * Which protocol is spoken at an address. `native` is this library's protocol. `seed` means that the address does not
 * serve the native protocol, so this peer tries the legacy protocol there instead. `unreachable` means that the address
 * could not be contacted.
 */
export type Dialect = "native" | "seed" | "unreachable";

/** The events that the I/O driver feeds to the membership state machine. */
export type NodeInput =
  /** Another peer opened a link to us. The driver gives it a negative id. */
  | { readonly type: "link-accepted"; readonly linkId: number }
  | {
      readonly type: "frame";
      readonly linkId: number;
      readonly frame: Frame;
      /** The IP address that a hello came from. Set only on a real network. */
      readonly remoteIp?: string | undefined;
    }
  | {
      readonly type: "link-ended";
      readonly linkId: number;
      readonly end: LinkEndType;
      readonly reason: string;
    }
  /** An outbound link has connected, but its hello has not arrived in time. The link stays open and keeps waiting. */
  | { readonly type: "link-overdue"; readonly linkId: number }
  /** The result of a port probe: a bare dial that checks whether a member's port is open. */
  | {
      readonly type: "port-probe-ended";
      readonly address: string;
      readonly outcome: "accepted" | "refused" | "silent";
    }
  | { readonly type: "input-read" }
  | SeedResolved;

/** Notifies the layers above membership that a link has completed its handshake and can carry their messages. */
interface LinkReady {
  readonly type: "link-ready";
  readonly linkId: number;
  /** The remote peer. */
  readonly address: string;
  /** The random ID of the remote process. A different ID at the same address means a restart. */
  readonly process: number;
  readonly capabilities: number;
}

/** The outcome of asking a member for its links. */
export type LinkInquiryEnded =
  | { readonly type: "links-told"; readonly id: number; readonly links: readonly LinkDetail[] }
  | {
      readonly type: "links-untold";
      readonly id: number;
      /**
       * True if the request for the member's links timed out; false if it failed for another reason, given in `reason`.
       */
      readonly isTimeout: boolean;
      readonly reason: string;
    };

/** The commands and notifications that the membership state machine returns to the I/O driver. */
export type NodeEffect =
  | {
      readonly type: "open-link";
      readonly linkId: number;
      readonly address: string;
      readonly timeoutMs: number;
      /** How much longer the link waits for a hello after it has become overdue. */
      readonly graceMs?: number | undefined;
      /** True if the link is an attempt to reach a seed. */
      readonly isSeed?: boolean | undefined;
      /** If the address was resolved from a seed, the host name in that seed. */
      readonly foundBy?: string | undefined;
    }
  | { readonly type: "send"; readonly linkId: number; readonly frame: Frame }
  /**
   * Close a link after its queued frames have been sent. The driver does not report a `link-ended` input for this link.
   */
  | { readonly type: "close-link"; readonly linkId: number }
  /** Refuse an inbound link. The driver does not report a `link-ended` input for this link. */
  | { readonly type: "refuse-link"; readonly linkId: number; readonly reason: string }
  /** Find out whether a port is open. */
  | { readonly type: "port-probe"; readonly address: string; readonly timeoutMs: number }
  /**
   * Asks the I/O driver to deliver all network input that has already arrived. The driver then signals completion with
   * `input-read`.
   */
  | { readonly type: "await-input" }
  | SeedLookup
  | NodeNotice;

/** The effects that only notify the driver of an event. */
type NodeNotice =
  /** The core has found out which protocol, native or legacy, is spoken at an address. */
  | { readonly type: "dialect"; readonly address: string; readonly dialect: Dialect }
  /** Another peer reported members that speak only the legacy protocol. */
  | { readonly type: "originals"; readonly addresses: readonly string[] }
  /** Another peer reported that a legacy-only member did not answer it. */
  | { readonly type: "silent-original"; readonly address: string }
  | LinkReady
  /** A link has ended. Reported only for links that were ready. */
  | { readonly type: "link-over"; readonly linkId: number; readonly breakage?: Breakage }
  /** A chunk of a member's application message stream arrived on a ready link. */
  | { readonly type: "messages"; readonly linkId: number; readonly data: Uint8Array }
  | { readonly type: "event"; readonly event: MemberEvent }
  /** A member that keeps crashing and restarting has crashed again. */
  | { readonly type: "crash-loop"; readonly loop: CrashLoop }
  /** This process did not run for at least this duration. */
  | { readonly type: "stalled"; readonly durationMs: number }
  | { readonly type: "rejected"; readonly rejection: Rejection }
  | { readonly type: "leave-ended"; readonly told: number; readonly untold: number }
  | LinkInquiryEnded
  | SeedOutcome;
