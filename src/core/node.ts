// The protocol as a pure state machine. It gets an input and the time, and returns effects. This file lists the inputs and
// the timers, and names the part that handles each. docs/PROTOCOL.md states the rules.

import type { PeerInfo } from "./base/record.js";
import type { Frame, Hello } from "./links/frames.js";
import type { LinkState } from "./links/link-table.js";
import { withCapabilities } from "./membership/capabilities.js";
import { deadRecord } from "./membership/member-record.js";
import { wholeRecord, writeInfo } from "./membership/own-member.js";
import type { NodeEffect, NodeInput } from "./node-io.js";
import type { NodeOptions } from "./node-options.js";
import { NodeServices } from "./node-services.js";
import { NodeView } from "./node-view.js";
import type { ProbeAnswer } from "./replication/exchange-frames.js";
import { announceLeave } from "./self/leave-announcement.js";
import { Stalls } from "./self/stalls.js";

/** One peer's knowledge of its cluster, and what it does next. */
export class Node extends NodeView {
  readonly #parts: NodeServices;
  readonly #stalls: Stalls;

  constructor(options: NodeOptions, now: number) {
    const parts = new NodeServices(options, now);
    super(parts);
    this.#parts = parts;
    this.#stalls = new Stalls(parts);
  }

  // Inputs from the application.

  /** Writes our info, and sends it as a rumor. */
  updateInfo(info: PeerInfo, now: number): void {
    this.#enter(now);
    const waiting = this.#parts.rumors.waiting(this.#parts.address);
    const { record, sent } = writeInfo(
      this.#parts.table.own,
      withCapabilities(info, this.#parts.limits),
    );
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

  /** Removes a dead member from our list and, by a rumor, from all others. */
  forget(address: string, now: number): void {
    const record = this.#parts.table.get(address)?.record;
    if (record === undefined || address === this.#parts.address || this.lists(address)) return;
    this.#enter(now);
    // The tombstone outlasts those of others, so that nobody learns the member again from them.
    const expiresAt = Math.max(record.expiresAt, this.#parts.wallClock.expiry(now));
    this.#parts.updates.tell(deadRecord(record, "forgotten", expiresAt), now);
  }

  /** Asks a member for its links; ends with a `links-told` or `links-untold` effect of that id. */
  askLinks(id: number, address: string, timeoutMs: number, now: number): void {
    this.#enter(now);
    this.#parts.inquiries.ask(id, address, timeoutMs, now);
  }

  /**
   * Opens a link to that member for requests, or keeps the present one from closing as idle. Each link has one `link-ready`
   * effect.
   */
  useLink(address: string, now: number): void {
    this.#enter(now);
    const link = this.#parts.control.linkTo(address, now);
    if (link !== undefined) link.usedAtMs = now;
  }

  /** True until we know whether a legacy peer listens at a seed's address. */
  isUntriedSeed(address: string): boolean {
    return this.#parts.seeds.isUntried(address);
  }

  /** A legacy peer answered at a seed's address, or `failure` says why none did. */
  onSeedTried(address: string, failure: string | undefined, now: number): void {
    this.#parts.seeds.onTried(address, failure, now);
  }

  /** Tells all linked peers that a legacy peer does not answer us. Each then probes it itself. */
  tellSilentLegacyPeer(address: string): void {
    for (const to of this.#parts.links.readyAddresses()) {
      const link = this.#parts.links.readyTo(to);
      if (link !== undefined) this.#parts.control.send(link, { type: "silent-original", address });
    }
  }

  /** Raises our version, because a legacy peer deleted us. It knows no incarnations. */
  raiseVersion(version: number, now: number): void {
    this.#parts.selfCorrection.raiseVersion(version, now);
  }

  /**
   * Finds out which dialect an address speaks; ends with a `dialect` effect. `isRemembered`: the address comes from
   * memory, so its present owner may belong to another cluster.
   */
  findDialect(address: string, isRemembered: boolean, now: number): void {
    this.#parts.control.open(address, { type: "dialect", isRemembered }, true, now);
  }

  /** Announces our leave; ends with a `leave-ended` effect. */
  leave(now: number): void {
    if (this.isLeaving) return;
    this.#enter(now);
    this.#parts.seeds.end();
    announceLeave(this.#parts, now);
  }

  /**
   * The wall clock jumped by `byMs` against the monotonic clock. Somebody set it, or the machine slept.
   */
  onClockStep(byMs: number, now: number): void {
    this.#parts.absence.onStep(byMs, now);
    if (byMs > 0) this.#parts.detector.onSlept(now);
    this.#parts.clockComparison.onStep(byMs, now);
    this.#parts.selfCorrection.warnOfClock(now);
  }

  // Inputs from the network.

  /** Takes a frame, the start or end of a link, or the result of an effect. */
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
      this.#parts.exchangeSchedule.nextAtMs(),
      this.#parts.reconnects.nextAtMs(now),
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

  /** Returns the effects since the last call, in order. */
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
    this.#parts.exchangeSchedule.onTimeout(now);
    this.#parts.reconnects.onTimeout(now);
    this.#parts.detector.onTimeout(now);
    this.#parts.inquiries.onTimeout(now);
    this.#parts.updates.onTimeout(now);
    this.#parts.seeds.onTimeout(now);
    this.#parts.reconnects.onDialTimeout(now);
    this.#maintain(now);
  }

  /** Keeps the links to our neighbours, unless we are leaving, or have yielded our address. */
  #maintain(now: number): void {
    if (!this.isLeaving && !this.#parts.addressConflict.hasYielded)
      this.#parts.neighbourLinks.maintain(now);
  }

  /** Every input passes here, so that the peer notices its own stalls. */
  #enter(now: number): void {
    this.#parts.now = now;
    this.#stalls.onInput(now);
  }

  #onPingPeriodTimeout(now: number): void {
    const { pingPeriodMs } = this.#parts.timing;
    // A lone peer gets no acks, so timely timers restore its local health.
    const isTimely = now - this.#stalls.untilMs > pingPeriodMs;
    if (this.liveCount === 1 && isTimely) this.#parts.health.onTimely();
    const missedPeriods = Math.floor((now - this.#parts.pingAtMs) / pingPeriodMs);
    this.#parts.pingAtMs += (missedPeriods + 1) * pingPeriodMs;
    this.#parts.control.closeIdle(now);
    this.#parts.handshake.goOnWithSeeds(now);
    this.#parts.handshake.dialUnclassed(now);
    this.#parts.newcomers.onPeriod(now);
    this.#parts.detector.onPeriod(now);
    this.#parts.refutation.onPeriod(now);
    this.#parts.clockComparison.onPeriod(now);
    this.#parts.exchangeSchedule.onPeriod(now);
  }

  // Dispatch of frames.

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

  /** True for a request beyond the link's rate, which we drop. */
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
