// Tracks which links to neighbours are missing, and when to open each. Links change lazily, a few at a time,
// since a link costs far more to set up than to hold.

import { setLatest } from "../base/latest-entries.js";
import {
  LINK_BACKOFF,
  LINK_PATIENCE_MS,
  NEWCOMER_MS,
  OVERLAY_LINKS_PER_SECOND,
} from "../base/native-timing.js";
import { backoffMs, type Random } from "../base/random.js";
import { RateLimit } from "../base/rate-limit.js";
import type { MassJoin } from "../discovery/mass-join.js";
import type { MembershipTable } from "../membership/membership-table.js";
import type { WallClock } from "../self/wall-clock.js";
import { isHung, type LinkTable } from "./link-table.js";

/** What an overlay works on. */
export interface NeighbourLinksContext {
  readonly table: MembershipTable;
  readonly links: LinkTable;
  readonly wallClock: WallClock;
  readonly massJoin: Pick<MassJoin, "postponedUntilMs" | "awaitsDial">;
  readonly random: Random;
  /** It remembers as many failed dials as there may be links. */
  readonly limits: { readonly maxLinks: number };
  readonly control: {
    open(address: string, purpose: { type: "other" }, exchange: boolean, now: number): unknown;
  };
}

/** Keeps the links to the neighbours. */
export class NeighbourLinks {
  readonly #context: NeighbourLinksContext;
  readonly #startedAtMs: number;
  readonly #rate: RateLimit;
  /** Until when a neighbour that could not be linked is left alone, and how often it failed. */
  readonly #failures = new Map<string, { attempts: number; untilMs: number }>();
  /** Since when a neighbour is without a link. */
  readonly #unlinkedSince = new Map<string, number>();
  /** Neighbours to whom a link was opened of which it is not known yet what came of it. */
  readonly #opened = new Set<string>();
  #listVersion = -1;
  #dueAtMs: number;

  constructor(context: NeighbourLinksContext, now: number) {
    this.#context = context;
    this.#startedAtMs = now;
    this.#rate = new RateLimit(OVERLAY_LINKS_PER_SECOND, now);
    this.#dueAtMs = now;
  }

  /** When {@link maintain} has something to do. */
  get dueAtMs(): number {
    return this.#dueAtMs;
  }

  /** Links to the neighbours to whom there is none, a few at a time. */
  maintain(now: number): void {
    const { table, links, massJoin } = this.#context;
    const isChanged = this.#listVersion !== table.listVersion;
    if (!isChanged && now < this.#dueAtMs) return;
    this.#listVersion = table.listVersion;
    const postponedUntilMs = massJoin.postponedUntilMs(now);
    this.#dueAtMs = postponedUntilMs ?? Number.POSITIVE_INFINITY;
    if (postponedUntilMs !== undefined) return;
    this.#giveBack();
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
   * A link to who turned out not to answer cost nearly nothing, so that it does not count: after the
   * loss of most of the cluster, many are tried before one answers.
   */
  #giveBack(): void {
    const { table } = this.#context;
    for (const address of this.#opened) {
      if (table.neighbours().has(address)) continue;
      this.#opened.delete(address);
      if (!table.isEligible(address)) this.#rate.giveBack();
    }
  }

  /** A link has gone, or hangs: it is looked at soon. */
  hurry(now: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, now);
  }

  /** True while a member that could not be linked is left alone. */
  isResting(address: string, now: number): boolean {
    const failure = this.#failures.get(address);
    return failure !== undefined && now < failure.untilMs;
  }

  /** There is a reason to try it again at once. */
  forgetFailure(address: string): void {
    this.#failures.delete(address);
  }

  onLinked(address: string): void {
    this.#failures.delete(address);
    this.#unlinkedSince.delete(address);
    this.#opened.delete(address);
  }

  onLinkFailed(address: string, now: number): void {
    const attempts = (this.#failures.get(address)?.attempts ?? 0) + 1;
    const untilMs = now + backoffMs(attempts, LINK_BACKOFF, this.#context.random);
    setLatest(this.#failures, address, { attempts, untilMs }, this.#context.limits.maxLinks);
  }

  #link(address: string, now: number): void {
    const sinceMs = this.#unlinkedSince.get(address) ?? now;
    this.#unlinkedSince.set(address, sinceMs);
    const dueAtMs = Math.max(
      sinceMs + this.#patienceMs(address, now),
      this.#failures.get(address)?.untilMs ?? now,
    );
    if (now < dueAtMs) this.#dueAtMs = Math.min(this.#dueAtMs, dueAtMs);
    else if (this.#rate.take(now)) {
      this.#opened.add(address);
      this.#context.control.open(address, { type: "other" }, true, now);
    } else this.#dueAtMs = Math.min(this.#dueAtMs, this.#rate.nextAtMs(now));
  }

  /** A newcomer dials; of two that learn of each other together, the smaller id does. */
  #patienceMs(address: string, now: number): number {
    if (this.#context.massJoin.awaitsDial(address, now)) return NEWCOMER_MS;
    if (now - this.#startedAtMs < NEWCOMER_MS) return 0;
    const { table, wallClock } = this.#context;
    const generation = table.get(address)?.record.generation ?? 0;
    const isNewcomer = wallClock.wallMs(now) - generation < NEWCOMER_MS;
    return table.own.address < address && !isNewcomer ? 0 : LINK_PATIENCE_MS;
  }
}
