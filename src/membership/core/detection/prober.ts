// Sends probes: picks the link and the timeout, and reports the outcome. Other modules choose the members.

import {
  DIAL_PATIENCE_MS,
  JOIN_PROBE_PERIODS,
  NEWCOMER_MS,
} from "../../../base/core/native-timing.js";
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

/** The pause after a late answer. A probe from every peer in each period would itself keep a congestion going. */
const RECHECK_PERIODS = 4;

/** The dependencies of {@link Prober}. */
export interface ProberContext extends ModuleContext<"table" | "peerStatistics" | "links"> {
  readonly control: LinkControl;
  readonly newcomers: Newcomers;
  readonly health: LocalHealth;
}

/** Probes others, and notes how they answer. */
export class Prober implements Module {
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
    // In congestion, one probe at a time is enough.
    if (control.congestion.patienceWith(address) > 0 && this.pending.isProbing(address))
      return true;
    const link = control.linkTo(address, now);
    if (link !== undefined) this.probeOver(link, address, false, now);
    return link !== undefined;
  }

  /** Probes a member over that link; with an exchange, the lists are compared too. */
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

  /** Handles the probes that have timed out. A link that receives nothing at all is replaced. */
  onTimeout(now: number): void {
    const { links, control } = this.#context;
    for (const { address, linkId, sentAtMs } of this.pending.takeMissed(now)) {
      const link = links.get(linkId);
      if (link !== undefined && this.#isOfFormerBoot(link)) {
        // A machine that vanishes does not close its links. This is no miss: the new boot never got the probe.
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
      control.congestion.patienceWith(address),
    );
    // Otherwise peers that all join through this member at once would suspect it, and each would redial it.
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
    table.setUnreachable(address, false);
    // Our table equals another's, so the members that we could not reach are live: it would hold them as dead.
    if (isExchange && answer.comparison.type === "same") {
      table.setAllReachable();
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
    // If the member has only paused, this clears it within a round trip.
    const link = links.to(address);
    if (link !== undefined) this.probeOver(link, address, false, now);
  }

  /** Only a slow member's ack can show that a congestion is over. */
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
    // The probes on a link that we refused run into their timeout.
    if (end === "rejected") return;
    const { links, outbox } = this.#context;
    const isBroken = end !== "goodbye";
    for (const { address, isMissed, sentAtMs } of this.pending.endAllOn(link.id)) {
      if (isMissed) continue;
      const isLinked = !isBroken || links.to(address) !== undefined;
      if (end === "timed-out") this.#onMissed(address, sentAtMs);
      else outbox.report({ type: "probe-lost", address, isBroken, isLinked });
      // One repeat is enough for a link that was closed on purpose.
      if (!isBroken) return;
    }
  }

  /** Others may report a restart that did not happen, so we probe the link to the earlier boot instead of closing it. */
  #onMemberChanged({ address, before, after }: TableChange, now: number): void {
    if (after === undefined || before === undefined || after.generation <= before.generation)
      return;
    const link = this.#context.links.readyTo(address);
    if (link !== undefined) this.probeOver(link, address, false, now);
  }

  /** Whether the link leads to an earlier boot than the listed one. */
  #isOfFormerBoot({ address, generation, isReady }: LinkState): boolean {
    const record = address === undefined ? undefined : this.#context.table.get(address)?.record;
    return isReady && record !== undefined && generation < record.generation;
  }

  #remembers(address: string): boolean {
    return isMember(this.#context.table.get(address)?.record);
  }
}
