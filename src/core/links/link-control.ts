// Opens, uses and closes a peer's links. Other modules decide what to send on them.

import { parseAddress } from "../base/address.js";
import type { NodeCounters } from "../base/counters.js";
import type { Limits } from "../base/limits.js";
import type { RequestRates } from "../base/link-request-rates.js";
import type { NativeTiming } from "../base/native-timing.js";
import type { Detector } from "../detection/detector.js";
import type { ExchangePartner } from "../detection/exchange-partner.js";
import type { Probes } from "../detection/pending-probes.js";
import type { Prober } from "../detection/prober.js";
import type { ClusterIds } from "../discovery/cluster-ids.js";
import type { FormerMembers } from "../discovery/former-members.js";
import type { SeedDials } from "../discovery/seed-dials.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { LinkEndType, NodeEffect } from "../node-io.js";
import type { NodeView } from "../node-view.js";
import type { Exchanges } from "../replication/exchanges.js";
import type { AddressConflict } from "../self/address-conflict.js";
import type { Leaving } from "../self/leaving.js";
import type { WallClock } from "../self/wall-clock.js";
import type { Warnings } from "../self/warnings.js";
import type { Updates } from "../updates/updates.js";
import type { Frame, Hello } from "./frames.js";
import { OWN_CAPABILITIES, PROTOCOL_VERSION } from "./hello-validation.js";
import type { LinkInquiries } from "./link-inquiries.js";
import { careFor } from "./link-lifetime.js";
import type { LinkOutcome, LinkPurpose, LinkPurposes } from "./link-purposes.js";
import { isHung, type LinkState, type LinkTable } from "./link-table.js";
import type { NeighbourLinks } from "./neighbour-links.js";

/** The dependencies of {@link LinkControl}. */
export interface LinkControlContext {
  readonly address: string;
  readonly cluster: string;
  readonly clusterIds: ClusterIds;
  readonly detector: Detector;
  effects: NodeEffect[];
  readonly exchanges: Exchanges<MemberRecord>;
  readonly former: FormerMembers;
  readonly inquiries: LinkInquiries;
  readonly isMemoryWithoutIds: boolean;
  readonly exchangePartner: ExchangePartner;
  readonly leaving: Leaving;
  readonly limits: Limits;
  readonly links: LinkTable;
  readonly neighbourLinks: NeighbourLinks;
  now: number;
  readonly legacyPeers: () => readonly string[];
  readonly addressConflict: AddressConflict;
  readonly prober: Prober;
  readonly probes: Probes;
  readonly process: number;
  readonly purposes: LinkPurposes;
  readonly requestRates: RequestRates;
  readonly seeds: SeedDials;
  readonly table: MembershipTable;
  readonly timing: NativeTiming;
  readonly updates: Updates;
  readonly wallClock: WallClock;
  readonly counters: NodeCounters;
  readonly view: NodeView;
  readonly warnings: Warnings;
}

/** Opens and closes links. */
export class LinkControl {
  readonly #parts: LinkControlContext;

  constructor(parts: LinkControlContext) {
    this.#parts = parts;
  }

  /** Opens a link. With `exchange`, it also starts an exchange on it. */
  open(address: string, purpose: LinkPurpose, exchange: boolean, now: number): LinkState {
    const link = this.#parts.links.addOutbound(address, now);
    link.isMerging = this.#mergesBy(purpose, address) || this.#parts.seeds.leadsTo(address);
    this.#parts.purposes.set(link, purpose);
    this.#parts.counters.linksOpened += 1;
    const { linkTimeoutMs, seedTimeoutMs } = this.#parts.timing;
    const timeoutMs = purpose.type === "seed" ? seedTimeoutMs : linkTimeoutMs;
    const foundBy = purpose.type === "seed" ? parseAddress(purpose.seed)?.host : undefined;
    this.#parts.effects.push({ type: "open-link", linkId: link.id, address, timeoutMs, foundBy });
    this.send(link, this.hello(link));
    if (exchange) this.#parts.prober.probeOver(link, address, true, now);
    return link;
  }

  /**
   * Links to seeds merge clusters, and so do links to addresses from legacy peers, which know no clusters. Links to
   * remembered addresses do not. A peer with members but no id has met only versions without ids.
   */
  #mergesBy(purpose: LinkPurpose, address: string): boolean {
    if (purpose.type === "seed") return true;
    if (purpose.type === "dialect" && !purpose.isRemembered) return true;
    // Groups that restart apart from a snapshot without ids each draw one.
    if (this.#parts.isMemoryWithoutIds && this.#parts.former.has(address)) return true;
    return (
      this.#parts.clusterIds.isEmpty &&
      (this.#parts.view.liveCount > 1 || this.#parts.isMemoryWithoutIds)
    );
  }

  hello({ isMerging }: LinkState): Hello {
    return {
      type: "hello",
      cluster: this.#parts.cluster,
      address: this.#parts.address,
      generation: this.#parts.table.own.generation,
      minVersion: PROTOCOL_VERSION,
      maxVersion: PROTOCOL_VERSION,
      originals: this.#parts.legacyPeers(),
      clock: Math.floor(this.#parts.wallClock.wallMs(this.#parts.now)),
      process: this.#parts.process,
      clusterIds: this.#parts.clusterIds.all,
      isMerging,
      capabilities: OWN_CAPABILITIES,
    };
  }

  linkTo(address: string, now: number): LinkState | undefined {
    const held = this.#parts.links.to(address);
    if (held !== undefined && !isHung(held)) return held;
    if (
      this.#parts.neighbourLinks.isResting(address, now) &&
      !this.#parts.detector.isSuspected(address)
    )
      return held;
    return this.openOther(address, now) ?? held;
  }

  /** A second link to a member whose link brought no answer. */
  openBeside(address: string, now: number): LinkState | undefined {
    const held = this.#parts.links.to(address);
    const isInDoubt =
      held?.isReady === true && held.missed > 0 && !this.#parts.links.isOpening(address);
    return isInDoubt ? this.openOther(address, now) : undefined;
  }

  /** Opens a new link, unless the link limit is reached. */
  openOther(address: string, now: number): LinkState | undefined {
    if (this.#parts.links.size >= this.#parts.limits.maxLinks) return undefined;
    return this.open(address, { type: "other" }, false, now);
  }

  send(link: LinkState, frame: Frame): void {
    this.#parts.effects.push({ type: "send", linkId: link.id, frame });
  }

  close(link: LinkState, reason: string): void {
    this.send(link, { type: "goodbye", reason });
    this.#parts.effects.push({ type: "close-link", linkId: link.id });
    this.forget(link, reason);
    this.askElsewhere(link, this.#parts.now);
  }

  /** An unneeded link was closed, so the probes that were pending on it are repeated. */
  askElsewhere({ id, address }: LinkState, now: number): void {
    const lost = this.#parts.probes.endAllOn(id).filter((probe) => !probe.isMissed);
    if (address !== undefined && lost.length > 0) this.#parts.detector.onUnneeded(address, now);
  }

  /** Removes a link. If its purpose was not yet served, that purpose has failed. */
  forget(link: LinkState, reason: string, outcome: LinkOutcome = { type: "failed", reason }): void {
    this.#parts.links.delete(link.id);
    if (link.isReady) this.#parts.effects.push({ type: "link-over", linkId: link.id });
    this.#parts.exchanges.onLinkEnded(link);
    this.#parts.requestRates.delete(link.id);
    this.#parts.inquiries.onLinkEnded(link, reason, this.#parts.now);
    const { address } = link;
    if (address !== undefined && this.#parts.links.to(address) === undefined) {
      this.#parts.leaving.onLost(address);
    }
    if (address !== undefined && link.heardAtMs < link.bypassedAtMs) {
      const message = `links to ${address} keep stalling while new ones open: check the path for a limit on packet size (MTU), and for a firewall that forgets connections`;
      this.#parts.warnings.raise("links-stall", address, message, this.#parts.now, "may-settle");
    }
    this.#parts.purposes.delete(link, outcome, this.#parts.now);
    this.#parts.neighbourLinks.hurry(this.#parts.now);
  }

  closeIdle(now: number): void {
    const context = {
      links: this.#parts.links,
      neighbours: this.#parts.table.neighbours(),
      pingPeriodMs: this.#parts.timing.pingPeriodMs,
      isForSeed: (link: LinkState) => this.#parts.purposes.isForSeed(link),
    };
    for (const link of this.#parts.links.values()) {
      const care = careFor(link, context, now);
      if (care.type === "close") this.close(link, care.reason);
      else if (care.type === "refuse") this.refuse(link, care.reason);
    }
    this.#parts.exchangePartner.prune();
  }

  onAccepted(linkId: number, now: number): void {
    if (this.#parts.addressConflict.hasYielded) {
      const reason = "another process goes by the address of this peer, which keeps still";
      this.#parts.effects.push({ type: "refuse-link", linkId, reason });
      return;
    }
    if (!this.#parts.links.isFull) {
      this.#parts.links.addInbound(linkId, now);
      return;
    }
    const { maxLinks } = this.#parts.limits;
    const reason = `this peer has ${maxLinks} links already (limits.maxLinks): try another`;
    this.#parts.effects.push({ type: "refuse-link", linkId, reason });
  }

  /** Resends our hello on every link that already had it, because its content has changed. */
  tellHello(): void {
    for (const link of this.#parts.links.values()) {
      if (link.isReady || link.isOutbound) this.send(link, this.hello(link));
    }
  }

  refuse(link: LinkState, reason: string): void {
    if (link.isOutbound) return this.close(link, reason);
    this.#parts.effects.push({ type: "refuse-link", linkId: link.id, reason });
    this.forget(link, reason);
  }

  onEnded(linkId: number, end: LinkEndType, reason: string, now: number): void {
    const link = this.#parts.links.get(linkId);
    if (link === undefined) return;
    const { address, isReady } = link;
    const isUnserved = end === "unserved";
    this.forget(link, reason, isUnserved ? { type: "served-otherwise" } : undefined);
    for (const probe of this.#parts.probes.endAllOn(linkId)) {
      if (probe.isMissed) continue;
      if (end === "timed-out") this.#parts.prober.onMissed(probe.address, now);
      else
        this.#parts.detector.onLost(
          probe.address,
          this.#parts.links.to(probe.address) !== undefined,
          now,
        );
    }
    if (address === undefined || this.#parts.view.isLeaving) return;
    if (!isReady) this.#parts.neighbourLinks.onLinkFailed(address, now);
    if (end === "unserved") {
      // From now on the legacy protocol looks for this member.
      this.#parts.former.delete(address);
      this.#parts.effects.push({ type: "dialect", address, dialect: "seed" });
    }
    if (this.#parts.links.to(address) !== undefined) return;
    if (isUnserved) this.#parts.detector.onReplaced(address, reason, now);
    else if (end === "broken" || end === "closed") {
      this.#parts.updates.onLinkBroken(address, now);
      this.#parts.detector.onLinkBroken(address, reason, now);
    }
  }

  /** Closes the links to that member if all of them hang. */
  closeHung(address: string): void {
    const ready = this.#parts.links.readyBefore(address, Number.POSITIVE_INFINITY);
    if (ready.every(isHung)) for (const link of ready) this.close(link, "nothing comes over it");
  }

  /** Closes links to earlier boots at this address. A machine that vanishes does not close its links. */
  closeBefore(address: string, generation: number): void {
    for (const link of this.#parts.links.readyBefore(address, generation)) {
      this.close(link, "its process has ended");
    }
  }
}
