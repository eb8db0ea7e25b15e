// The state that the parts of the legacy core share: the own record, the members, the addresses to dial, and
// the pending output.

import type { Limits } from "../base/limits.js";
import { OwnRecord } from "../base/own-record.js";
import type { Random } from "../base/random.js";
import type { PeerInfo } from "../base/record.js";
import { RejectionCounter } from "../base/rejection.js";
import type { Timing } from "../base/shared-timing.js";
import { DialQueue } from "../discovery/dial-queue.js";
import { FormerMembers } from "../discovery/former-members.js";
import { SeedSchedule } from "../discovery/seed-schedule.js";
import type { KeptMember } from "../discovery/snapshot.js";
import { PeerStatistics } from "../membership/peer-statistics.js";
import { DeadCorrections } from "./dead-corrections.js";
import { CoreCounters } from "./legacy-counters.js";
import type { Effect } from "./legacy-io.js";
import { MemberTable, type RecordChange } from "./legacy-table.js";
import type { Natives } from "./natives.js";
import type { MemberBase } from "./shared-peers.js";

/** What a core is made from. */
export interface CoreOptions {
  /** Our advertised address. */
  readonly address: string;
  readonly info: PeerInfo;
  /** The version that our record begins at; see `startVersion`. */
  readonly version: number;
  readonly limits: Limits;
  readonly timing: Timing;
  readonly random: Random;
  /** Members to begin with, shared with other cores; a simulated cluster can start joined. */
  readonly base?: MemberBase | undefined;
  /** Members that are reached by the native protocol: passed on here, and not dialled. */
  readonly natives?: Natives | undefined;
  /** Members of an earlier boot, to look for. */
  readonly formerMembers?: readonly KeptMember[] | undefined;
  /** Told of each change of a held record; the simulator's checkers listen. */
  readonly onRecordChange?: ((change: RecordChange) => void) | undefined;
}

/** All that the parts of a core share. */
export class LegacyState {
  readonly limits: Limits;
  readonly timing: Timing;
  readonly random: Random;
  readonly natives: Natives | undefined;
  readonly own: OwnRecord;
  readonly members: MemberTable;
  readonly former: FormerMembers;
  readonly peerStatistics: PeerStatistics;
  readonly corrections: DeadCorrections;
  readonly dials: DialQueue;
  readonly seeds: SeedSchedule;
  readonly rejections = new RejectionCounter();
  readonly counters = new CoreCounters();
  /** What is to be done, in order. */
  effects: Effect[] = [];
  now: number;

  constructor(options: CoreOptions, now: number) {
    const { address, info, version, limits, timing, random, natives } = options;
    this.limits = limits;
    this.timing = timing;
    this.random = random;
    this.natives = natives;
    this.now = now;
    this.own = new OwnRecord(address, info, version, limits, now);
    this.members = new MemberTable({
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
