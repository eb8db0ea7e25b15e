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

/** The dependencies of {@link NeighbourLinks}. */
export interface NeighbourLinksContext {
  readonly table: MembershipTable;
  readonly links: LinkTable;
  readonly wallClock: WallClock;
  readonly massJoin: Pick<MassJoin, "postponedUntilMs" | "awaitsDial">;
  readonly random: Random;
  /** `maxLinks` also bounds the number of remembered dial failures. */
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
  /** For each neighbour that could not be linked: the number of failures, and the end of its backoff. */
  readonly #failures = new Map<string, { attempts: number; untilMs: number }>();
  /** Since when each neighbour has had no link. */
  readonly #unlinkedSince = new Map<string, number>();
  /** Neighbours with a link attempt whose outcome is not known yet. */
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

  /** Opens the missing links to neighbours, a few at a time. */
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
   * Refunds attempts at members that turned out not to answer, which cost almost nothing. After most of a cluster is
   * lost, many must be tried before one answers.
   */
  #giveBack(): void {
    const { table } = this.#context;
    for (const address of this.#opened) {
      if (table.neighbours().has(address)) continue;
      this.#opened.delete(address);
      if (!table.isEligible(address)) this.#rate.giveBack();
    }
  }

  /** Schedules maintenance now, because a link has ended or hangs. */
  hurry(now: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, now);
  }

  /** True while a member is in backoff after a failed link. */
  isResting(address: string, now: number): boolean {
    const failure = this.#failures.get(address);
    return failure !== undefined && now < failure.untilMs;
  }

  /** Ends a member's backoff, so that it can be tried at once. */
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

  /** A newcomer dials first. If two peers learn of each other at the same time, the smaller address does. */
  #patienceMs(address: string, now: number): number {
    if (this.#context.massJoin.awaitsDial(address, now)) return NEWCOMER_MS;
    if (now - this.#startedAtMs < NEWCOMER_MS) return 0;
    const { table, wallClock } = this.#context;
    const generation = table.get(address)?.record.generation ?? 0;
    const isNewcomer = wallClock.wallMs(now) - generation < NEWCOMER_MS;
    return table.own.address < address && !isNewcomer ? 0 : LINK_PATIENCE_MS;
  }
}
