// Defines the modules that make up the core. A module may call the lower modules that it is given, but never a higher
// module. To reach a higher module it reports a fact, which is queued and then delivered to every module that handles
// it.

import { LinkedQueue } from "../../../base/core/collections/linked-queue.js";
import type { Limits } from "../../../base/core/limits.js";
import type { NodeCounters } from "../../../base/core/node-counters.js";
import type { Random } from "../../../base/core/random.js";
import type { RejectionCounter } from "../../../base/core/rejection.js";
import type { NativeTiming } from "../../../base/core/timing/native-timing.js";
import type { ClusterIds } from "../discovery/cluster-ids.js";
import type { DialQueue } from "../discovery/dial-queue.js";
import type { FormerMembers } from "../discovery/former-members.js";
import type { SeedSchedule } from "../discovery/seed-schedule.js";
import type { RumorQueue } from "../replication/rumor-queue.js";
import type { History } from "../table/history.js";
import type { MemberCapabilities } from "../table/member-capabilities.js";
import type { MemberEvents } from "../table/member-events.js";
import type { MemberViews } from "../table/member-views.js";
import type { MembershipTable } from "../table/membership-table.js";
import type { PeerStatistics } from "../table/peer-statistics.js";
import type { WallClock } from "../table/wall-clock.js";
import type { Warnings } from "../table/warnings.js";
import type { Fact } from "./facts.js";
import type { Frame } from "./frames.js";
import type { LinkState, LinkTable } from "./link-table.js";
import type { NodeEffect } from "./node-io.js";

/** Handlers by type of frame. */
export type FrameHandlers = {
  readonly [Each in Frame as Each["type"]]?: (link: LinkState, frame: Each, now: number) => void;
};

/** Handlers by type of fact. */
export type FactHandlers = {
  readonly [Each in Fact as Each["type"]]?: (fact: Each, now: number) => void;
};

/** A part of the core that handles frames, facts and timers. */
export interface Module {
  readonly frames?: FrameHandlers;
  readonly facts?: FactHandlers;
  /** When {@link onTimeout} must next be called, or Infinity if nothing is scheduled. */
  nextAtMs?(now: number): number;
  /** Runs any work that is due. */
  onTimeout?(now: number): void;
}

/** The identity that this peer announces in each hello. */
export interface Identity {
  readonly cluster: string;
  readonly process: number;
  readonly clusterIds: ClusterIds;
  /** True if the snapshot has former members but no cluster ids, because an earlier release saved it. */
  readonly isSnapshotWithoutIds: boolean;
  /** A sample of the members that speak only the legacy protocol. */
  readonly legacyPeers: () => readonly string[];
}

/** The state that modules share. None of these objects calls a module. */
interface Tables {
  readonly identity: Identity;
  readonly table: MembershipTable;
  readonly wallClock: WallClock;
  readonly peerStatistics: PeerStatistics;
  readonly capabilities: MemberCapabilities;
  readonly views: MemberViews;
  readonly memberEvents: MemberEvents;
  readonly history: History;
  readonly warnings: Warnings;
  readonly former: FormerMembers;
  readonly seedSchedule: SeedSchedule;
  readonly dials: DialQueue;
  readonly rumors: RumorQueue;
  readonly links: LinkTable;
}

/**
 * A module's dependencies other than lower modules: the shared tables named in `Used`, plus the fields that every
 * module receives.
 */
export type ModuleContext<Used extends keyof Tables = never> = Pick<Tables, Used> & Common;

interface Common {
  /** Our advertised address. */
  readonly address: string;
  readonly limits: Limits;
  readonly timing: NativeTiming;
  readonly random: Random;
  readonly counters: NodeCounters;
  readonly rejections: RejectionCounter;
  /** This peer's own state. The modules in `self/` set it. */
  readonly state: {
    isLeaving: boolean;
    /** We stay quiet because another process uses our address. */
    hasYielded: boolean;
  };
  readonly outbox: Outbox;
}

/** Collects the output of modules: facts for other modules, and effects for the driver. */
export class Outbox {
  readonly facts = new LinkedQueue<Fact>();
  effects: NodeEffect[] = [];

  report(fact: Fact): void {
    this.facts.push(fact);
  }

  emit(effect: NodeEffect): void {
    this.effects.push(effect);
  }
}
