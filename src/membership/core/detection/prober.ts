// Sends probes: it picks the link and the timeout, and reports the outcome. Other modules decide which members to
// probe.

import {
  DIAL_PATIENCE_MS,
  JOIN_PROBE_PERIODS,
  NEWCOMER_MS,
} from "../../../base/core/timing/native-timing.js";
import type { LinkEnded } from "../links/facts.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import type { Newcomers } from "../overlay/newcomers.js";
import type { ProbeAnswer } from "../replication/exchange-frames.js";
import { isMember } from "../table/member-views.js";
import type { TableChange } from "../table/membership-table.js";
import type { LocalHealth } from "./local-health.js";
import { PendingProbes } from "./pending-probes.js";

/**
 * How many ping periods to wait after a late ack before probing a slow member again. If every peer probed it in every
 * period, the probes alone would sustain the congestion.
 */
const RECHECK_PERIODS = 4;

export interface ProberContext extends ModuleContext<"table" | "peerStatistics" | "links"> {
  readonly control: LinkControl;
  readonly newcomers: Newcomers;
  readonly health: LocalHealth;
}

/** Probes other members, and records whether and how fast they answer. */
export class Prober implements Module {
  /** The number of exchanges in which a witness had the same member list as this peer. */
  matchCount = 0;
  readonly pending = new PendingProbes();
  readonly #context: ProberContext;

  readonly frames: FrameHandlers = {
    "probe-answer": (link, answer, now) => this.#onAnswer(link, answer, now),
  };

  readonly facts: FactHandlers = {
    exchange: ({ link, address }, now) => this.probeOver(link, address, true, now),
    period: (_, now) => this.#recheckCongestion(now),
    linked: ({ link, hello, isFirst }, now) => {
      if (isFirst && link.isOutbound) this.#noteDelay(hello.address, now - link.openedAtMs, now);
    },
    "link-ended": (ended) => this.#onLinkEnded(ended),
    "member-changed": ({ change }, now) => this.#onMemberChanged(change, now),
    stalled: ({ durationMs }) =>
      this.pending.onStall(durationMs, this.#context.timing.probeTimeoutMs),
  };

  constructor(context: ProberContext) {
    this.#context = context;
  }

  /** Probes a member, over a new link if there is none. Returns false if that link cannot be opened now. */
  probe(address: string, now: number): boolean {
    const { control } = this.#context;
    // During congestion, keep at most one probe in flight to a slow member.
    if (control.congestion.extraWaitMsFor(address) > 0 && this.pending.isProbing(address))
      return true;
    const link = control.linkTo(address, now);
    if (link !== undefined) this.probeOver(link, address, false, now);
    return link !== undefined;
  }

  /**
   * Probes a member over the given link. If `isExchange` is true, the probe carries the fingerprint of our member list,
   * so that the two lists are compared too.
   */
  probeOver(link: LinkState, address: string, isExchange: boolean, now: number): void {
    const { table, counters, control } = this.#context;
    link.usedAtMs = now;
    const timeoutMs = this.#timeoutMs(address, link, now);
    const { seq } = this.pending.begin(address, link, isExchange, timeoutMs, now);
    counters.probesSent += 1;
    const fingerprint = isExchange ? table.fingerprint : undefined;
    control.ask(link, { type: "probe", seq, fingerprint }, timeoutMs, now);
  }

  nextAtMs(): number {
    return this.pending.nextAtMs();
  }

  /**
   * Handles the probes that have timed out. If a probe's link has received nothing since the probe was sent, the link's
   * miss count is increased, so that the link is eventually replaced.
   */
  onTimeout(now: number): void {
    const { links, control } = this.#context;
    for (const { address, linkId, sentAtMs } of this.pending.takeMissed(now)) {
      const link = links.get(linkId);
      if (link !== undefined && this.#leadsToEarlierProcess(link)) {
        // The link leads to an earlier process of the member, whose host vanished without closing the link. Close it,
        // and do not count the probe as missed, because the member's current process never received the probe.
        control.close(link, "its process has ended");
        continue;
      }
      if (link !== undefined && link.heardAtMs <= sentAtMs) link.missed += 1;
      this.#onMissed(address, sentAtMs);
    }
  }

  #timeoutMs(address: string, { isReady }: LinkState, now: number): number {
    const { timing, health, newcomers, control } = this.#context;
    const timeoutMs = Math.max(
      timing.probeTimeoutMs * health.factor,
      control.congestion.extraWaitMsFor(address),
    );
    // Allow a longer timeout for the member through which we are joining. When many peers join through that member at
    // once, they would otherwise all suspect it and redial it.
    if (newcomers.joiningThrough(now) === address) {
      return Math.max(timeoutMs, Math.min(NEWCOMER_MS, JOIN_PROBE_PERIODS * timing.pingPeriodMs));
    }
    return isReady ? timeoutMs : Math.max(timeoutMs, DIAL_PATIENCE_MS);
  }

  #onAnswer(link: LinkState, answer: ProbeAnswer, now: number): void {
    const { table, peerStatistics, newcomers, counters, outbox } = this.#context;
    const probe = this.pending.end(answer.seq, link.id);
    const { address } = link;
    if (probe === undefined || address === undefined) return;
    const { sentAtMs, isExchange } = probe;
    const isTimely = !probe.isMissed;
    if (isTimely) counters.probesTimely += 1;
    if (this.#remembers(probe.address)) {
      const roundTripMs = probe.isOnReadyLink ? now - sentAtMs : undefined;
      peerStatistics.onAnswered(probe.address, roundTripMs, isTimely);
    }
    this.#noteDelay(address, now - sentAtMs, now);
    this.pending.noteOutcome(probe, answer.comparison.type);
    table.onReached(address);
    // The answering member has the same member list as we do. So the members that we marked as unreachable are still
    // live, because its list would otherwise show them as failed. Clear those marks.
    if (isExchange && answer.comparison.type === "same" && table.isWitness(address)) {
      if (isTimely) this.matchCount += 1;
      // A one-off peer keeps members marked as unreachable, because the matching list may come from a replica that is
      // also cut off.
      if (table.isWitness(table.own.address)) table.setAllReachable();
      newcomers.onAgreed(now);
    }
    outbox.report({
      type: "probe-answered",
      link,
      address,
      answer,
      sentAtMs,
      isExchange,
      isTimely,
    });
  }

  #noteDelay(address: string, tookMs: number, now: number): void {
    const { control, links } = this.#context;
    const wasSlow = control.congestion.isSlow(address);
    control.congestion.onAnswer(address, tookMs, now);
    if (wasSlow || !control.congestion.isSlow(address)) return;
    // The member has just been classified as slow. Probe it immediately: if it had only paused, a fast ack clears that
    // classification within a round trip.
    const link = links.to(address);
    if (link !== undefined) this.probeOver(link, address, false, now);
  }

  /**
   * Probes a slow member periodically during congestion, because only an ack from a slow member can show that the
   * congestion has ended.
   */
  #recheckCongestion(now: number): void {
    const { congestion } = this.#context.control;
    if (now - congestion.lateAtMs < RECHECK_PERIODS * this.#context.timing.pingPeriodMs) return;
    const address = congestion.isSeen ? congestion.slowMembers.at(-1) : undefined;
    if (address !== undefined) this.probe(address, now);
  }

  #onMissed(address: string, sentAtMs: number): void {
    const { peerStatistics, counters, outbox } = this.#context;
    counters.probesLate += 1;
    if (this.#remembers(address)) peerStatistics.onMissed(address);
    outbox.report({ type: "probe-missed", address, sentAtMs });
  }

  #onLinkEnded({ link, end }: LinkEnded): void {
    // If we refused the link ourselves, leave its probes pending, so that they time out and count as missed.
    if (end === "rejected") return;
    const { links, outbox } = this.#context;
    const isBroken = end !== "goodbye";
    for (const { address, isMissed, sentAtMs } of this.pending.endAllOn(link.id)) {
      if (isMissed) continue;
      const isLinked = !isBroken || links.to(address) !== undefined;
      if (end === "timed-out") this.#onMissed(address, sentAtMs);
      else outbox.report({ type: "probe-lost", address, isBroken, isLinked });
      // If the link was closed gracefully, report only one lost probe, because a single retry is enough.
      if (!isBroken) return;
    }
  }

  /**
   * When a member is reported to have restarted, probes our existing link to that member to see whether its previous
   * process is gone. The link is not simply closed, because the report may be false.
   */
  #onMemberChanged({ address, before, after }: TableChange, now: number): void {
    if (after === undefined || before === undefined || after.generation <= before.generation)
      return;
    const link = this.#context.links.readyTo(address);
    if (link !== undefined) this.probeOver(link, address, false, now);
  }

  /**
   * Whether the link was opened with an earlier process of the member, which has restarted since according to the
   * membership table.
   */
  #leadsToEarlierProcess({ address, generation, isReady }: LinkState): boolean {
    const record = address === undefined ? undefined : this.#context.table.get(address)?.record;
    return isReady && record !== undefined && generation < record.generation;
  }

  #remembers(address: string): boolean {
    return isMember(this.#context.table.get(address)?.record);
  }
}
