// The protocol as a pure state machine: it is told what happened and what time it is, and says what to do. Here is what
// comes in, and which part deals with it; docs/ALGORITHM.md tells the rules.

import {
  FAR_EXCHANGE_PERIODS,
  FIRST_CATCH_UP_PERIODS,
  RECONNECTING,
} from "./base/detection-timing.js";
import { randomIndex } from "./base/random.js";
import type { PeerInfo } from "./base/record.js";
import type { Frame, Hello } from "./links/frames.js";
import { isHung, type LinkState } from "./links/link-table.js";
import { deadRecord } from "./membership/member-record.js";
import { wholeRecord, writeInfo } from "./membership/own-member.js";
import type { NodeEffect, NodeInput } from "./node-messages.js";
import type { NodeOptions } from "./node-options.js";
import { NodeServices } from "./node-services.js";
import { NodeView } from "./node-view.js";
import type { ProbeAnswer } from "./replication/exchange-frames.js";
import { Stalls } from "./self/stalls.js";

/** One peer's knowledge of its cluster, and what it does next. */
export class Node extends NodeView {
  readonly #parts: NodeServices;
  /** When a newcomer exchanges once more beside its periods, and after how long it does again. */
  #catchUp: { atMs: number; waitMs: number };
  #periods: number;
  #reconnectAtMs: number;
  readonly #stalls: Stalls;

  constructor(options: NodeOptions, now: number) {
    const parts = new NodeServices(options, now);
    super(parts);
    this.#parts = parts;
    this.#stalls = new Stalls(parts);
    const { random } = options;
    const { pingPeriodMs, reconnectPeriodMs } = parts.timing;
    const waitMs = pingPeriodMs * FIRST_CATCH_UP_PERIODS;
    this.#catchUp = { atMs: now + (1 + random()) * waitMs, waitMs };
    this.#periods = randomIndex(FAR_EXCHANGE_PERIODS, random);
    this.#reconnectAtMs = now + random() * reconnectPeriodMs;
    this.#seekFormer(now);
  }

  // What the application does.

  /** Writes our info; it is on its way at once. */
  updateInfo(info: PeerInfo, now: number): void {
    this.#enter(now);
    const waiting = this.#parts.rumors.waiting(this.#parts.address);
    const { record, sent } = writeInfo(this.#parts.table.own, info);
    this.#parts.table.merge(record);
    const update = waiting === undefined ? sent : wholeRecord(record);
    this.#parts.rumors.add(update, undefined, false, now);
    this.#parts.event({ type: "member-updated", member: this.self });
  }

  /** Adds a seed and dials it at once. Returns false when there are too many. */
  addSeed(seed: string, now: number): boolean {
    this.#enter(now);
    return this.#parts.seeds.add(seed, now);
  }

  /** Takes a member that is dead off all lists: ours and, as that spreads, those of the others. */
  forget(address: string, now: number): void {
    const record = this.#parts.table.get(address)?.record;
    if (record === undefined || address === this.#parts.address || this.lists(address)) return;
    this.#enter(now);
    // It outlasts what others hold of the member, so that nobody learns it again from them.
    const expiresAt = Math.max(record.expiresAt, this.#parts.wallClock.expiry(now));
    this.#parts.updates.tell(deadRecord(record, "forgotten", expiresAt), now);
  }

  /** Asks a member for its links; ends with a `links-told` or `links-untold` effect of that id. */
  askLinks(id: number, address: string, timeoutMs: number, now: number): void {
    this.#enter(now);
    this.#parts.inquiries.ask(id, address, timeoutMs, now);
  }

  /**
   * For what is built on membership: sees to a link to that member, and that it is not closed for want of
   * use. There may be none at present; one that is there, or comes to be, was or will be told by a
   * `link-ready` effect.
   */
  useLink(address: string, now: number): void {
    this.#enter(now);
    const link = this.#parts.control.linkTo(address, now);
    if (link !== undefined) link.usedAtMs = now;
  }

  /** True while it is to be found out whether a peer of the seed dialect is at an address of a seed. */
  isUntriedSeed(address: string): boolean {
    return this.#parts.seeds.isUntried(address);
  }

  /** A peer of the seed dialect is at an address of a seed, or none is, for that reason. */
  onSeedTried(address: string, failure: string | undefined, now: number): void {
    this.#parts.seeds.onTried(address, failure, now);
  }

  /** Tells those whom we are linked to that an original does not answer us: they ask it themselves. */
  tellSilentLegacyPeer(address: string): void {
    for (const to of this.#parts.links.readyAddresses()) {
      const link = this.#parts.links.readyTo(to);
      if (link !== undefined) this.#parts.control.send(link, { type: "silent-original", address });
    }
  }

  /** Raises our version: others hold us dead who know no incarnations. */
  raiseVersion(version: number, now: number): void {
    this.#parts.selfCorrection.raiseVersion(version, now);
  }

  /**
   * Finds out which dialect an address speaks; ends with a `dialect` effect. `isRemembered`: nobody told us of it now,
   * so that whoever is there may be of another cluster.
   */
  findDialect(address: string, isRemembered: boolean, now: number): void {
    this.#parts.control.open(address, { type: "dialect", isRemembered }, true, now);
  }

  /** Tells the others that we go; ends with a `leave-ended` effect. */
  leave(now: number): void {
    if (this.isLeaving) return;
    this.#enter(now);
    this.#parts.seeds.end();
    this.#parts.updates.tell(
      { ...this.#parts.table.own, status: "left", expiresAt: this.#parts.wallClock.expiry(now) },
      now,
    );
    // Whoever sees a link of ours end has heard why before, neighbour or not: who joined through us just now lists
    // us, and is not on our list yet; and one that was declared failed, and answers us, may list us too.
    const told = this.#parts.links.readyAddresses().filter((address) => this.#isPresent(address));
    this.#parts.updates.flushTo(this.#parts.links.readyAddresses(), now);
    this.#parts.leaving.begin(
      told,
      this.#parts.probes.nextSeq(),
      now + this.#parts.timing.leaveTimeoutMs,
    );
    for (const address of told) {
      const link = this.#parts.links.to(address);
      // Where nothing comes back on a link, what was said on it is not heard either.
      if (link === undefined || isHung(link)) this.#parts.selfCorrection.tellOfLeaving([address]);
      // Answered after what was sent before it.
      else this.#parts.prober.probe(address, false, now);
    }
    this.#parts.leaving.endIfTold();
  }

  /** Whether somebody is at the other end of our link to that member, as far as we know. */
  #isPresent(address: string): boolean {
    const { table, newcomers } = this.#parts;
    const status = (table.get(address)?.record ?? newcomers.leftLately(address))?.status ?? "live";
    return (
      status === "live" || (status === "failed" && this.#parts.links.readyTo(address) !== undefined)
    );
  }

  /**
   * This machine's clock went ahead by that much of the one that `now` is on, or back where below 0: it
   * was set, or the machine slept and `now` stood still.
   */
  onClockStep(byMs: number, now: number): void {
    this.#parts.absence.onStep(byMs, now);
    if (byMs > 0) this.#parts.detector.onSlept(now);
    this.#parts.clockComparison.onStep(byMs, now);
    this.#parts.selfCorrection.warnOfClock(now);
  }

  // Inputs.

  /** Takes in one message, or the end of something that was asked for. */
  handle(input: NodeInput, now: number): void {
    this.#enter(now);
    switch (input.type) {
      case "link-accepted":
        this.#parts.control.onAccepted(input.linkId, now);
        break;
      case "frame":
        if (input.remoteIp !== undefined)
          this.#parts.links.setRemoteIp(input.linkId, input.remoteIp);
        this.#onFrame(input.linkId, input.frame, now);
        break;
      case "link-ended":
        this.#parts.control.onEnded(input.linkId, input.end, input.reason, now);
        break;
      case "port-probe-ended":
        this.#parts.detector.onPortProbe(input.address, input.outcome, now);
        break;
      case "seed-resolved":
        this.#parts.seeds.onResolved(input, now);
        break;
      default:
        input satisfies never;
    }
    this.#maintain(now);
    this.#parts.leaving.endIfTold();
    for (const rejection of this.#parts.rejections.take()) {
      this.#parts.effects.push({ type: "rejected", rejection });
    }
  }

  // Timers.

  /** When {@link onTimeout} has something to do; undefined for never. A call before is a no-op. */
  nextTimeoutMs(now: number): number | undefined {
    this.#stalls.dueAtMs = this.hasLeft ? Number.POSITIVE_INFINITY : this.#nextAtMs(now);
    return this.hasLeft ? undefined : this.#stalls.dueAtMs;
  }

  #nextAtMs(now: number): number {
    if (this.#parts.addressConflict.hasYielded) return this.#parts.addressConflict.nextAtMs();
    if (this.isLeaving) {
      return Math.min(
        this.#parts.leaving.endsAtMs,
        this.#parts.rumors.flushAtMs ?? Number.POSITIVE_INFINITY,
      );
    }
    return Math.min(
      this.#parts.pingAtMs,
      this.#catchUp.atMs,
      // Without any dead there is no need to wake up for them; once one goes it may be long due,
      // which is not to be taken for a stall.
      this.#parts.table.deadCount + this.#parts.former.size > 0
        ? Math.max(now, this.#reconnectAtMs)
        : Number.POSITIVE_INFINITY,
      this.#parts.neighbourLinks.dueAtMs,
      this.#parts.rumors.flushAtMs ?? Number.POSITIVE_INFINITY,
      this.#parts.probes.nextAtMs(),
      this.#parts.detector.nextAtMs(),
      this.#parts.inquiries.nextAtMs(),
      this.#parts.updates.nextAtMs(),
      this.#parts.addressConflict.nextAtMs(),
      this.#parts.dials.nextAtMs(now) ?? Number.POSITIVE_INFINITY,
      this.#parts.seeds.nextAtMs() ?? Number.POSITIVE_INFINITY,
    );
  }

  /** Gives what is to be done since the last call, in order. */
  takeEffects(): readonly NodeEffect[] {
    const effects = this.#parts.effects;
    if (effects.length > 0) this.#parts.effects = [];
    return effects;
  }

  /** Does what has become due. */
  onTimeout(now: number): void {
    if (this.hasLeft) return;
    this.#enter(now);
    this.#parts.addressConflict.onTimeout(now);
    if (this.#parts.addressConflict.hasYielded && !this.isLeaving) return;
    const flushAtMs = this.#parts.rumors.flushAtMs;
    if (flushAtMs !== undefined && now >= flushAtMs) this.#parts.updates.flush(now);
    if (this.isLeaving) return this.#parts.leaving.onTimeout(now);
    this.#parts.prober.onTimeout(now);
    if (now >= this.#parts.pingAtMs) this.#onPingPeriodTimeout(now);
    if (now >= this.#catchUp.atMs) this.#onCatchUpTimeout(now);
    if (now >= this.#reconnectAtMs) this.#onReconnectTimeout(now);
    this.#parts.detector.onTimeout(now);
    this.#parts.inquiries.onTimeout(now);
    this.#parts.updates.onTimeout(now);
    this.#parts.seeds.onTimeout(now);
    this.#onDialTimeout(now);
    this.#maintain(now);
  }

  /** Keeps the links to our neighbours, unless we go, or have yielded our address. */
  #maintain(now: number): void {
    if (!this.isLeaving && !this.#parts.addressConflict.hasYielded)
      this.#parts.neighbourLinks.maintain(now);
  }

  /** Every way in: notices when this process, or its machine, stood still. */
  #enter(now: number): void {
    this.#parts.now = now;
    this.#stalls.onInput(now);
  }

  /** The exchange of a period: with the neighbour untouched for longest, now and then with another. */
  #onPingPeriodTimeout(now: number): void {
    const { pingPeriodMs } = this.#parts.timing;
    // Without others there are no answers that would show that our timers can be trusted again.
    const isTimely = now - this.#stalls.untilMs > pingPeriodMs;
    if (this.liveCount === 1 && isTimely) this.#parts.health.onTimely();
    const missedPeriods = Math.floor((now - this.#parts.pingAtMs) / pingPeriodMs);
    this.#parts.pingAtMs += (missedPeriods + 1) * pingPeriodMs;
    this.#parts.control.closeIdle(now);
    this.#parts.handshake.goOnWithSeeds(now);
    this.#parts.newcomers.onPeriod(now);
    this.#parts.detector.onPeriod(now);
    this.#parts.refutation.onPeriod(now);
    this.#parts.clockComparison.onPeriod(now);
    if (this.#parts.massJoin.postponedUntilMs(now) !== undefined) return;
    this.#periods += 1;
    const { exchangePartner, random } = this.#parts;
    const isFar = this.#periods % FAR_EXCHANGE_PERIODS === 0;
    const far = isFar ? exchangePartner.untouchedFar(random) : undefined;
    const address = far ?? exchangePartner.dueNeighbour(pingPeriodMs, now);
    if (address === undefined) return;
    if (far !== undefined) exchangePartner.touch(far, now);
    this.#parts.prober.probe(address, true, now);
  }

  /**
   * A newcomer was given a list on which others that came at the same time are missing, and nobody yet
   * has it as a neighbour whom he would tell. It asks again, ever more rarely, within its first period.
   */
  #onCatchUpTimeout(now: number): void {
    this.#catchUp.atMs = this.#parts.massJoin.postponedUntilMs(now) ?? now;
    if (now < this.#catchUp.atMs) return;
    const { waitMs } = this.#catchUp;
    const isLast = 2 * waitMs >= this.#parts.timing.pingPeriodMs;
    const atMs = isLast ? Number.POSITIVE_INFINITY : now + 2 * waitMs;
    this.#catchUp = { atMs, waitMs: 2 * waitMs };
    const address = this.#parts.exchangePartner.dueNeighbour(waitMs, now);
    if (address !== undefined) this.#parts.prober.probe(address, true, now);
  }

  /** Forgets who is dead for long, and looks whether one of the failed is back, where it is our turn. */
  #onReconnectTimeout(now: number): void {
    const { table, wallClock, dials, random, timing } = this.#parts;
    this.#reconnectAtMs = now + timing.reconnectPeriodMs;
    table.forgetExpired(wallClock.minutes(now));
    const failed = table.failed();
    // Each of the failed is dialled by a few at a time, however many there are that could.
    const share = (RECONNECTING * failed.length) / this.liveCount;
    const address = failed[randomIndex(failed.length, random)];
    if (address !== undefined && random() < share) dials.suggest(address, now);
    this.#seekFormer(now);
  }

  #seekFormer(now: number): void {
    const isAlone = this.liveCount <= 1;
    for (const address of this.#parts.former.take(isAlone, this.#parts.random, now)) {
      this.#parts.suggestDial(address, now);
    }
  }

  #onDialTimeout(now: number): void {
    for (;;) {
      const address = this.#parts.dials.take(now);
      if (address === undefined) return;
      if (this.#parts.links.readyTo(address) === undefined) {
        this.#parts.control.open(address, { type: "dial" }, true, now);
        continue;
      }
      // It reaches us; whether we reach it, its answer tells.
      this.#parts.dials.end(address);
      this.#parts.prober.probe(address, true, now);
    }
  }

  // Frames.

  #onFrame(linkId: number, frame: Frame, now: number): void {
    const link = this.#parts.links.get(linkId);
    if (link === undefined) return;
    link.heardAtMs = now;
    link.missed = 0;
    const answered = frame.type === "probe-answer" ? frame.seq : undefined;
    if (this.#parts.absence.onHeard(link, answered, now))
      this.#parts.selfCorrection.forgetOfOld(now);
    this.#parts.detector.onHeard(now);
    if (frame.type === "hello") return this.#parts.handshake.onHello(link, frame, now);
    if (!link.isReady) return this.#parts.control.refuse(link, "the first frame has to be a hello");
    if (!this.#asksTooMuch(link, frame, now)) this.#takeIn(link, frame, now);
  }

  #takeIn(link: LinkState, frame: Exclude<Frame, Hello>, now: number): void {
    switch (frame.type) {
      case "probe":
        this.#parts.exchanges.onProbe(link, frame, now);
        if (frame.fingerprint !== undefined && link.address !== undefined) {
          this.#parts.exchangePartner.onBegun(link.address, now);
        }
        break;
      case "probe-answer":
        this.#onProbeAnswer(link, frame, now);
        break;
      case "symbols-request":
        this.#parts.exchanges.onSymbolsRequest(link, frame);
        break;
      case "symbols":
        this.#parts.exchanges.onSymbols(link, frame);
        this.#parts.handshake.onSeedHeard(link, now);
        break;
      case "records-request":
        this.#parts.exchanges.onRecordsRequest(link, frame, now);
        break;
      case "records":
        this.#parts.exchanges.onRecords(link, frame, now);
        this.#parts.handshake.onSeedHeard(link, now);
        break;
      case "rumors":
        this.#parts.updates.onRumors(link, frame, now);
        break;
      case "indirect-probe":
        this.#parts.detector.onIndirectProbe(link, frame, now);
        break;
      case "indirect-result":
        this.#parts.detector.onIndirectResult(link, frame, now);
        break;
      case "links-request":
        this.#parts.inquiries.onRequest(link, frame, now);
        break;
      case "links":
        this.#parts.inquiries.onLinks(link, frame, now);
        break;
      case "silent-original":
        this.#parts.effects.push(frame);
        break;
      case "messages":
        link.usedAtMs = now;
        this.#parts.effects.push({ type: "messages", linkId: link.id, data: frame.data });
        break;
      case "goodbye":
        this.#parts.control.forget(link, frame.reason);
        this.#parts.effects.push({ type: "close-link", linkId: link.id });
        this.#parts.control.askElsewhere(link, now);
        break;
      default:
        frame satisfies never;
    }
  }

  /** True for a question that is not taken in, since that link asks too many. */
  #asksTooMuch({ id, address }: LinkState, { type }: Frame, now: number): boolean {
    const isPass = type === "symbols-request" || type === "records-request";
    const isQuestion = type === "indirect-probe" || type === "probe" || type === "silent-original";
    if (!isPass && !isQuestion) return false;
    const records = isPass ? this.#parts.table.fingerprint.count : 0;
    if (this.#parts.requestRates.take(id, records, now)) return false;
    this.#parts.rejections.add("frame-too-often", address ?? "");
    return true;
  }

  #onProbeAnswer(link: LinkState, answer: ProbeAnswer, now: number): void {
    const address = this.#parts.prober.onAnswer(link, answer, now);
    if (address === undefined) return;
    this.#parts.leaving.onAnswered(address, answer.seq);
    this.#parts.exchanges.onProbeAnswer(link, answer, now);
    this.#parts.handshake.onSeedHeard(link, now);
  }
}
