// Handles incoming member records: merges those that are newer than ours, and passes them on.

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
import { compareLife, mergeRecords, sameMemberRecord } from "../table/merge.js";
import { completedRecord, wholeRecord } from "../table/own-member.js";
import { removalReason } from "../table/removal-reason.js";
import { FULL_MESH_MEMBERS } from "../table/rings.js";
import { ChangeRates } from "./change-rates.js";
import { DisputedInfo } from "./disputed-info.js";
import { FailureReports } from "./failure-reports.js";
import type { RecordAdmission } from "./record-admission.js";
import { ReporterTrust } from "./reporter-trust.js";

/** The longest path of a rumor among thousands of members. */
const OVERLAY_HOPS = 6;
/** A report of a leave is passed on after this time, because the member's own word usually replaces it by then. */
const OWN_WORD_MS = 10;

/** The dependencies of {@link Updates}. */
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

/** How an update came. */
interface Source {
  readonly from: string;
  /** Whether we must pass it on. */
  readonly passOn: boolean;
  readonly claimKind: ClaimKind;
}

/** Merges updates, and passes them on. */
export class Updates implements Module {
  /** The age of updates when they arrived as rumors. */
  readonly arrivals = new Histogram();
  readonly #context: UpdatesContext;
  readonly #failureReports: FailureReports;
  readonly #reporterTrust: ReporterTrust;
  readonly #disputedInfo = new DisputedInfo();
  readonly #changeRates = new ChangeRates();
  /** When a listed member last failed. */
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

  /** `first` means that the rumor originates at the sender. */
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
    // In a full mesh the origin tells all peers. But a peer without a link to a leaving member, as right after
    // its own start, would declare it failed before the next exchange.
    const isToldToAll = table.liveCount <= FULL_MESH_MEMBERS && first && record.status !== "left";
    // A failure that has waited through our stall has reached the others long ago, and may be refuted by now.
    const isOld = record.status === "failed" && control.congestion.isCatchingUp(now);
    const passOn = !isToldToAll && !isOld;
    const claimKind = unconfirmed ? "reported" : "passed";
    const isUpdate = this.#learn(record, sent, { from, passOn, claimKind }, now);
    if (!isUpdate) return;
    // We trust only our own clock, so the last hop counts as half of our measured round trip.
    const { roundTripMs } = this.#context.peerStatistics.of(from);
    if (sentAgeMs === undefined || roundTripMs === undefined) return;
    const ageMs = sentAgeMs + roundTripMs / 2;
    this.arrivals.add(ageMs);
    if (passOn) this.#context.rumors.noteAge(record.address, ageMs);
  }

  /** An exchange brought a record. We cannot know which watchers confirmed a declaration in it. */
  #onExchanged(record: MemberRecord, link: LinkState, now: number): void {
    const { address: from } = link;
    if (from === undefined) return;
    this.#noteOwnWord(record, link);
    this.#learn(record, wholeRecord(record), { from, passOn: true, claimKind: "exchanged" }, now);
  }

  #noteOwnWord({ address, status, generation }: MemberRecord, link: LinkState): void {
    const isOwnWord = address === link.address && status === "live";
    if (isOwnWord) this.#context.links.noteGeneration(link, generation);
  }

  /** Applies the claims that nobody contradicted in time. */
  onTimeout(now: number): void {
    const { table, rumors } = this.#context;
    for (const { record, from, isDoubted, reason } of this.#failureReports.takeDue(now)) {
      const merged = table.merge(record, reason, isDoubted);
      if (merged === undefined) continue;
      this.#note(merged, from ?? table.own.address, now);
      // A declaration was passed on when it came.
      if (record.status === "live") rumors.add(wholeRecord(merged), from, false, now);
    }
  }

  /**
   * The last link to a member ended. If others reported that it left or restarted, and only its answers spoke against
   * that, the report takes effect now. The end of the link then implies nothing else.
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

  /** The member no longer answers us, so a report of its failure waits no longer here than where nobody watches it. */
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
   * The time that a member gets to refute an unconfirmed failure. When a zone is lost, its watchers cannot rule out that
   * they are deaf, so all its failures come as reports. Once one of them stands, the others are likely to.
   */
  #doubtedGraceMs(address: string, now: number): number {
    const { table, timing, control } = this.#context;
    const isOneOfMany =
      table.liveCount > FULL_MESH_MEMBERS && now - this.#failedAtMs < timing.graceMs;
    const graceMs = isOneOfMany ? Math.min(timing.graceMs, this.#refutationMs()) : timing.graceMs;
    return Math.max(graceMs, control.congestion.patienceWith(address));
  }

  /** The time in which a report reaches a running member, and its refutation comes back. */
  #refutationMs(): number {
    const { table, timing, peerStatistics } = this.#context;
    const tripsMs = [...table.neighbours()].map((each) => peerStatistics.of(each).roundTripMs ?? 0);
    return timing.probeTimeoutMs + OVERLAY_HOPS * Math.max(0, ...tripsMs);
  }

  nextAtMs(): number {
    return this.#failureReports.nextAtMs();
  }

  /** Merges another peer's record of a member, and passes it on if it is new. Returns whether it was. */
  #learn(told: MemberRecord, sent: SentRecord, source: Source, now: number): boolean {
    const { from, claimKind } = source;
    const record = this.#lasting(told, now);
    if (record.address === this.#context.address) {
      this.#context.selfCorrection.onClaim(record, claimKind, from, now);
      return false;
    }
    if (!this.#context.admission.admits(record, from, now)) return false;
    const listed = this.#listedUnder(record);
    // A member holds the declaration of others until it refutes it, so only its leave is its own word.
    if (listed !== undefined && (from !== record.address || record.status === "failed")) {
      if (record.status === "failed" && this.#isCutOff(from)) return false;
      if (claimKind !== "passed" || this.#isDoubtful(record, listed, from, now)) {
        return this.#reportFailure(record, source, removalReason(record, from), now);
      }
      // A reporter is not to blame for a member that we suspect too.
      if (this.#context.detector.isTrusted(record.address))
        this.#reporterTrust.onBelieved(record, from, now);
    } else if (record.status === "live") {
      if (this.#mustWait(record, from, now)) return this.#holdChange(record, sent, source, now);
      this.#reporterTrust.onLive(record, now);
    }
    return this.#merge(record, record === told ? sent : undefined, source, now);
  }

  /** Merges a record and passes it on, in the form `sent` if that is given. Returns whether anything was newer. */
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
      this.#disputedInfo.onTakenBack(merged.address, now);
    if (before !== undefined && !isNew) this.#disputedInfo.onChanged(before, merged, now);
    if (isNew) this.#context.newcomers.onMerged(merged, from, now);
    this.#note(merged, from, now);
    const isJoin = isUnheard && merged.status === "live";
    if (isJoin) massJoin.onNewMember(merged, from, now);
    // A newcomer with a single link has nobody to pass it on to.
    if (!passOn || !links.hasReadyBeside(from)) return true;
    const isAsSent = waiting === undefined && merged.version === sent?.version;
    const pauseMs = isJoin ? massJoin.pauseMs(now) : undefined;
    // Others may list a member that we do not, so we call its failure confirmed only if we were told so.
    const isToldConfirmed = record.status === "failed" && claimKind === "passed";
    const isUnconfirmed = merged.status === "failed" && !isToldConfirmed;
    rumors.add(isAsSent ? sent : wholeRecord(merged), from, isUnconfirmed, now, pauseMs);
    // A joining peer hears of newcomers later than the member that it joins through.
    const seed = isUnheard ? this.#context.newcomers.joiningThrough(now) : undefined;
    if (seed !== undefined) rumors.noteKnown(record.address, seed);
    return true;
  }

  /**
   * A reporter's clock may be so far off that its tombstone for a listed member has already expired. We then
   * keep the tombstone from now on, by our clock.
   */
  #lasting(told: MemberRecord, now: number): MemberRecord {
    const { wallClock } = this.#context;
    const isExpired = told.status !== "live" && told.expiresAt <= wallClock.minutes(now);
    if (!isExpired || this.#listedUnder(told) === undefined) return told;
    return { ...told, expiresAt: wallClock.expiry(now) };
  }

  /** The listed record of the member that `record` declares dead; undefined if it declares no such thing. */
  #listedUnder(record: MemberRecord): MemberRecord | undefined {
    const listed = this.#context.table.live(record.address)?.record;
    if (listed === undefined || record.status === "live") return undefined;
    const isNewer =
      record.generation === listed.generation
        ? compareLife(record, listed) > 0
        : record.generation > listed.generation;
    return isNewer ? listed : undefined;
  }

  /**
   * True if a change of name or metadata must wait: the member changes it too quickly, or a third party reports it
   * while the info is disputed, or in a full mesh, where the member tells us itself.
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

  /** The change takes effect after the grace period, unless the member, which is told of it, refutes it. */
  #holdChange(
    record: MemberRecord,
    sent: SentRecord,
    { from, passOn }: Source,
    now: number,
  ): false {
    const { rumors, links } = this.#context;
    const change = { record, from, isDoubted: false, reason: `${from} says so` };
    if (this.#failureReports.hold(change, now) !== "held" || from === record.address) return false;
    if (links.readyTo(record.address) !== undefined) this.#tellSubject(record);
    else if (passOn) rumors.add(sent, from, false, now);
    return false;
  }

  /** True when we do not believe at once that a listed member is dead. */
  #isDoubtful(record: MemberRecord, listed: MemberRecord, from: string, now: number): boolean {
    if (record.status === "forgotten" || record.generation !== listed.generation) return true;
    if (this.#isAnswering(record.address, now) || !this.#isReporter(from, record)) return true;
    const isSpent = this.#reporterTrust.isSpent(from, record.address, now);
    if (isSpent) this.#context.rejections.add("reporter-often-wrong", from);
    return isSpent;
  }

  /** True when we watch a member, or heard it just now: then we know better than a peer that calls it dead. */
  #isAnswering(address: string, now: number): boolean {
    const { links, detector, timing, table } = this.#context;
    const link = links.readyTo(address);
    if (link === undefined || isHung(link) || !detector.isTrusted(address)) return false;
    const isRecent = now - link.heardAtMs < 2 * timing.pingPeriodMs;
    return isRecent || table.neighbours().has(address);
  }

  /** A reporter that is itself held as failed may be cut off from all the members that it holds as failed. */
  #isCutOff(reporter: string): boolean {
    const record = this.#context.table.get(reporter)?.record;
    return record !== undefined && record.status !== "live";
  }

  /** We believe members about others. We also believe a leaving peer about other leaves: no other peer may have heard. */
  #isReporter(from: string, { status }: MemberRecord): boolean {
    const { table } = this.#context;
    if (table.live(from) !== undefined) return true;
    return status === "left" && table.get(from)?.record.status === "left";
  }

  /** Returns whether it was new. */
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
    // Against a member that answers us, such a claim is worth no more than a suspicion that nobody confirms.
    const isWeak = isUnconfirmed && from !== undefined && this.#isAnswering(record.address, now);
    const graceMs = isWeak ? Math.max(usualMs, timing.maxSuspicionMs) : usualMs;
    const held = this.#failureReports.hold({ record, from, isDoubted, reason }, now, graceMs);
    if (held === "too-many") rejections.add("too-many-failure-reports", from ?? record.address);
    if (held !== "held") return false;
    if (from !== undefined) this.#tellSubject(record);
    // Its latest ack may be many turns old.
    if (isWeak) this.#context.prober.probe(record.address, now);
    const known = table.get(record.address)?.record ?? record;
    const atMs = record.status === "left" ? now + OWN_WORD_MS : now;
    if (passOn) rumors.add(wholeRecord(mergeRecords(known, record)), from, true, atMs);
    return true;
  }

  /** The origin may have told all peers except the subject, which can refute the claim. */
  #tellSubject(record: MemberRecord): void {
    const subject = this.#context.links.readyTo(record.address);
    if (subject !== undefined) this.#context.control.sendRecord(subject, record, true);
  }

  /** A peer that sent us our current record need not be sent it. */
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
