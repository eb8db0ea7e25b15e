// Tracks which links to neighbours are missing, and when to open each. Links change lazily, a few at a time,
// since a link costs far more to set up than to hold.

import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import {
  LINK_PATIENCE_MS,
  NEWCOMER_MS,
  OVERLAY_LINKS_PER_SECOND,
} from "../../../base/core/timing/native-timing.js";
import type { LinkEnded } from "../links/facts.js";
import type { LinkControl } from "../links/link-control.js";
import { isHung } from "../links/link-table.js";
import type { FactHandlers, Module, ModuleContext } from "../links/module.js";
import type { MassJoin } from "./mass-join.js";

export interface NeighbourLinksContext
  extends ModuleContext<"table" | "links" | "wallClock" | "warnings"> {
  readonly control: LinkControl;
  readonly massJoin: MassJoin;
}

/** Opens and maintains the links to overlay neighbours. */
export class NeighbourLinks implements Module {
  readonly #context: NeighbourLinksContext;
  readonly #startedAtMs: number;
  readonly #rate: RateLimit;
  /** For each neighbour without a working link, the time since which it has had none. */
  readonly #unlinkedSince = new Map<string, number>();
  /** Neighbours with a link attempt whose outcome is not known yet. */
  readonly #opened = new Set<string>();
  #listVersion = -1;
  #dueAtMs: number;

  readonly facts: FactHandlers = {
    settled: (_, now) => this.#maintain(now),
    linked: ({ hello: { address } }) => {
      this.#unlinkedSince.delete(address);
      this.#opened.delete(address);
    },
    "link-ended": (ended, now) => this.#onLinkEnded(ended, now),
    "probe-missed": ({ address }, now) => {
      const link = this.#context.links.to(address);
      if (link !== undefined && isHung(link)) this.#dueAtMs = Math.min(this.#dueAtMs, now);
    },
  };

  constructor(context: NeighbourLinksContext, now: number) {
    this.#context = context;
    this.#startedAtMs = now;
    this.#rate = new RateLimit(OVERLAY_LINKS_PER_SECOND, now);
    this.#dueAtMs = now;
  }

  nextAtMs(): number {
    return this.#dueAtMs;
  }

  /** Opens the missing links to neighbours, a few at a time. */
  #maintain(now: number): void {
    const { table, links, massJoin, state } = this.#context;
    if (state.isLeaving || state.hasYielded) return;
    const isChanged = this.#listVersion !== table.listVersion;
    if (!isChanged && now < this.#dueAtMs) return;
    this.#listVersion = table.listVersion;
    const postponedUntilMs = massJoin.postponedUntilMs(now);
    this.#dueAtMs = postponedUntilMs ?? Number.POSITIVE_INFINITY;
    if (postponedUntilMs !== undefined) return;
    this.#refundFailedDials();
    for (const address of table.neighbours()) {
      const link = links.to(address);
      if (link === undefined || isHung(link)) this.#link(address, now);
      else this.#unlinkedSince.delete(address);
    }
    for (const address of this.#unlinkedSince.keys()) {
      if (!table.neighbours().has(address)) this.#unlinkedSince.delete(address);
    }
  }

  /**
   * Refunds the rate limit for each dial to a member that turned out not to answer, because such dials cost almost
   * nothing. Without the refund, recovery would be slow after most of a cluster is lost, when many members must be
   * tried before one answers.
   */
  #refundFailedDials(): void {
    const { table } = this.#context;
    for (const address of this.#opened) {
      if (table.neighbours().has(address)) continue;
      this.#opened.delete(address);
      if (!table.isEligible(address)) this.#rate.giveBack();
    }
  }

  #onLinkEnded({ link: { address, heardAtMs, bypassedAtMs } }: LinkEnded, now: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, now);
    if (address === undefined || heardAtMs >= bypassedAtMs) return;
    const message = `links to ${address} keep stalling while new ones open: check the path for a limit on packet size (MTU), and for a firewall that forgets connections`;
    this.#context.warnings.raise("links-stall", address, message, now, "may-settle");
  }

  #link(address: string, now: number): void {
    const sinceMs = this.#unlinkedSince.getOrInsert(address, now);
    const dueAtMs = Math.max(
      sinceMs + this.#patienceMs(address, now),
      this.#context.control.backoff.untilMs(address),
      this.#context.control.congestion.dialAtMs(address, now),
    );
    if (now < dueAtMs) this.#dueAtMs = Math.min(this.#dueAtMs, dueAtMs);
    else if (this.#rate.take(now)) {
      this.#opened.add(address);
      this.#context.control.open(address, { type: "other" }, true, now);
    } else this.#dueAtMs = Math.min(this.#dueAtMs, this.#rate.nextAtMs(now));
  }

  /**
   * How long to wait for a neighbour to dial us before we dial it. Outside a mass join, a peer that has just started
   * dials first. Between two longer-running peers, the peer with the smaller address dials first.
   */
  #patienceMs(address: string, now: number): number {
    if (this.#context.massJoin.awaitsDial(address, now)) return NEWCOMER_MS;
    if (now - this.#startedAtMs < NEWCOMER_MS) return 0;
    const { table, wallClock } = this.#context;
    const generation = table.get(address)?.record.generation ?? 0;
    const isNewcomer = wallClock.wallMs(now) - generation < NEWCOMER_MS;
    return table.own.address < address && !isNewcomer ? 0 : LINK_PATIENCE_MS;
  }
}
