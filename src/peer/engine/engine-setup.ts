// The settings and callbacks of an engine.

import type { CallerAccounts } from "../../base/core/caller-accounts.js";
import type { SharedPeers } from "../../legacy/core/shared-peers.js";
import type { LegacyRecordCache } from "../../legacy/legacy-record-cache.js";
import type { NativeCodec } from "../../membership/codec/native-dialect.js";
import type { SeedOutcome } from "../../membership/core/discovery/seed-schedule.js";
import type { Beginning } from "../../membership/core/discovery/snapshot.js";
import type { LinkInquiryEnded } from "../../membership/core/links/node-io.js";
import type { MemberEvent } from "../../membership/core/table/member.js";
import type { SharedMembers } from "../../membership/core/table/shared-members.js";
import type { Environment } from "../../transport/host/environment.js";
import type { ResolvedOptions } from "../options/options.js";
import type { PeerObserver } from "./peer-observer.js";

/** Receives what a protocol reports. */
export interface EngineListener {
  /** Earlier reads may be stale, even if no event follows. */
  onCoreChanged(): void;
  onMemberEvent(event: MemberEvent): void;
  onSeedOutcome(outcome: SeedOutcome): void;
  onLeaveEnded(): void;
  onLinkInquiryEnded(end: LinkInquiryEnded): void;
  /** The result of a legacy dial to a seed's address; `failure` is undefined if a peer answered. */
  onTried?(address: string, failure: string | undefined): void;
}

export interface EngineSetup {
  readonly address: string;
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly codec: LegacyRecordCache;
  readonly nativeCodec: NativeCodec;
  /** Whether a member may have this address. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
  /** Limits the resources that each caller uses. */
  readonly accounts: CallerAccounts;
  /** Initial members of either protocol, so that a simulated cluster can start joined. */
  readonly base?: SharedPeers | undefined;
  readonly nativeBase?: SharedMembers | undefined;
  readonly listener: EngineListener;
  readonly beginning: Beginning;
  /** Receives each step, for the simulator's checkers. */
  readonly observer?: PeerObserver | undefined;
}

/** The part of the setup that the peer supplies. Its network adds the rest. */
export type EngineOrder = Pick<
  EngineSetup,
  "address" | "options" | "environment" | "listener" | "beginning"
>;
