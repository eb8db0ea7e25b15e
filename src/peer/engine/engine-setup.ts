// The settings and callbacks of an engine.

import type { CallerAccounts } from "../../core/base/caller-accounts.js";
import type { SeedOutcome } from "../../core/discovery/seed-schedule.js";
import type { Beginning } from "../../core/discovery/snapshot.js";
import type { MemberBase } from "../../core/legacy/shared-peers.js";
import type { MemberEvent } from "../../core/membership/member.js";
import type { NativeBase } from "../../core/membership/shared-members.js";
import type { LinkInquiryEnded } from "../../core/node-io.js";
import type { LegacyRecordCache } from "../../wire/legacy-record-cache.js";
import type { NativeCodec } from "../../wire/native-dialect.js";
import type { Environment } from "../environment.js";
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
  /** Whether a peer of the legacy protocol is at an address that a seed of ours leads to: why not, if so. */
  onTried?(address: string, failure: string | undefined): void;
}

/** What an engine is made from. */
export interface EngineSetup {
  readonly address: string;
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly codec: LegacyRecordCache;
  readonly nativeCodec: NativeCodec;
  /** Whether a member may be at that address. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
  /** What others may cost. */
  readonly accounts: CallerAccounts;
  /** Members to begin with, in either protocol; a simulated cluster can start joined. */
  readonly base?: MemberBase | undefined;
  readonly nativeBase?: NativeBase | undefined;
  readonly listener: EngineListener;
  readonly beginning: Beginning;
  /** Told of each step; the simulator's checkers listen. */
  readonly observer?: PeerObserver | undefined;
}

/** The part of that which the peer gives; its network adds the rest. */
export type EngineOrder = Pick<
  EngineSetup,
  "address" | "options" | "environment" | "listener" | "beginning"
>;
