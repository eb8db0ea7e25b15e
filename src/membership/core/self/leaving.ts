// Tracks our own leave: which peers must be told, and when it ends.

import { LEFT_LATELY_MS } from "../../../base/core/native-timing.js";
import type { MemberRecord } from "../table/member-record.js";

/** How a leave ended: the numbers of peers that did and did not acknowledge it. */
export interface LeavingEnd {
  readonly told: number;
  readonly untold: number;
}

/** The dependencies of {@link Leaving}. */
export interface LeavingContext {
  /** Announces the leave to these members, each over a new link. */
  tell(addresses: readonly string[], now: number): void;
  /** The listed members that would be the first to notice our absence. */
  listed(): Iterable<string>;
  onEnded(end: LeavingEnd, now: number): void;
}

/** Maximum number of further members to tell over new links, if all linked peers are leaving too. */
export const MAX_TOLD_LATE = 32;
/** Maximum number of other recent leaves that they are also told of. */
export const MOST_LEFT_LATELY = 64;

/** A peer's leave, which begins at most once. */
export class Leaving {
  readonly #context: LeavingContext;
  readonly #untold = new Set<string>();
  /** The peers that have heard of the leave, and that stay as far as we know. */
  readonly #heard = new Set<string>();
  /** All peers that we told or tried to tell. */
  readonly #tried = new Set<string>();
  /** The peers told over a new link, such as those whose link ended before they answered. Each gets one such try. */
  readonly #toldAnew = new Set<string>();
  #toTellAnew: string[] = [];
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

  /** Waits for these peers to hear of the leave. An ack of any probe after `lastSeq` proves that one has. */
  begin(addresses: readonly string[], lastSeq: number, endsAtMs: number): void {
    this.#lastSeq = lastSeq;
    this.#endsAtMs = endsAtMs;
    this.#expect(addresses);
  }

  onAnswered(address: string, seq: number): void {
    // An ack of an earlier probe does not show that it heard.
    if (seq <= this.#lastSeq || !this.#untold.delete(address)) return;
    this.#told += 1;
    this.#heard.add(address);
  }

  /** A member that is gone too is not waited for, and cannot pass the news on. */
  onDead(address: string): void {
    this.#untold.delete(address);
    this.#heard.delete(address);
  }

  /** The last link to the member has ended. */
  onLost(address: string): void {
    if (!this.#untold.has(address)) return;
    if (this.#toldAnew.has(address)) {
      this.#untold.delete(address);
      this.#lost += 1;
      return;
    }
    this.#toldAnew.add(address);
    this.#toTellAnew.push(address);
  }

  /**
   * Ends the leave if all peers have heard. Call this after an input, not during it, so that we first pass on what the
   * input told us, such as other leaves. If all the told peers are leaving too, the rest would take us for failed, so
   * further members are told.
   */
  endIfTold(now: number): void {
    if (!this.isBegun || this.hasEnded) return;
    const again = this.#toTellAnew.filter((address) => this.#untold.has(address));
    this.#toTellAnew = [];
    if (again.length > 0) this.#context.tell(again, now);
    if (this.#untold.size > 0) return;
    const others = this.#heard.size === 0 ? this.#others() : [];
    if (others.length === 0) return this.#end(now);
    this.#toldLate += others.length;
    for (const address of others) this.#toldAnew.add(address);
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
    return others.slice(0, MAX_TOLD_LATE - this.#toldLate);
  }

  #expect(addresses: readonly string[]): void {
    for (const address of addresses) {
      this.#untold.add(address);
      this.#tried.add(address);
    }
  }

  #end(now: number): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.#context.onEnded({ told: this.#told, untold: this.#untold.size + this.#lost }, now);
  }
}

/** Recent leaves that the remaining members may not know of, since every peer that heard of them may be gone. */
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
