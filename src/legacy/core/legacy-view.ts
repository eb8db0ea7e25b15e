// Read-only queries of the legacy core: the member list, and the details of each member.

import type { HistogramFigures } from "../../base/core/histogram.js";
import type { Fingerprint } from "../../base/core/members/fingerprint.js";
import type { PeerRecord } from "../../base/core/members/record.js";
import type { KeptMember } from "../../membership/core/discovery/snapshot.js";
import { AVAILABLE } from "../../membership/core/table/availability.js";
import type { Member, MemberDetail } from "../../membership/core/table/member.js";
import type { LegacyCounters } from "./legacy-counters.js";
import { legacyMemberOf } from "./legacy-entry.js";
import type { LegacyState } from "./legacy-state.js";
import { answerTo } from "./outgoing-records.js";

export class LegacyView {
  protected readonly state: LegacyState;

  constructor(state: LegacyState) {
    this.state = state;
  }

  get counters(): Readonly<LegacyCounters> {
    return this.state.counters;
  }

  get own(): PeerRecord {
    return this.state.own.record;
  }

  get address(): string {
    return this.own.address;
  }

  /** This peer as its own member list shows it. */
  get self(): Member {
    const { address, name, version, deleted } = this.own;
    const status = deleted ? "left" : "live";
    return { address, info: { name }, status, ...AVAILABLE, version };
  }

  /** Yields this peer and then the live members. With "all", it also yields the failed and left members. */
  *members(include: "live" | "all"): Generator<Member> {
    yield this.self;
    yield* this.state.members.snapshots(include);
  }

  /** Yields the details of all members. `wallOffsetMs` converts the core's monotonic times to wall-clock times. */
  *details(wallOffsetMs: number): Generator<MemberDetail> {
    for (const member of this.members("all")) yield this.#detailOf(member, wallOffsetMs);
  }

  detail(address: string, wallOffsetMs: number): MemberDetail | undefined {
    if (address === this.address) return this.#detailOf(this.self, wallOffsetMs);
    const entry = this.state.members.get(address);
    return entry && this.#detailOf(legacyMemberOf(entry), wallOffsetMs);
  }

  #detailOf(member: Member, wallOffsetMs: number): MemberDetail {
    const known = this.state.peerStatistics.of(member.address);
    return {
      ...member,
      isSelf: member.address === this.address,
      dialect: "seed",
      isSuspected: false,
      startedAtMs: undefined,
      incarnation: 0,
      knownSinceMs: Math.round(known.knownSinceMs + wallOffsetMs),
      changedAtMs: Math.round(known.changedAtMs + wallOffsetMs),
      roundTripMs: known.roundTripMs,
    };
  }

  /** The round-trip times of answered calls. */
  get roundTrips(): HistogramFigures {
    return this.state.peerStatistics.roundTrips.figures;
  }

  /** The fingerprint of the member list. It is equal on two peers that have the same records for their live members. */
  get fingerprint(): Fingerprint {
    return this.state.members.fingerprint(this.own);
  }

  /** Whether the address is a member, live or dead. */
  remembers(address: string): boolean {
    return this.state.members.get(address) !== undefined;
  }

  /** Whether this peer knew the member before its restart, and has not been in contact with it since. */
  isFormer(address: string): boolean {
    return this.state.former.has(address);
  }

  /** Returns the records of all live members, this peer's first. */
  liveRecords(): readonly PeerRecord[] {
    return answerTo([], this.own, this.state.members);
  }

  /** The number of live members, this peer included. */
  get liveCount(): number {
    return this.state.members.liveCount + 1;
  }

  /** Yields the members to persist, so that they can be dialled after a restart. */
  *keptMembers(now: number): Generator<KeptMember> {
    const { members, former, timing } = this.state;
    for (const address of members.liveAddresses()) {
      yield { address, remainingMs: timing.deadRetentionMs };
    }
    for (const { address, deadAtMs } of members.failed()) {
      yield { address, remainingMs: deadAtMs + timing.deadRetentionMs - now };
    }
    yield* former.kept(now);
  }
}
