// The inputs and effects of the native core.

import type { Rejection } from "./base/rejection.js";
import type { SeedLookup, SeedResolved } from "./discovery/seed-dials.js";
import type { SeedOutcome } from "./discovery/seed-schedule.js";
import type { Frame } from "./links/frames.js";
import type { LinkDetail } from "./links/link-details.js";
import type { MemberEvent } from "./membership/member.js";

/** How a link ended; `unserved`: whoever is there does not speak the native protocol. */
export type LinkEndType = "closed" | "refused" | "unserved" | "broken" | "timed-out";

/** Which dialect an address speaks; `unreachable` when nobody could be asked. */
export type Dialect = "native" | "seed" | "unreachable";

/** What the native core is told. */
export type NodeInput =
  /** Another opened a link to us; whoever drives the core gives it a number below zero. */
  | { readonly type: "link-accepted"; readonly linkId: number }
  | {
      readonly type: "frame";
      readonly linkId: number;
      readonly frame: Frame;
      /** The IP address that a hello came from, where there are real ones. */
      readonly remoteIp?: string | undefined;
    }
  | {
      readonly type: "link-ended";
      readonly linkId: number;
      readonly end: LinkEndType;
      readonly reason: string;
    }
  /** Whether a port is open was found out. */
  | {
      readonly type: "port-probe-ended";
      readonly address: string;
      readonly outcome: "accepted" | "refused" | "silent";
    }
  | SeedResolved;

/** A link can be used by what is built on membership. */
interface LinkReady {
  readonly type: "link-ready";
  readonly linkId: number;
  /** Who is at the other end. */
  readonly address: string;
  /** Drawn by the process there; another one at the same address is a restarted peer. */
  readonly process: number;
  readonly capabilities: number;
}

/** What came of asking a member for its links. */
export type LinkInquiryEnded =
  | { readonly type: "links-told"; readonly id: number; readonly links: readonly LinkDetail[] }
  | {
      readonly type: "links-untold";
      readonly id: number;
      /** Its time ran out; otherwise it could not be asked. */
      readonly isTimeout: boolean;
      readonly reason: string;
    };

/** What the native core asks for, and what it tells. */
export type NodeEffect =
  | {
      readonly type: "open-link";
      readonly linkId: number;
      readonly address: string;
      readonly timeoutMs: number;
      /** The host of the seed by which that address was found. */
      readonly foundBy?: string | undefined;
    }
  | { readonly type: "send"; readonly linkId: number; readonly frame: Frame }
  /** Close a link once all was sent; its end is not told. */
  | { readonly type: "close-link"; readonly linkId: number }
  /** Refuse a link that another opened; its end is not told. */
  | { readonly type: "refuse-link"; readonly linkId: number; readonly reason: string }
  /** Find out whether a port is open. */
  | { readonly type: "port-probe"; readonly address: string; readonly timeoutMs: number }
  | SeedLookup
  | NodeNotice;

/** What it tells. */
type NodeNotice =
  /** Which dialect is spoken at an address was found out. */
  | { readonly type: "dialect"; readonly address: string; readonly dialect: Dialect }
  /** Another told us of members that speak the legacy protocol only. */
  | { readonly type: "originals"; readonly addresses: readonly string[] }
  /** Another told us that one of those did not answer it. */
  | { readonly type: "silent-original"; readonly address: string }
  | LinkReady
  /** That link is no more. Told of those alone that were ready. */
  | { readonly type: "link-over"; readonly linkId: number }
  /** A piece of what a member says for its application came over a link that is ready. */
  | { readonly type: "messages"; readonly linkId: number; readonly data: Uint8Array }
  | { readonly type: "event"; readonly event: MemberEvent }
  | { readonly type: "rejected"; readonly rejection: Rejection }
  | { readonly type: "leave-ended"; readonly told: number; readonly untold: number }
  | LinkInquiryEnded
  | SeedOutcome;
