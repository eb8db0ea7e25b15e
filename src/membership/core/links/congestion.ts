// Detects congestion, and throttles this peer's dials while it lasts. A missed probe ack makes peers dial the silent
// member, and accepting a connection costs far more than handling a frame. Without throttling, these dials would keep
// an overloaded machine from recovering.
//
// Only answers that arrive late count as evidence of congestion, so a member that has crashed, vanished or paused never
// does. A member that resumes after a pause answers late once, and stops counting as slow at its next timely ack.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import { backoffMs } from "../../../base/core/random.js";
import { LATE_ACK_MS } from "../../../base/core/timing/native-timing.js";
import type { BackoffRange } from "../../../base/core/timing/shared-timing.js";
import type { LinkState } from "./link-table.js";
import type { ModuleContext } from "./module.js";

/**
 * How many members must answer slowly before we assume congestion. A single slow member is no evidence about the other
 * members.
 */
const SLOW_MEMBERS = 2;
const PATIENCE_FACTOR = 6;
/**
 * The limit on concurrent dials when there are early signs of congestion. It applies for `STRAINED_MS` after a member
 * has answered slightly late: after the probe timeout, but within the link timeout. Without it, dials would pile up
 * before congestion is detected.
 */
const STRAINED_DIALS = 4;
const STRAINED_MS = 10_000;
/**
 * Backoff before dialling an address again while an earlier dial to it is overdue. It grows with the number of overdue
 * dials.
 */
const OVERDUE_BACKOFF: BackoffRange = { baseMs: 5_000, maxMs: 60_000 };

/** When a slow member last answered a probe or a dial, and how long that answer took. */
interface SlowAnswer {
  atMs: number;
  readonly tookMs: number;
  /** True if the member answered slowly while our table listed it as failed, and has not answered in time since. */
  readonly isReturning: boolean;
}

/** Tracks the congestion that this peer observes, and decides when it may dial. */
export class Congestion {
  readonly #context: ModuleContext<"table" | "links" | "peerStatistics">;
  /** The dials that are waiting for the other side's hello. */
  readonly #opening = new Set<LinkState>();
  /** The dials that the target's kernel has accepted, but whose hello has not arrived within the timeout. */
  readonly #overdue = new Set<LinkState>();
  /** The latest answer of each slow member, oldest first. */
  readonly #slow = new Map<string, SlowAnswer>();
  /** When a member last answered slightly late, that is, later than the probe timeout but within the link timeout. */
  #shortDelayAtMs = Number.NEGATIVE_INFINITY;
  /**
   * When any member last answered very late, that is, after at least the link timeout. A member's slow status expires
   * relative to this time, and answers that are only slightly late do not extend it. Otherwise distant members, which
   * always answer slightly late, would make this peer assume congestion forever.
   */
  #longDelayAtMs = Number.NEGATIVE_INFINITY;
  /**
   * After a stall, our own machine may be the overloaded one, so we dial sparingly until this time or until an ack
   * arrives promptly.
   */
  #throttleDialsUntilMs = Number.NEGATIVE_INFINITY;
  #catchesUpUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: ModuleContext<"table" | "links" | "peerStatistics">) {
    this.#context = context;
  }

  /** The members that answer slowly, ordered by their latest slow answer, oldest first. */
  get slowMembers(): string[] {
    return [...this.#slow.keys()];
  }

  /** When we last received an answer to a probe or dial that took longer than the probe timeout. */
  get lateAtMs(): number {
    return Math.max(this.#shortDelayAtMs, this.#longDelayAtMs);
  }

  isSlow(address: string): boolean {
    return this.#slow.has(address);
  }

  get isSeen(): boolean {
    if (this.#slow.size < SLOW_MEMBERS) return false;
    // Do not report congestion if the other members have declared this peer failed, unless this process has stalled.
    // Without a stall, the cause is this peer's own network connection, and a congestion warning would hide that.
    return !this.#context.table.isDeclaredFailed || Number.isFinite(this.#throttleDialsUntilMs);
  }

  /**
   * How long to keep waiting for a silent member because it may only be slow, in milliseconds. Returns 0 for a member
   * that has shown no sign of overload.
   */
  extraWaitMsFor(address: string): number {
    // A member that was declared failed and is now answering slowly gets extra time, even if there is no general
    // congestion. Otherwise it would be declared failed again while it works through its backlog.
    const isOverloaded = this.isSeen
      ? this.isSlow(address) || this.#hasJustRefuted(address)
      : this.#slow.get(address)?.isReturning;
    return isOverloaded ? this.#patienceMs : 0;
  }

  /**
   * Whether the member recently refuted a claim that it had failed. Such a claim shows that the member was slow to
   * answer other peers, even if it has not yet been slow to answer us.
   */
  #hasJustRefuted(address: string): boolean {
    const { table, peerStatistics } = this.#context;
    const incarnation = table.get(address)?.record.incarnation ?? 0;
    const { changedAtMs } = peerStatistics.of(address);
    return incarnation > 0 && this.#longDelayAtMs - changedAtMs < LATE_ACK_MS;
  }

  /**
   * How much longer to wait for a slow member's answer. The wait grows with the observed delays, so mild congestion
   * does not hold up a failover.
   */
  get #patienceMs(): number {
    const tookMs = Math.max(...Array.from(this.#slow.values(), (answer) => answer.tookMs));
    return Math.min(PATIENCE_FACTOR * tookMs, LATE_ACK_MS);
  }

  /** True just after a long stall, while this peer reads frames that are seconds old. */
  isCatchingUp(now: number): boolean {
    return now < this.#catchesUpUntilMs;
  }

  /** The warnings to include in the peer's health report. */
  get warnings(): string[] {
    if (!this.isSeen) return [];
    const late = this.slowMembers.slice(-SLOW_MEMBERS).join(" and ");
    return [
      `this peer sees congestion, because ${late} answer late, so it dials less and waits longer for them: check the CPU load of their machines and of this one`,
    ];
  }

  /** Returns `now` if the address may be dialled immediately, and otherwise the time at which to check again. */
  dialAtMs(address: string, now: number): number {
    const { table, links, timing } = this.#context;
    const againAtMs = now + timing.probeTimeoutMs;
    // Count only recent dials as in flight. A dial that has been pending for longer than we wait for slow members
    // probably leads to a paused member, and must not block other dials.
    const sinceMs = now - (this.isSeen ? this.#patienceMs : LATE_ACK_MS);
    const isSparing = this.isSeen || now < this.#throttleDialsUntilMs;
    if (isSparing && this.#dialsSince(sinceMs) > 0) return againAtMs;
    const isStrained = now - this.#shortDelayAtMs < STRAINED_MS;
    if (isStrained && this.#dialsSince(sinceMs) >= STRAINED_DIALS) return againAtMs;
    const dials = links.allTo(address).filter((link) => this.#opening.has(link));
    if (dials.some((link) => !this.#overdue.has(link))) return againAtMs;
    const latest = dials.at(-1);
    if (latest === undefined) return now;
    // A failed member is dialled by all peers that monitor it (its watchers), so lengthen the backoff as if their dials
    // were ours. Estimate their number by this peer's own number of neighbours.
    const ofOthers = table.live(address) === undefined ? table.neighbours().size : 0;
    const pauseMs = backoffMs(this.#overdue.size + ofOthers, OVERDUE_BACKOFF);
    return now < latest.openedAtMs + pauseMs ? againAtMs : now;
  }

  #dialsSince(sinceMs: number): number {
    return [...this.#opening].filter(({ openedAtMs }) => openedAtMs > sinceMs).length;
  }

  onDial(link: LinkState): void {
    this.#opening.add(link);
  }

  onOverdue(link: LinkState): void {
    this.#overdue.add(link);
  }

  /** Stops tracking a dial, because the link has received its hello or has closed. */
  onDialEnded(link: LinkState): void {
    this.#opening.delete(link);
    this.#overdue.delete(link);
  }

  /**
   * Records how long a member took to answer a probe or a dial. Slightly late answers do not start a congestion period,
   * because packet loss causes them too.
   */
  onAnswer(address: string, tookMs: number, now: number): void {
    const { table, timing, limits } = this.#context;
    if (tookMs <= timing.probeTimeoutMs) {
      this.#throttleDialsUntilMs = Number.NEGATIVE_INFINITY;
      // Mark only the member that answered as healthy again. If every peer cleared all its slow members and resumed all
      // its dials at once, the overload would return.
      this.#slow.delete(address);
      return;
    }
    const isLong = tookMs >= timing.linkTimeoutMs;
    if (isLong) this.#longDelayAtMs = now;
    else this.#shortDelayAtMs = now;
    if (!isLong && !this.isSeen) return;
    const isReturning =
      this.#slow.get(address)?.isReturning || table.get(address)?.record.status === "failed";
    const answer = { atMs: this.#longDelayAtMs, tookMs, isReturning };
    setLatest(this.#slow, address, answer, limits.maxLinks);
  }

  /**
   * Called after this process has stalled. Moves the timestamps of slow answers forward by the stall's length, because
   * no answer could be received during the stall. After a long stall, this peer also throttles its dials.
   */
  onStall(durationMs: number, now: number): void {
    const { probeTimeoutMs, linkTimeoutMs } = this.#context.timing;
    this.#longDelayAtMs += durationMs;
    for (const answer of this.#slow.values()) answer.atMs += durationMs;
    if (durationMs > probeTimeoutMs) this.#throttleDialsUntilMs = now + LATE_ACK_MS;
    if (durationMs >= linkTimeoutMs) this.#catchesUpUntilMs = now + probeTimeoutMs;
  }

  /**
   * Removes a member from the set of slow members if its last slow answer is old, or if it has no link on which it
   * could show that it has recovered.
   */
  prune(now: number): void {
    for (const [address, { atMs, tookMs }] of this.#slow) {
      const isLinked = this.#context.links.to(address) !== undefined;
      // Estimate when the member's next answer is due, assuming that it takes as long as the last answer did.
      const dueAtMs = atMs + Math.min(tookMs, LATE_ACK_MS);
      if (!isLinked || now - dueAtMs > LATE_ACK_MS) this.#slow.delete(address);
    }
  }
}
