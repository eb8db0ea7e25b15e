// Handles incoming member records: merges the records that are newer than ours, and forwards them.

import { Histogram } from "../../../base/core/histogram.js";
import type { Detector } from "../detection/detector.js";
import type { Prober } from "../detection/prober.js";
import type { Exchanges } from "../exchanges/exchanges.js";
import type { Rumors } from "../links/frames.js";
import type { LinkControl } from "../links/link-control.js";
import { isHung, type LinkState } from "../links/link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import type { MassJoin } from "../overlay/mass-join.js";
import type { Newcomers } from "../overlay/newcomers.js";
import type { RumorKind } from "../replication/rumor-queue.js";
import type { ClaimKind } from "../self/refutation.js";
import type { SelfCorrection } from "../self/self-correction.js";
import { compareContent } from "../table/info-order.js";
import type { MemberRecord, SentRecord } from "../table/member-record.js";
import { compareLiveness, mergeRecords, sameMemberRecord } from "../table/merge.js";
import { completedRecord, wholeRecord } from "../table/own-member.js";
import { removalReason } from "../table/removal-reason.js";
import { FULL_MESH_MEMBERS } from "../table/rings.js";
import { ChangeRates } from "./change-rates.js";
import { DisputedInfo } from "./disputed-info.js";
import { FailureReports } from "./failure-reports.js";
import type { RecordAdmission } from "./record-admission.js";
import { ReporterTrust } from "./reporter-trust.js";

/** An estimate of the most hops that a rumor travels in a cluster of thousands of members. */
const OVERLAY_HOPS = 6;
/**
 * The delay before we forward a third party's report that a member has left. By then, the member's own announcement has
 * usually arrived and replaced the report.
 */
const OWN_WORD_MS = 10;

export interface UpdatesContext
  extends ModuleContext<"table" | "wallClock" | "history" | "peerStatistics" | "rumors" | "links"> {
  readonly control: LinkControl;
  readonly newcomers: Newcomers;
  readonly massJoin: MassJoin;
  readonly detector: Detector;
  readonly prober: Prober;
  readonly selfCorrection: SelfCorrection;
  readonly exchanges: Exchanges;
  readonly admission: RecordAdmission;
}

/** Where an update came from, and how to treat it. */
interface Source {
  readonly from: string;
  /** Whether we must forward the update. */
  readonly passOn: boolean;
  readonly claimKind: ClaimKind;
}

/** Merges incoming updates, and forwards them as rumors. */
export class Updates implements Module {
  /** A histogram of how old updates were when they arrived as rumors. */
  readonly arrivals = new Histogram();
  readonly #context: UpdatesContext;
  readonly #failureReports: FailureReports;
  readonly #reporterTrust: ReporterTrust;
  readonly #disputedInfo = new DisputedInfo();
  readonly #changeRates = new ChangeRates();
  /** When a member that we listed as live last changed to failed. */
  #failedAtMs = Number.NEGATIVE_INFINITY;

  readonly frames: FrameHandlers = {
    rumors: (link, rumors, now) => this.#onRumors(link, rumors, now),
    records: (link, frame, now) => {
      for (const record of frame.records) this.#onExchanged(record, link, now);
      this.#context.exchanges.onRecords(link, frame);
    },
  };

  readonly facts: FactHandlers = {
    "report-failure": ({ record, reason }, now) => {
      const source = { from: undefined, passOn: true, claimKind: "reported" } as const;
      this.#reportFailure(record, source, reason, now);
    },
    "peer-lost": ({ address, cause }, now) => {
      if (cause === "broken") this.#onPeerLost(address, now);
    },
    "probe-missed": ({ address, sentAtMs }, now) => this.#onMissed(address, sentAtMs, now),
    "member-changed": ({ change: { wasListed, after } }, now) => {
      if (wasListed && after?.status === "failed") this.#failedAtMs = now;
    },
    stalled: ({ durationMs }) => this.#failureReports.delayBy(durationMs),
  };

  constructor(context: UpdatesContext) {
    this.#context = context;
    this.#failureReports = new FailureReports(
      context.timing.graceMs,
      context.limits.maxFailureReports,
    );
    this.#reporterTrust = new ReporterTrust(context.limits.maxRefutedReports, context.timing);
  }

  #onRumors(link: LinkState, rumors: Rumors, now: number): void {
    const { records, agesMs } = rumors;
    for (let index = 0; index < records.length; index += 1) {
      const record = records[index];
      if (record !== undefined) this.#onRumor(link, record, rumors, agesMs?.[index], now);
    }
  }

  /**
   * Handles one record that arrived as a rumor. `first` is true if the sender originated the rumor and did not just
   * forward it.
   */
  #onRumor(
    link: LinkState,
    sent: SentRecord,
    { first, unconfirmed }: RumorKind,
    sentAgeMs: number | undefined,
    now: number,
  ): void {
    const { table, counters, exchanges, control } = this.#context;
    counters.rumorsReceived += 1;
    const from = link.address ?? "";
    this.#noteOwnWord(sent, link);
    const record = completedRecord(sent, table.get(sent.address)?.record);
    if (record === undefined) return exchanges.compareOver(link, from, now);
    // In a full mesh the origin sends the rumor to all peers, so it needs no forwarding. Leaves are the exception and
    // are always forwarded. Otherwise a peer without a link to the leaving member, such as a peer that has just
    // started, would miss the leave and declare that member failed.
    const isToldToAll = table.liveCount <= FULL_MESH_MEMBERS && first && record.status !== "left";
    // Do not forward a failure rumor that waited in our input queue while this process was stalled. The other peers
    // received that rumor long ago, and it may have been refuted by now.
    const isOld = record.status === "failed" && control.congestion.isCatchingUp(now);
    const passOn = !isToldToAll && !isOld;
    const claimKind = unconfirmed ? "reported" : "passed";
    const isUpdate = this.#applyRecord(record, sent, { from, passOn, claimKind }, now);
    if (!isUpdate) return;
    // Compute the rumor's age. Clocks of different peers cannot be compared, so the last hop counts as half of our
    // measured round trip to the sender.
    const { roundTripMs } = this.#context.peerStatistics.of(from);
    if (sentAgeMs === undefined || roundTripMs === undefined) return;
    const ageMs = sentAgeMs + roundTripMs / 2;
    this.arrivals.add(ageMs);
    if (passOn) this.#context.rumors.noteAge(record.address, ageMs);
  }

  /**
   * Handles a record received in an exchange of member lists. If the record shows its member as failed, the failure
   * counts as unconfirmed, because the record does not say how many watchers confirmed it.
   */
  #onExchanged(record: MemberRecord, link: LinkState, now: number): void {
    const { address: from } = link;
    if (from === undefined) return;
    this.#noteOwnWord(record, link);
    this.#applyRecord(
      record,
      wholeRecord(record),
      { from, passOn: true, claimKind: "exchanged" },
      now,
    );
  }

  #noteOwnWord({ address, status, generation }: MemberRecord, link: LinkState): void {
    const isOwnWord = address === link.address && status === "live";
    if (isOwnWord) this.#context.links.noteGeneration(link, generation);
  }

  /**
   * Applies the failure reports, and the deferred changes of name or metadata, whose grace period has expired without a
   * refutation from the member concerned.
   */
  onTimeout(now: number): void {
    const { table, rumors } = this.#context;
    for (const { record, from, isDoubted, reason } of this.#failureReports.takeDue(now)) {
      const merged = table.merge(record, reason, isDoubted);
      if (merged === undefined) continue;
      this.#note(merged, from ?? table.own.address, now);
      // Forward only deferred changes of name or metadata here. A failure declaration was already forwarded when it
      // arrived.
      if (record.status === "live") rumors.add(wholeRecord(merged), from, false, now);
    }
  }

  /**
   * Called when the last link to a member has ended. Another peer may have reported that the member left or restarted,
   * and we may have deferred that report because the member still answered us. Such a report is applied now. It
   * explains the lost link, so the member is not treated as failed.
   */
  #onPeerLost(address: string, now: number): void {
    const waiting = this.#failureReports.of(address);
    if (waiting?.from === undefined || waiting.record.status === "failed") return;
    const { record, from } = waiting;
    if (record.status === "left") {
      const listed = this.#listedUnder(record);
      if (listed === undefined || this.#isDoubtful(record, listed, from, now)) return;
    }
    this.#failureReports.hasten(waiting, now);
    this.onTimeout(now);
  }

  /**
   * Called when a member misses our probe. An unconfirmed report of that member's failure may be pending, with an
   * extended grace period because the member still answered us. The grace period is then cut back to the usual length,
   * unless the cluster is small enough for a full mesh.
   */
  #onMissed(address: string, sentAtMs: number, now: number): void {
    this.#reporterTrust.onMissed(now);
    const report = this.#failureReports.of(address);
    if (report?.isDoubted !== true || this.#context.table.liveCount <= FULL_MESH_MEMBERS) return;
    this.#failureReports.hasten(
      report,
      Math.max(now, sentAtMs + this.#doubtedGraceMs(address, now)),
    );
  }

  /**
   * Returns how long a member may take to refute an unconfirmed report of its failure. In a cluster larger than a full
   * mesh, the time is shorter right after another member has failed, because further reports are then probably true
   * too. This speeds up detection when a whole zone is lost. In that case all reports are unconfirmed, because the
   * watchers cannot tell whether they are cut off themselves.
   */
  #doubtedGraceMs(address: string, now: number): number {
    const { table, timing, control } = this.#context;
    const isOneOfMany =
      table.liveCount > FULL_MESH_MEMBERS && now - this.#failedAtMs < timing.graceMs;
    const graceMs = isOneOfMany ? Math.min(timing.graceMs, this.#refutationMs()) : timing.graceMs;
    return Math.max(graceMs, control.congestion.extraWaitMsFor(address));
  }

  /**
   * Estimates how long a failure report takes to reach the accused member, plus the time for that member's refutation
   * to come back.
   */
  #refutationMs(): number {
    const { table, timing, peerStatistics } = this.#context;
    const tripsMs = [...table.neighbours()].map((each) => peerStatistics.of(each).roundTripMs ?? 0);
    return timing.probeTimeoutMs + OVERLAY_HOPS * Math.max(0, ...tripsMs);
  }

  nextAtMs(): number {
    return this.#failureReports.nextAtMs();
  }

  /**
   * Validates and merges another peer's record of a member, and forwards it if it is new. Returns whether it was new.
   */
  #applyRecord(told: MemberRecord, sent: SentRecord, source: Source, now: number): boolean {
    const { from, claimKind } = source;
    const record = this.#withRenewedExpiry(told, now);
    if (record.address === this.#context.address) {
      this.#context.selfCorrection.onClaim(record, claimKind, from, now);
      return false;
    }
    if (!this.#context.admission.admits(record, from, now)) return false;
    const listed = this.#listedUnder(record);
    // A `failed` record always counts as another peer's declaration, even if its sender is the accused member itself.
    // That member stores and forwards declarations of its own failure until it refutes them. `left` is the only dead
    // status that a member declares about itself.
    if (listed !== undefined && (from !== record.address || record.status === "failed")) {
      if (record.status === "failed" && this.#isCutOff(from)) return false;
      if (claimKind !== "passed" || this.#isDoubtful(record, listed, from, now)) {
        return this.#reportFailure(record, source, removalReason(record, from), now);
      }
      // Remember who sent this declaration, so that a later refutation reduces our trust in that sender. Skip this if
      // we suspect the member ourselves, because the declaration was then reasonable.
      if (this.#context.detector.isTrusted(record.address))
        this.#reporterTrust.onBelieved(record, from, now);
    } else if (record.status === "live") {
      if (this.#mustWait(record, from, now)) return this.#holdChange(record, sent, source, now);
      this.#reporterTrust.onLive(record, now);
    }
    return this.#merge(record, record === told ? sent : undefined, source, now);
  }

  /**
   * Merges a member record into the table and forwards it. If possible, it forwards `sent`, the record as it was
   * received, which may contain only the changed fields. Returns whether the record contained anything newer.
   */
  #merge(
    record: MemberRecord,
    sent: SentRecord | undefined,
    { from, passOn, claimKind }: Source,
    now: number,
  ): boolean {
    const { table, rumors, links, massJoin } = this.#context;
    const waiting = rumors.waiting(record.address);
    const isNew = table.isNew(record.address);
    const before = table.get(record.address)?.record;
    const isUnheard = isNew && record.incarnation === 0 && before === undefined;
    const merged = table.merge(record, removalReason(record, from));
    if (merged === undefined) {
      this.#onDuplicate(record, from);
      return false;
    }
    const settled = this.#failureReports.settle(merged);
    if (settled?.status === "live" && compareContent(settled, merged) !== 0)
      this.#disputedInfo.onReverted(merged.address, now);
    if (before !== undefined && !isNew) this.#disputedInfo.onChanged(before, merged, now);
    if (isNew) this.#context.newcomers.onMerged(merged, from, now);
    this.#note(merged, from, now);
    const isJoin = isUnheard && merged.status === "live";
    if (isJoin) massJoin.onNewMember(merged, from, now);
    // If our only link leads to the sender, as just after our start, there is nobody to forward the record to.
    if (!passOn || !links.hasReadyBeside(from)) return true;
    const isAsSent = waiting === undefined && merged.version === sent?.version;
    const pauseMs = isJoin ? massJoin.pauseMs(now) : undefined;
    // Forward a failure as confirmed only if we received it as confirmed. Receivers apply a confirmed failure
    // immediately, and some of them may still list the member as live even if we do not.
    const isToldConfirmed = record.status === "failed" && claimKind === "passed";
    const isUnconfirmed = merged.status === "failed" && !isToldConfirmed;
    rumors.add(isAsSent ? sent : wholeRecord(merged), from, isUnconfirmed, now, pauseMs);
    // Do not forward a new member's record to the member that we are joining through, usually our seed. The seed
    // receives such records before we do.
    const seed = isUnheard ? this.#context.newcomers.joiningThrough(now) : undefined;
    if (seed !== undefined) rumors.noteKnown(record.address, seed);
    return true;
  }

  /**
   * Renews a tombstone that has already expired when it arrives, if we still list its member as live. The new expiry is
   * counted from now by our clock. A tombstone arrives expired if the sender's clock is far off. Any other record is
   * returned unchanged.
   */
  #withRenewedExpiry(told: MemberRecord, now: number): MemberRecord {
    const { wallClock } = this.#context;
    const isExpired = told.status !== "live" && told.expiresAt <= wallClock.minutes(now);
    if (!isExpired || this.#listedUnder(told) === undefined) return told;
    return { ...told, expiresAt: wallClock.expiry(now) };
  }

  /**
   * Returns our live record of a member if `record` is a newer tombstone for the same member. Otherwise returns
   * undefined.
   */
  #listedUnder(record: MemberRecord): MemberRecord | undefined {
    const listed = this.#context.table.live(record.address)?.record;
    if (listed === undefined || record.status === "live") return undefined;
    const isNewer =
      record.generation === listed.generation
        ? compareLiveness(record, listed) > 0
        : record.generation > listed.generation;
    return isNewer ? listed : undefined;
  }

  /**
   * Whether a change of a member's name or metadata must be deferred. That is the case if the member exceeds its rate
   * limit for changes. A change that another peer reports is also deferred in two more cases:
   * - The member has recently refuted several such changes.
   * - The cluster is a full mesh and the member answers us, so it would send us a real change itself.
   */
  #mustWait(record: MemberRecord, from: string, now: number): boolean {
    const { table } = this.#context;
    const { address, status } = record;
    const listed = table.live(address)?.record;
    if (status !== "live" || listed === undefined || mergeRecords(listed, record) === listed)
      return false;
    if (compareContent(listed, record) === 0) return false;
    if (!this.#changeRates.allows(record, now)) return true;
    if (from === address) return false;
    if (this.#disputedInfo.has(address, now)) return true;
    return table.liveCount <= FULL_MESH_MEMBERS && this.#isAnswering(address, now);
  }

  /**
   * Defers a change of a member's name or metadata. If another peer reported the change, the member is notified. The
   * change takes effect after a grace period, unless the member refutes it.
   */
  #holdChange(
    record: MemberRecord,
    sent: SentRecord,
    { from, passOn }: Source,
    now: number,
  ): false {
    const { rumors, links } = this.#context;
    const change = { record, from, isDoubted: false, reason: `${from} says so` };
    if (this.#failureReports.hold(change, now) !== "held" || from === record.address) return false;
    if (links.readyTo(record.address) !== undefined) this.#notifySubject(record);
    else if (passOn) rumors.add(sent, from, false, now);
    return false;
  }

  /**
   * Whether a declaration that a listed member is dead must wait for a grace period, instead of being applied
   * immediately.
   */
  #isDoubtful(record: MemberRecord, listed: MemberRecord, from: string, now: number): boolean {
    if (record.status === "forgotten" || record.generation !== listed.generation) return true;
    if (this.#isAnswering(record.address, now) || !this.#isReporter(from, record)) return true;
    const isSpent = this.#reporterTrust.isSpent(from, record.address, now);
    if (isSpent) this.#context.rejections.add("reporter-often-wrong", from);
    return isSpent;
  }

  /**
   * True if the member's link works and we either watch the member or just received a frame from it. Our own evidence
   * then outweighs another peer's claim that it is dead.
   */
  #isAnswering(address: string, now: number): boolean {
    const { links, detector, timing, table } = this.#context;
    const link = links.readyTo(address);
    if (link === undefined || isHung(link) || !detector.isTrusted(address)) return false;
    const isRecent = now - link.heardAtMs < 2 * timing.pingPeriodMs;
    return isRecent || table.neighbours().has(address);
  }

  /**
   * Whether the peer `reporter` is marked as dead in our own table. Its failure reports are then ignored, because it
   * may simply be cut off from the members that it reports.
   */
  #isCutOff(reporter: string): boolean {
    const record = this.#context.table.get(reporter)?.record;
    return record !== undefined && record.status !== "live";
  }

  /**
   * Whether we trust the peer `from` to report this death. Any member that we list as live is trusted. A peer that has
   * left is trusted to report other members' leaves, because it may be the only peer that received them.
   */
  #isReporter(from: string, { status }: MemberRecord): boolean {
    const { table } = this.#context;
    if (table.live(from) !== undefined) return true;
    return status === "left" && table.get(from)?.record.status === "left";
  }

  /**
   * Holds a failure declaration for a grace period in which it can be refuted, notifies the accused member, and
   * forwards the declaration as a failure report. Returns whether the report was new.
   */
  #reportFailure(
    record: MemberRecord,
    { from, passOn, claimKind }: Omit<Source, "from"> & { from: string | undefined },
    reason: string,
    now: number,
  ): boolean {
    const { table, rumors, rejections, timing } = this.#context;
    const isDoubted = claimKind !== "passed";
    const isUnconfirmed = isDoubted && record.status === "failed";
    const usualMs = isUnconfirmed ? this.#doubtedGraceMs(record.address, now) : timing.graceMs;
    // If the accused member still answers us, give it a longer grace period (`maxSuspicionMs`) to refute an unconfirmed
    // report of its failure. Such a report is weak evidence, like a suspicion that no other watcher confirms.
    const isWeak = isUnconfirmed && from !== undefined && this.#isAnswering(record.address, now);
    const graceMs = isWeak ? Math.max(usualMs, timing.maxSuspicionMs) : usualMs;
    const held = this.#failureReports.hold({ record, from, isDoubted, reason }, now, graceMs);
    if (held === "too-many") rejections.add("too-many-failure-reports", from ?? record.address);
    if (held !== "held") return false;
    if (from !== undefined) this.#notifySubject(record);
    // Probe the member now, because its latest ack may be several probe intervals old.
    if (isWeak) this.#context.prober.probe(record.address, now);
    const known = table.get(record.address)?.record ?? record;
    const atMs = record.status === "left" ? now + OWN_WORD_MS : now;
    if (passOn) rumors.add(wholeRecord(mergeRecords(known, record)), from, true, atMs);
    return true;
  }

  /**
   * Sends a claim about a member, such as its failure, to that member, so that the member can refute it. The peer that
   * made the claim may have notified every peer except that member.
   */
  #notifySubject(record: MemberRecord): void {
    const subject = this.#context.links.readyTo(record.address);
    if (subject !== undefined) this.#context.control.sendRecord(subject, record, true);
  }

  /** If a peer sent us the record that we already hold, there is no need to send that record back to it. */
  #onDuplicate(record: MemberRecord, from: string): void {
    const { table, rumors } = this.#context;
    const held = table.get(record.address)?.record;
    if (held !== undefined && sameMemberRecord(held, record)) {
      rumors.noteKnown(record.address, from);
    }
  }

  #note(record: MemberRecord, by: string, now: number): void {
    const { address, status, incarnation } = record;
    const { table, counters, history } = this.#context;
    counters.rumorsNew += 1;
    table.forgetExcess();
    if (status === "live" && incarnation === 0) return;
    const why = status === "failed" && { reason: removalReason(record, by) };
    history.add(address, { type: "changed", status, incarnation, by, ...why }, now);
  }
}
