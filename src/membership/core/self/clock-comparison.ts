// Corrects this peer's wall-clock time from the clocks of linked peers. Also adjusts that time when the system clock is
// set or the machine sleeps. We trust the clocks of peers that we dialled, because we chose those peers. An inbound
// caller can pose as many peers, so its time counts only if the system clock agrees with it. If most linked peers'
// clocks are far from ours, we dial more peers to compare clocks.

import { isOwnHost } from "../../../base/core/members/address.js";
import { CLOCK_COMPARISON_MS, COMPARED_PERIODS } from "../../../base/core/timing/native-timing.js";
import type { LinkState, LinkTable } from "../links/link-table.js";
import { FEWEST_CLOCKS, medianOf, type WallClock } from "../table/wall-clock.js";

export interface ClockComparisonContext {
  /** The host of our own address. */
  readonly ownHost: string | undefined;
  readonly wallClock: WallClock;
  readonly links: LinkTable;
  /**
   * After our clock jumps, the time reported over a link is ignored until a frame arrives on that link at least
   * `pingPeriodMs` after the jump.
   */
  readonly timing: { readonly pingPeriodMs: number };
  /** True while no other member is listed. */
  isAlone(): boolean;
  readonly actions: ClockActions;
}

/** The callbacks through which `ClockComparison` acts. */
export interface ClockActions {
  /** Called when this peer's wall-clock time has been corrected. */
  onClockChanged(now: number): void;
  /** Opens links to `count` members that we have not dialled, to learn their time. */
  dialForClocks(count: number, now: number): void;
  /**
   * Reports that most linked peers' clocks are `leadMs` ahead of ours (behind, if negative). `leadMs` is undefined if
   * they are close enough to ours.
   */
  onClocksCompared(leadMs: number | undefined, now: number): void;
}

/**
 * With more links than this, clock comparisons are rate limited. Each comparison scans all links, and a seed receives a
 * time from every peer that joins.
 */
const MANY_LINKS = 32;

/** Keeps this peer's wall-clock time in line with the other peers' clocks. */
export class ClockComparison {
  readonly #context: ClockComparisonContext;
  /** When this machine's clock last jumped. */
  #steppedAtMs = Number.NEGATIVE_INFINITY;
  #comparedAtMs = Number.NEGATIVE_INFINITY;
  /** True if a linked peer has reported its time since we last compared clocks. */
  #isUnseen = false;
  /**
   * If all linked peers agreed with our time at the last clock comparison, this is the hash of the set of their links.
   * Otherwise it is undefined.
   */
  #agreeing: number | undefined;

  constructor(context: ClockComparisonContext) {
    this.#context = context;
  }

  /**
   * Records the wall-clock time that the other side of a link reported, in milliseconds since 2024. A `clock` of 0
   * means that it reported none.
   */
  onClockReported(link: LinkState, clock: number, now: number): void {
    if (clock === 0) return;
    link.clockOffsetMs = clock - now;
    this.#isUnseen = true;
    const isMany = this.#context.links.size > MANY_LINKS;
    if (!isMany || now - this.#comparedAtMs >= CLOCK_COMPARISON_MS) this.#compareNow(now);
  }

  #compareNow(now: number): void {
    this.#comparedAtMs = now;
    this.#isUnseen = false;
    const { clocks } = this.#reportedClocks(false);
    this.#compare(clocks, now);
    this.#context.wallClock.hear(clocks);
  }

  /** Handles a jump of the wall clock by `byMs` relative to the monotonic clock. */
  onStep(byMs: number, now: number): void {
    const { wallClock, isAlone, actions } = this.#context;
    this.#steppedAtMs = now;
    if (wallClock.step(byMs, isAlone())) actions.onClockChanged(now);
  }

  /** Compares the clocks if anything has changed. Called once per ping period. */
  onPeriod(now: number): void {
    const { timing, wallClock, actions } = this.#context;
    const linksTold = this.#reportingLinksHash;
    const isStepped = now - this.#steppedAtMs < COMPARED_PERIODS * timing.pingPeriodMs;
    // Fast path for most periods: nothing has changed since all clocks last agreed.
    if (!this.#isUnseen && !isStepped && this.#agreeing === linksTold)
      return actions.onClocksCompared(undefined, now);
    const { clocks } = this.#reportedClocks(false);
    if (this.#isUnseen || isStepped) this.#compare(clocks, now);
    this.#isUnseen = false;
    wallClock.hear(clocks);
    const far = clocks.filter((each) => wallClock.isFar(each));
    const isInDoubt = 2 * far.length > clocks.length;
    this.#agreeing = far.length === 0 && !isStepped ? linksTold : undefined;
    actions.onClocksCompared(
      isInDoubt ? (far[0] ?? 0) + now - wallClock.wallMs(now) : undefined,
      now,
    );
    if (!isInDoubt) return;
    const missing = FEWEST_CLOCKS - this.#reportedClocks(true).members;
    if (missing > 0) actions.dialForClocks(missing, now);
  }

  /** A hash of the set of links that reported a time. */
  get #reportingLinksHash(): number {
    let links = 0;
    for (const { id, clockOffsetMs } of this.#context.links.values()) {
      if (clockOffsetMs !== undefined) links = (Math.imul(links, 31) + id) | 0;
    }
    return links;
  }

  /**
   * Corrects our wall-clock time if most of the clocks that linked peers reported are far from it. `all` holds the
   * clocks of all linked peers, inbound and outbound.
   */
  #compare(all: readonly number[], now: number): void {
    const { wallClock, isAlone, actions } = this.#context;
    const { clocks, members } = this.#reportedClocks(true);
    const isChanged = wallClock.compare(clocks, isAlone(), members) || wallClock.confirm(all);
    if (!isChanged) return;
    this.#agreeing = undefined;
    actions.onClockChanged(now);
  }

  /**
   * Returns the clocks that linked peers have reported, for a vote on the correct time. If `areDialled` is true, only
   * peers that we dialled count. Each host gets one vote, because a malicious host may run many members. Peers on our
   * own host merely repeat our own clock, so they count (once per address) only if no other host is linked.
   */
  #reportedClocks(areDialled: boolean): {
    readonly clocks: readonly number[];
    readonly members: number;
  } {
    const ours = new Map<string, number>();
    const others = new Map<string, Map<string, number>>();
    for (const link of this.#context.links.values()) {
      const { address, host = "", clockOffsetMs } = link;
      if (address === undefined || clockOffsetMs === undefined) continue;
      if ((areDialled && !link.isOutbound) || !this.#isFresh(link)) continue;
      const isOurs = host === this.#context.ownHost || isOwnHost(host);
      const members = isOurs ? ours : others.getOrInsertComputed(host, () => new Map());
      members.set(address, clockOffsetMs);
    }
    if (others.size === 0) return { clocks: [...ours.values()], members: ours.size };
    const hosts = Array.from(others.values(), (members) => [...members.values()]);
    return { clocks: hosts.map(medianOf), members: hosts.flat().length };
  }

  /**
   * Whether the wall-clock time that a link reported is still valid. After this machine has slept, an earlier report is
   * off by the length of the sleep. So a link counts only if it was opened after the last clock jump, or has received a
   * frame at least a ping period after that jump.
   */
  #isFresh({ openedAtMs, heardAtMs }: LinkState): boolean {
    const countsFromMs = this.#steppedAtMs + this.#context.timing.pingPeriodMs;
    return openedAtMs > this.#steppedAtMs || heardAtMs >= countsFromMs;
  }
}
