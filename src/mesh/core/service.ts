// What a feature's core is to the mesh. It has the shape of a membership `Module`: frames, facts and a deadline.

import type { Limits } from "../../base/core/limits.js";
import type { Random } from "../../base/core/random.js";
import type { RejectionReason } from "../../base/core/rejection.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { Membership } from "./member-lookup.js";
import type { ReadyLinks } from "./ready-links.js";

/** A frame of any feature. No two features use the same type. */
export interface Message {
  readonly type: string;
}

/** What the mesh reports to every service. */
export type MeshFact =
  | { readonly type: "link-ready"; readonly link: ReadyLink }
  /** The send queue of a link was full, and has room again. */
  | { readonly type: "link-room"; readonly link: ReadyLink }
  | { readonly type: "link-over"; readonly link: ReadyLink }
  /** A service waits for a member to which there is no direct link. It recurs until there is one. */
  | { readonly type: "link-wanted"; readonly address: string }
  /** Dialling that member has not helped, and it is time to try ways through others. It recurs too. */
  | { readonly type: "member-unreached"; readonly address: string }
  | { readonly type: "member-dead"; readonly address: string; readonly status: "failed" | "left" }
  /** {@link ServiceContext.blocked} has changed. */
  | { readonly type: "member-blocked" }
  /** The wall clock jumped ahead of `now`: it was set, or the machine slept. */
  | { readonly type: "clock-stepped"; readonly byMs: number };

/** One handler for each type of frame. */
export type ServiceFrames<Frame extends Message> = {
  readonly [Type in Frame["type"]]: (
    link: ReadyLink,
    frame: Frame & { readonly type: Type },
    now: number,
  ) => void;
};

/** Handlers by type of fact. */
export type ServiceFacts = {
  readonly [Each in MeshFact as Each["type"]]?: (fact: Each, now: number) => void;
};

/** One entry in the mesh's list of services. */
export interface Service<Frame extends Message = never> {
  /** One of `CAPABILITIES`. The service hears nothing of links to peers that lack it. */
  readonly capability?: number;
  /** Its deadlines come often, and concern no other service. */
  readonly timesOutAlone?: boolean;
  readonly frames?: ServiceFrames<Frame>;
  readonly facts?: ServiceFacts;
  /**
   * Called after each input, except the frames and calls of other services. The members may have changed, unless
   * the inputs were only its own.
   */
  update?(now: number, hadOnlyOwnInput: boolean): void;
  /** When {@link onTimeout} or {@link update} has something to do; Infinity for never. */
  nextAtMs?(): number;
  /** Does what is due, if anything. */
  onTimeout?(now: number): void;
}

/** What every service may use. */
export interface ServiceContext {
  readonly membership: Membership;
  readonly limits: Limits;
  readonly links: ReadyLinks;
  /** The live members that announce a blocked application thread, this peer included. */
  readonly blocked: ReadonlySet<string>;
  /** The random number of this process, as sent in its hellos. */
  readonly process: number;
  readonly random: Random;
  /** Whether the send queue of a link has room. */
  hasRoom(linkId: number): boolean;
  send<Frame extends Message>(linkId: number, frame: Frame): void;
  /** Delivers a fact to all services at once. */
  report(fact: MeshFact, now: number): void;
  /** Counts and logs input that the service has dropped. */
  reject(reason: RejectionReason, example: string, count?: number): void;
  /** Has all services updated, because they read what the caller has changed. */
  updateAll(): void;
  /** Calls back after the current step, when the callee may use the service again. */
  later(call: () => void): void;
}
