// What a peer runs on: one of the two protocols with its driver. The seed's rule and the native
// protocol look alike from here.

import type { Fingerprint } from "../../core/base/fingerprint.js";
import type { PeerInfo } from "../../core/base/record.js";
import type { RejectionReason } from "../../core/base/rejection.js";
import type { SeedOutcome } from "../../core/discovery/seed-schedule.js";
import type { Beginning, Snapshot } from "../../core/discovery/snapshot.js";
import type { LinkDetail } from "../../core/links/link-details.js";
import type { Member, MemberDetail, MemberEvent } from "../../core/membership/member.js";
import type { LinkInquiryEnded } from "../../core/node-messages.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import type { RecordCodec } from "../../wire/record-codec.js";
import type { Environment } from "../environment.js";
import type { ExplainedStep } from "../members/explained-step.js";
import type { MessagesDriver } from "../messages/messages-driver.js";
import type { EngineStats } from "../monitoring/stats.js";
import type { ResolvedOptions } from "../options/options.js";
import type { PeerObserver } from "../peer-observer.js";

/** Who is told what a protocol tells. */
export interface EngineListener {
  /** What was read before may be out of date, also where no event tells so. */
  onCoreChanged(): void;
  onMemberEvent(event: MemberEvent): void;
  onSeedOutcome(outcome: SeedOutcome): void;
  onLeaveEnded(): void;
  onLinkInquiryEnded(end: LinkInquiryEnded): void;
  /** Whether a peer of the seed dialect is at an address that a seed of ours leads to: why not, if so. */
  onTried?(address: string, failure: string | undefined): void;
}

/** What each engine is made from. */
export interface EngineSetup {
  readonly address: string;
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly codec: RecordCodec;
  readonly listener: EngineListener;
  readonly beginning: Beginning;
  /** Told of each step; the simulator's checkers listen. */
  readonly observer?: PeerObserver | undefined;
}

/** A protocol at work. */
export interface Engine {
  readonly address: string;
  readonly self: Member;
  readonly fingerprint: Fingerprint;
  readonly hasLeft: boolean;
  /** How many members are listed, the peer itself included. */
  readonly listSize: number;
  /** Why the others do not list this peer, where that is known. */
  readonly whyUnlisted: string | undefined;
  /** How many exchanges have ended with two equal lists; undefined where lists are not compared. */
  readonly agreements: number | undefined;
  /** Whether that member takes requests: those of the seed dialect do not. */
  isNative(address: string): boolean;
  /** Takes the calls of the seed dialect that come for the peer. */
  readonly onCall: CallHandler;
  /** What applications say to each other; not there in the seed's rule. */
  readonly messages: MessagesDriver | undefined;
  /** Takes the links that others open; none in the seed's rule. */
  readonly links: LinkService | undefined;
  /** Something that came from there was not taken in. */
  reject(reason: RejectionReason, from: string): void;
  /** The live members with the peer itself first; with "all", those dead too. */
  members(include: "live" | "all"): Iterable<Member>;
  /** All that is known of each member, the peer itself first, then by address. */
  details(): readonly MemberDetail[];
  detail(address: string): MemberDetail | undefined;
  watchersOf(address: string): readonly string[];
  /** The links that are there. */
  linkDetails(): readonly LinkDetail[];
  /** Asks a member for its links; what comes of it is told to the listener under that id. */
  askLinks(id: number, address: string, timeoutMs: number): void;
  /** Lifeguard's score of our own health: 0 is good, 8 is worst. */
  readonly healthScore: number;
  /** What is wrong that only people can mend. */
  readonly warnings: readonly string[];
  /** Takes a member that is dead off the list. */
  forget(address: string): void;
  remembers(address: string): boolean;
  explain(address: string): readonly ExplainedStep[];
  updateInfo(info: PeerInfo): void;
  /** Adds a seed; false when there are too many. */
  addSeed(seed: string): boolean;
  leave(): void;
  /** Figures, but for those of the peer's own queues. */
  stats(): EngineStats;
  /** What the next boot has to know. */
  snapshot(): Snapshot;
  /** To be called when an application looks: it may be the first that happens since a wake-up was lost. */
  checkWake(): void;
  /** Begins to act. */
  start(): void;
  /** Does nothing any more. */
  stop(): void;
}
