// Defines the modules that make up the membership core. The modules are layered: a module may call the lower-level
// modules that are passed to it, but never a higher-level module. To reach a higher-level module it reports a fact (an
// internal event or command), which is queued and then delivered to every module that handles that type of fact.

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

/** A module's handlers for facts (the core's internal events and commands), by type. */
export type FactHandlers = {
  readonly [Each in Fact as Each["type"]]?: (fact: Each, now: number) => void;
};

/**
 * A part of the membership core that handles incoming frames, facts (internal events from other modules) and timers.
 */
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
  /**
   * True if the snapshot loaded at start-up lists former members but no cluster ids, because an older release of this
   * library saved it.
   */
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
 * The common part of a module's dependencies: the shared state objects named in `Used`, plus the fields that every
 * module receives. It does not include the lower-level modules that the module calls.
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
    /** True while this peer stays silent because it has found that another process answers at its address. */
    hasYielded: boolean;
  };
  readonly outbox: Outbox;
}

/**
 * Collects the output of the core's modules: facts (internal events) for other modules, and effects (I/O commands and
 * notifications) for the driver to carry out.
 */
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
