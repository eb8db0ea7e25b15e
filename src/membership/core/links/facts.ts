// The facts and commands that modules report, in place of calls to higher modules.

import type { ProbeAnswer } from "../replication/exchange-frames.js";
import type { MemberRecord } from "../table/member-record.js";
import type { TableChange } from "../table/membership-table.js";
import type { Frame, Hello } from "./frames.js";
import type { LinkPurpose, LinkState } from "./link-table.js";
import type { LinkEndType } from "./node-io.js";

/** A link has ended. */
export interface LinkEnded {
  readonly type: "link-ended";
  readonly link: LinkState;
  /** `goodbye`: one side closed it on purpose. `rejected`: we refused an inbound link. */
  readonly end: LinkEndType | "goodbye" | "rejected";
  readonly reason: string;
  /** No other link to that peer is left. */
  readonly isLast: boolean;
}

/** A link has served the purpose that we opened it for, or has failed to. */
export interface DialEnded {
  readonly type: "dial-ended";
  readonly address: string;
  readonly purpose: LinkPurpose;
  /** `legacy`: the other side does not speak the native protocol. `self`: it is this process. */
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

/** Something that has happened, or that a higher module must do. */
export type Fact =
  /** A ping period has passed. */
  | { readonly type: "period" }
  /** An input and all its facts are handled. */
  | { readonly type: "settled" }
  /** The driver has read the input that was pending at an `await-input` effect. */
  | { readonly type: "input-read" }
  /** This process did not run for this duration. */
  | { readonly type: "stalled"; readonly durationMs: number }
  /** The wall clock jumped against the monotonic clock. Somebody set it, or the machine slept. */
  | { readonly type: "clock-stepped"; readonly byMs: number }
  /** We are alone at our address again. */
  | { readonly type: "resumed" }
  /** Another member's entry changed. */
  | { readonly type: "member-changed"; readonly change: TableChange }
  /** A frame arrived, and is handled next. */
  | { readonly type: "heard"; readonly link: LinkState; readonly frame: Frame }
  /** We accepted a hello. A link carries another one when its content changes. */
  | {
      readonly type: "linked";
      readonly link: LinkState;
      readonly hello: Hello;
      readonly isFirst: boolean;
    }
  /** A hello claimed our address. `isOurs`: it came from this process. */
  | {
      readonly type: "own-address-claimed";
      readonly link: LinkState;
      readonly hello: Hello;
      readonly isOurs: boolean;
    }
  | LinkEnded
  /** The last link to a peer broke, another program answers at its port, or a peer of another cluster claims its address. */
  | {
      readonly type: "peer-lost";
      readonly address: string;
      readonly reason: string;
      readonly cause: "broken" | "replaced" | "claimed";
    }
  | DialEnded
  | ProbeAnswered
  | { readonly type: "probe-missed"; readonly address: string; readonly sentAtMs: number }
  /** A probe went down with its link. `isLinked`: it can be repeated over a link. */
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
  /** Begin an exchange on this link. */
  | { readonly type: "exchange"; readonly link: LinkState; readonly address: string }
  /** Spread a declaration of ours that most watchers have not agreed on. */
  | { readonly type: "report-failure"; readonly record: MemberRecord; readonly reason: string };
