// Tracks our own leave: which peers still have to acknowledge it, and when it is complete.

import { LEFT_LATELY_MS } from "../../../base/core/timing/native-timing.js";
import type { MemberRecord } from "../table/member-record.js";

/** How a leave ended: the numbers of peers that did and did not acknowledge it. */
export interface LeavingEnd {
  readonly told: number;
  readonly untold: number;
}

export interface LeavingContext {
  /** Announces our leave to these members, each over a new link. */
  tell(addresses: readonly string[], now: number): void;
  /** Returns our neighbours in the member list. They would be the first members to notice our absence. */
  listed(): Iterable<string>;
  onEnded(end: LeavingEnd, now: number): void;
}

/**
 * The maximum number of additional members to notify over new links, if no peer that stays in the cluster has
 * acknowledged our leave.
 */
export const MAX_EXTRA_NOTIFIED = 32;
/** The maximum number of other members' recent leaves that are announced along with ours over a new link. */
export const MOST_LEFT_LATELY = 64;

/**
 * Tracks the progress of this peer's own leave: which peers have acknowledged it, and when it is complete. The leave
 * begins at most once.
 */
export class Leaving {
  readonly #context: LeavingContext;
  readonly #unacknowledged = new Set<string>();
  /** The peers that have acknowledged the leave and, as far as we know, are staying in the cluster. */
  readonly #heard = new Set<string>();
  /** All peers that we notified or tried to notify. */
  readonly #tried = new Set<string>();
  /**
   * The peers that were notified of our leave over a new link, for example because their first link ended before they
   * answered. Each peer gets only one such retry.
   */
  readonly #retried = new Set<string>();
  #toRetry: string[] = [];
  #lost = 0;
  #toldLate = 0;
  #endsAtMs: number | undefined;
  #lastSeq = 0;
  #told = 0;
  hasEnded = false;

  constructor(context: LeavingContext) {
    this.#context = context;
  }

  get isBegun(): boolean {
    return this.#endsAtMs !== undefined;
  }

  /** The leave's deadline; Infinity before it begins. */
  get endsAtMs(): number {
    return this.#endsAtMs ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Starts waiting for these peers to acknowledge our leave. Probes with a sequence number above `lastSeq` are sent
   * after the leave announcement, so an ack of such a probe counts as an acknowledgement of the leave.
   */
  begin(addresses: readonly string[], lastSeq: number, endsAtMs: number): void {
    this.#lastSeq = lastSeq;
    this.#endsAtMs = endsAtMs;
    this.#expect(addresses);
  }

  onAnswered(address: string, seq: number): void {
    // An ack of an earlier probe does not prove that the announcement arrived.
    if (seq <= this.#lastSeq || !this.#unacknowledged.delete(address)) return;
    this.#told += 1;
    this.#heard.add(address);
  }

  /**
   * Called when a member has left or has been declared failed. Stops waiting for that member's acknowledgement of our
   * leave, and discards any earlier acknowledgement, because a dead member cannot forward our leave to other members.
   */
  onDead(address: string): void {
    this.#unacknowledged.delete(address);
    this.#heard.delete(address);
  }

  /**
   * Handles the loss of the last link to a member: retries once over a new link, and then stops waiting for the member.
   */
  onLost(address: string): void {
    if (!this.#unacknowledged.has(address)) return;
    if (this.#retried.has(address)) {
      this.#unacknowledged.delete(address);
      this.#lost += 1;
      return;
    }
    this.#retried.add(address);
    this.#toRetry.push(address);
  }

  /**
   * Completes the leave when no acknowledgement is pending. If no peer that stays in the cluster has acknowledged the
   * leave, first notifies further members, because the rest of the cluster would otherwise consider us failed.
   *
   * Call this after an input has been handled, not during it, so that the rumors in that input, such as other members'
   * leaves, are forwarded first.
   */
  endIfAcknowledged(now: number): void {
    if (!this.isBegun || this.hasEnded) return;
    const again = this.#toRetry.filter((address) => this.#unacknowledged.has(address));
    this.#toRetry = [];
    if (again.length > 0) this.#context.tell(again, now);
    if (this.#unacknowledged.size > 0) return;
    const others = this.#heard.size === 0 ? this.#others() : [];
    if (others.length === 0) return this.#end(now);
    this.#toldLate += others.length;
    for (const address of others) this.#retried.add(address);
    this.#expect(others);
    this.#context.tell(others, now);
  }

  onTimeout(now: number): void {
    if (now >= this.endsAtMs) this.#end(now);
  }

  #others(): string[] {
    const others = Array.from(this.#context.listed()).filter(
      (address) => !this.#tried.has(address),
    );
    return others.slice(0, MAX_EXTRA_NOTIFIED - this.#toldLate);
  }

  #expect(addresses: readonly string[]): void {
    for (const address of addresses) {
      this.#unacknowledged.add(address);
      this.#tried.add(address);
    }
  }

  #end(now: number): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.#context.onEnded(
      { told: this.#told, untold: this.#unacknowledged.size + this.#lost },
      now,
    );
  }
}

/**
 * Returns the records of members that left recently, to announce them along with our own leave. The remaining members
 * may lack these records, because every peer that received them may have left too.
 */
export function leftLately(
  records: readonly MemberRecord[],
  changedAtMs: (address: string) => number,
  now: number,
): readonly MemberRecord[] {
  return records
    .filter(
      ({ address, status }) => status === "left" && now - changedAtMs(address) < LEFT_LATELY_MS,
    )
    .sort((a, b) => changedAtMs(a.address) - changedAtMs(b.address))
    .slice(-MOST_LEFT_LATELY);
}
