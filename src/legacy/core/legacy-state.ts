// The state that the parts of the legacy core share: this peer's own record, the members, the addresses to dial, and
// the pending effects.

import type { Limits } from "../../base/core/limits.js";
import { OwnRecord } from "../../base/core/members/own-record.js";
import type { PeerInfo } from "../../base/core/members/record.js";
import type { Random } from "../../base/core/random.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import type { Timing } from "../../base/core/timing/shared-timing.js";
import { DialQueue } from "../../membership/core/discovery/dial-queue.js";
import { FormerMembers } from "../../membership/core/discovery/former-members.js";
import { SeedSchedule } from "../../membership/core/discovery/seed-schedule.js";
import type { KeptMember } from "../../membership/core/discovery/snapshot.js";
import { PeerStatistics } from "../../membership/core/table/peer-statistics.js";
import { DeadCorrections } from "./dead-corrections.js";
import { LegacyCounters } from "./legacy-counters.js";
import type { Effect } from "./legacy-io.js";
import { LegacyTable, type RecordChange } from "./legacy-table.js";
import type { Natives } from "./natives.js";
import type { SharedPeers } from "./shared-peers.js";

export interface LegacyOptions {
  /** Our advertised address. */
  readonly address: string;
  readonly info: PeerInfo;
  /** The initial version of our record; see `startVersion`. */
  readonly version: number;
  readonly limits: Limits;
  readonly timing: Timing;
  readonly random: Random;
  /**
   * An initial member list that is shared with other cores, so that a simulated cluster can start with all peers
   * joined.
   */
  readonly base?: SharedPeers | undefined;
  /**
   * The members that speak the native protocol. The legacy core includes them in the lists that it sends to legacy
   * peers, but does not dial them.
   */
  readonly natives?: Natives | undefined;
  /** The members that this peer knew before its restart, which are dialled again. */
  readonly formerMembers?: readonly KeptMember[] | undefined;
  /** Called whenever a stored record changes. The simulator's checkers use it. */
  readonly onRecordChange?: ((change: RecordChange) => void) | undefined;
}

export class LegacyState {
  readonly limits: Limits;
  readonly timing: Timing;
  readonly random: Random;
  readonly natives: Natives | undefined;
  readonly own: OwnRecord;
  readonly members: LegacyTable;
  readonly former: FormerMembers;
  readonly peerStatistics: PeerStatistics;
  readonly corrections: DeadCorrections;
  readonly dials: DialQueue;
  readonly seeds: SeedSchedule;
  readonly rejections = new RejectionCounter();
  readonly counters = new LegacyCounters();
  /** The effects (calls to make and events to emit) that the driver has not collected yet, in order. */
  effects: Effect[] = [];
  now: number;

  constructor(options: LegacyOptions, now: number) {
    const { address, info, version, limits, timing, random, natives } = options;
    this.limits = limits;
    this.timing = timing;
    this.random = random;
    this.natives = natives;
    this.now = now;
    this.own = new OwnRecord(address, info, version, limits, now);
    this.members = new LegacyTable({
      own: address,
      limits,
      base: options.base,
      onRecordChange: (change) => {
        this.#onRecordChange(change);
        options.onRecordChange?.(change);
      },
      onEvent: (event) => this.effects.push({ type: "event", event }),
    });
    this.former = new FormerMembers(options.formerMembers ?? [], limits, now);
    this.peerStatistics = new PeerStatistics(now);
    this.corrections = new DeadCorrections(this);
    this.dials = new DialQueue(limits, random, now);
    this.seeds = new SeedSchedule(limits, timing, random);
  }

  #onRecordChange({ address, before, after, wasDead }: RecordChange): void {
    this.peerStatistics.onChange(address, before !== undefined || wasDead, true, this.now);
    this.former.delete(address);
    if (after !== undefined) return this.corrections.onPresent(address);
    this.own.onListed(address);
    this.seeds.hurry(this.now);
  }
}
