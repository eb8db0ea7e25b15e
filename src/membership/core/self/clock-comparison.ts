// Corrects this peer's time by the clocks of linked peers, and by the machine's clock after it was set or the
// machine slept. We trust peers that we dialled, since we chose them. An inbound caller can pose as many peers,
// so it counts only if the machine's clock agrees; otherwise it makes us ask others.

import { isOwnHost } from "../../../base/core/address.js";
import { CLOCK_COMPARISON_MS, COMPARED_PERIODS } from "../../../base/core/native-timing.js";
import type { LinkState, LinkTable } from "../links/link-table.js";
import { FEWEST_CLOCKS, medianOf, type WallClock } from "../table/wall-clock.js";

/** The dependencies of {@link ClockComparison}. */
export interface ClockComparisonContext {
  /** The host of our own address. */
  readonly ownHost: string | undefined;
  readonly wallClock: WallClock;
  readonly links: LinkTable;
  /** After a clock jump, a link's report counts again once the link is heard a ping period later. */
  readonly timing: { readonly pingPeriodMs: number };
  /** True while no other member is listed. */
  isAlone(): boolean;
  readonly actions: ClockActions;
}

/** What a peer does about its clock. */
export interface ClockActions {
  /** The peer's time has changed. */
  onClockChanged(now: number): void;
  /** Opens links to `count` members that we have not dialled, to learn their time. */
  dialForClocks(count: number, now: number): void;
  /** Most linked peers' time is `leadMs` from ours; undefined if it is not far. */
  onClocksCompared(leadMs: number | undefined, now: number): void;
}

/**
 * With more links than this, comparisons are rate limited: each one scans all links, and a seed is told the time by
 * every peer that joins.
 */
const MANY_LINKS = 32;

/** Keeps one peer's time in line with the others'. */
export class ClockComparison {
  readonly #context: ClockComparisonContext;
  /** When this machine's clock last jumped. */
  #steppedAtMs = Number.NEGATIVE_INFINITY;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  /** Whether a clock was reported since the last comparison. */
  #isUnseen = false;
  /** The hash of the links when all of them agreed with our time; undefined if they did not. */
  #agreeing: number | undefined;

  constructor(context: ClockComparisonContext) {
    this.#context = context;
  }

  /** The other side of a link reported its time of day, in milliseconds since 2024; 0 for none. */
  onTold(link: LinkState, clock: number, now: number): void {
    if (clock === 0) return;
    link.clockOffsetMs = clock - now;
    this.#isUnseen = true;
    const isMany = this.#context.links.size > MANY_LINKS;
    if (!isMany || now - this.#lookedAtMs >= CLOCK_COMPARISON_MS) this.#look(now);
  }

  #look(now: number): void {
    this.#lookedAtMs = now;
    this.#isUnseen = false;
    const { clocks } = this.#told(false);
    this.#compare(clocks, now);
    this.#context.wallClock.hear(clocks);
  }

  /** The wall clock jumped by `byMs` against the monotonic clock. */
  onStep(byMs: number, now: number): void {
    const { wallClock, isAlone, actions } = this.#context;
    this.#steppedAtMs = now;
    if (wallClock.step(byMs, isAlone())) actions.onClockChanged(now);
  }

  /** Once a ping period. */
  onPeriod(now: number): void {
    const { timing, wallClock, actions } = this.#context;
    const linksTold = this.#linksTold;
    const isStepped = now - this.#steppedAtMs < COMPARED_PERIODS * timing.pingPeriodMs;
    // Nothing is new, as in most periods.
    if (!this.#isUnseen && !isStepped && this.#agreeing === linksTold)
      return actions.onClocksCompared(undefined, now);
    const { clocks } = this.#told(false);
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
    const missing = FEWEST_CLOCKS - this.#told(true).members;
    if (missing > 0) actions.dialForClocks(missing, now);
  }

  /** A hash of the set of links that reported a time. */
  get #linksTold(): number {
    let links = 0;
    for (const { id, clockOffsetMs } of this.#context.links.values()) {
      if (clockOffsetMs !== undefined) links = (Math.imul(links, 31) + id) | 0;
    }
    return links;
  }

  /** `all`: the clocks of all linked peers, inbound and outbound. */
  #compare(all: readonly number[], now: number): void {
    const { wallClock, isAlone, actions } = this.#context;
    const { clocks, members } = this.#told(true);
    const isChanged = wallClock.compare(clocks, isAlone(), members) || wallClock.confirm(all);
    if (!isChanged) return;
    this.#agreeing = undefined;
    actions.onClockChanged(now);
  }

  /**
   * The clocks that others reported: of the peers that we dialled, or of all. Each host has one vote, since a
   * liar may run many members on it. Peers on our own host share this machine's clock, which counts anyway;
   * they vote, once per address, only if there are no others.
   */
  #told(areDialled: boolean): { readonly clocks: readonly number[]; readonly members: number } {
    const ours = new Map<string, number>();
    const others = new Map<string, Map<string, number>>();
    for (const link of this.#context.links.values()) {
      const { address, host = "", clockOffsetMs } = link;
      if (address === undefined || clockOffsetMs === undefined) continue;
      if ((areDialled && !link.isOutbound) || !this.#isFresh(link)) continue;
      const isOurs = host === this.#context.ownHost || isOwnHost(host);
      const members = isOurs ? ours : (others.get(host) ?? new Map<string, number>());
      members.set(address, clockOffsetMs);
      if (!isOurs) others.set(host, members);
    }
    if (others.size === 0) return { clocks: [...ours.values()], members: ours.size };
    const hosts = Array.from(others.values(), (members) => [...members.values()]);
    return { clocks: hosts.map(medianOf), members: hosts.flat().length };
  }

  /**
   * After a sleep, an earlier report is off by the length of the sleep. Only links that are new or still active count.
   */
  #isFresh({ openedAtMs, heardAtMs }: LinkState): boolean {
    const countsFromMs = this.#steppedAtMs + this.#context.timing.pingPeriodMs;
    return openedAtMs > this.#steppedAtMs || heardAtMs >= countsFromMs;
  }
}
