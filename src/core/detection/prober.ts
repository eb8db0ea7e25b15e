// Starts exchanges and probes: picks the link and the timeout, and passes on the outcome.

import type { NodeCounters } from "../base/counters.js";
import {
  DIAL_PATIENCE_MS,
  type NativeTiming,
  NEWCOMER_MS,
  TAUGHT_PERIODS,
} from "../base/native-timing.js";
import type { Frame } from "../links/frames.js";
import { isHung, type LinkState, type LinkTable } from "../links/link-table.js";
import type { NeighbourLinks } from "../links/neighbour-links.js";
import type { MemberRecord } from "../membership/member-record.js";
import { isMember } from "../membership/member-views.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { PeerStatistics } from "../membership/peer-statistics.js";
import type { ProbeAnswer } from "../replication/exchange-frames.js";
import type { Exchanges } from "../replication/exchanges.js";
import type { Refutation } from "../self/refutation.js";
import type { Newcomers } from "../updates/newcomers.js";
import type { Detector } from "./detector.js";
import type { ExchangePartner } from "./exchange-partner.js";
import type { LocalHealth } from "./local-health.js";
import type { PendingProbe, Probes } from "./pending-probes.js";

/** The dependencies of {@link Prober}. */
export interface ProberContext {
  readonly table: MembershipTable;
  readonly links: LinkTable;
  readonly probes: Probes;
  readonly exchanges: Exchanges<MemberRecord>;
  readonly health: LocalHealth;
  readonly counters: NodeCounters;
  readonly exchangePartner: ExchangePartner;
  readonly peerStatistics: PeerStatistics;
  readonly detector: Detector;
  readonly refutation: Refutation;
  readonly newcomers: Newcomers;
  readonly neighbourLinks: NeighbourLinks;
  readonly timing: NativeTiming;
  /** The link to a member, opened if there is none. */
  linkTo(address: string, now: number): LinkState | undefined;
  send(link: LinkState, frame: Frame): void;
  readonly control: { close(link: LinkState, reason: string): void };
}

/** Probes others, and notes how they answer. */
export class Prober {
  readonly #context: ProberContext;

  constructor(context: ProberContext) {
    this.#context = context;
  }

  /** Probes a member. Includes an exchange if one is wanted and none is running. */
  probe(address: string, wantsExchange: boolean, now: number): void {
    const { exchanges, linkTo } = this.#context;
    const link = linkTo(address, now);
    if (link === undefined) return;
    this.probeOver(link, address, wantsExchange && !exchanges.isBusy(link, now), now);
  }

  /** Checks that somebody is at the other end of our link to that member, if there is one. */
  probeIfLinked(address: string, now: number): void {
    const link = this.#context.links.readyTo(address);
    if (link !== undefined) this.probeOver(link, address, false, now);
  }

  /** Probes a member over that link; with an exchange, the lists are compared too. */
  probeOver(link: LinkState, address: string, isExchange: boolean, now: number): void {
    const { table, probes, counters, send } = this.#context;
    link.usedAtMs = now;
    const { seq } = probes.begin(
      address,
      link,
      isExchange,
      this.#timeoutMs(address, link, now),
      now,
    );
    counters.probesSent += 1;
    send(link, { type: "probe", seq, fingerprint: isExchange ? table.fingerprint : undefined });
  }

  /** Starts an exchange on a link, unless one is already running there. */
  compareOver(link: LinkState, address: string, now: number): void {
    const { exchanges, probes } = this.#context;
    const isUnderWay = exchanges.isBusy(link, now) || probes.isComparingOn(link.id);
    if (!isUnderWay) this.probeOver(link, address, true, now);
  }

  #timeoutMs(address: string, { isReady }: LinkState, now: number): number {
    const { timing, health, newcomers } = this.#context;
    const timeoutMs = timing.probeTimeoutMs * health.factor;
    // Otherwise peers that all join through this member at once would suspect it, and each would redial it.
    if (newcomers.teacher(now) === address) {
      return Math.max(timeoutMs, Math.min(NEWCOMER_MS, TAUGHT_PERIODS * timing.pingPeriodMs));
    }
    return isReady ? timeoutMs : Math.max(timeoutMs, DIAL_PATIENCE_MS);
  }

  /** Handles an ack. Returns the sender's address, or undefined if we sent no such probe. */
  onAnswer(link: LinkState, answer: ProbeAnswer, now: number): string | undefined {
    const { table, probes, counters, exchangePartner, detector, refutation, newcomers } =
      this.#context;
    const probe = probes.end(answer.seq, link.id);
    const { address } = link;
    if (probe === undefined || address === undefined) return undefined;
    exchangePartner.onAnswered(address, now);
    this.#noteAnswer(probe, now);
    probes.noteOutcome(probe, answer.comparison.type);
    table.setUnreachable(address, false);
    // Our table equals another's, so the members that we could not reach are live: it would hold them as dead.
    const isAgreed = probe.isExchange && answer.comparison.type === "same";
    if (isAgreed) {
      table.setAllReachable();
      newcomers.onAgreed(now);
    }
    if (probe.isMissed) {
      detector.onLate(address, now);
    } else {
      counters.probesTimely += 1;
      detector.onTimely(address, probe.sentAtMs, now);
      refutation.onTimely(address, now);
    }
    return address;
  }

  #noteAnswer({ address, sentAtMs, isOnReadyLink, isMissed }: PendingProbe, now: number): void {
    const { peerStatistics } = this.#context;
    if (!this.#remembers(address)) return;
    peerStatistics.onAnswered(address, isOnReadyLink ? now - sentAtMs : undefined, !isMissed);
  }

  /** Handles the probes that have timed out. A link that receives nothing at all is replaced. */
  onTimeout(now: number): void {
    const { links, probes, neighbourLinks, control } = this.#context;
    for (const { address, linkId, sentAtMs } of probes.takeMissed(now)) {
      const link = links.get(linkId);
      if (link !== undefined && this.#isOfFormerBoot(link)) {
        // A machine that vanishes does not close its links. This is no miss: the new boot never got the probe.
        control.close(link, "its process has ended");
        continue;
      }
      if (link !== undefined && link.heardAtMs <= sentAtMs) {
        link.missed += 1;
        if (isHung(link)) neighbourLinks.hurry(now);
      }
      this.onMissed(address, now);
    }
  }

  /** Whether the link leads to an earlier boot than the listed one. */
  #isOfFormerBoot({ address, generation, isReady }: LinkState): boolean {
    const record = address === undefined ? undefined : this.#context.table.get(address)?.record;
    return isReady && record !== undefined && generation < record.generation;
  }

  /** A member did not answer in time. */
  onMissed(address: string, now: number): void {
    const { peerStatistics, counters, detector, refutation } = this.#context;
    counters.probesLate += 1;
    refutation.onMissed(address, now);
    if (this.#remembers(address)) peerStatistics.onMissed(address);
    detector.onMissed(address, now);
  }

  #remembers(address: string): boolean {
    return isMember(this.#context.table.get(address)?.record);
  }
}
