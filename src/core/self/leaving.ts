// Our own leaving: who has to be told, and when it ends, told or not.

import { LEFT_LATELY_MS } from "../base/native-timing.js";
import type { MemberRecord } from "../membership/member-record.js";

/** How a departure ended: so many neighbours have answered since they were told, so many not. */
export interface LeavingEnd {
  readonly told: number;
  readonly untold: number;
}

/** What a departure works on. */
export interface LeavingContext {
  /** Tells these of it, each over a link made for that. */
  tell(addresses: readonly string[]): void;
  /** Members that are still listed, those who would notice first. */
  listed(): Iterable<string>;
  onEnded(end: LeavingEnd): void;
}

/** So many are told over links made for it, where all that were linked to leave too. */
export const MAX_TOLD_LATE = 32;
/** They also hear of at most so many others that left lately. */
export const MOST_LEFT_LATELY = 64;

/** A peer's leaving, which begins at most once. */
export class Leaving {
  readonly #context: LeavingContext;
  readonly #untold = new Set<string>();
  /** Who has heard of it, and stays as far as we know. */
  readonly #heard = new Set<string>();
  /** All who were told, or were to be. */
  readonly #tried = new Set<string>();
  /** Told over a link made for that, as is each whose own ended before it answered; no more than once. */
  readonly #toldAnew = new Set<string>();
  #toTellAnew: string[] = [];
  #lost = 0;
  #toldLate = 0;
  #endsAtMs: number | undefined;
  #lastSeq = 0;
  #told = 0;
  #hasEnded = false;

  constructor(context: LeavingContext) {
    this.#context = context;
  }

  get isBegun(): boolean {
    return this.#endsAtMs !== undefined;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** When it ends, whoever was told by then; never, before it begins. */
  get endsAtMs(): number {
    return this.#endsAtMs ?? Number.POSITIVE_INFINITY;
  }

  /** Each of these is told; the answer to a probe after `lastSeq`, the latest before, shows that it heard. */
  begin(addresses: readonly string[], lastSeq: number, endsAtMs: number): void {
    this.#lastSeq = lastSeq;
    this.#endsAtMs = endsAtMs;
    this.#expect(addresses);
  }

  onAnswered(address: string, seq: number): void {
    // What was under way before says nothing of whether it heard.
    if (seq <= this.#lastSeq || !this.#untold.delete(address)) return;
    this.#told += 1;
    this.#heard.add(address);
  }

  /** Who goes too is not waited for, and tells nobody. */
  onDead(address: string): void {
    this.#untold.delete(address);
    this.#heard.delete(address);
  }

  /** No link leads there any more. */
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
   * Ends it where all have heard. Asked once an input is dealt with, and not within: what that input told, as
   * of others that leave too, is for us to pass on first. Where all that were told leave as well, those that
   * stay would take us for dead: then others of the list are told.
   */
  endIfTold(): void {
    if (!this.isBegun || this.#hasEnded) return;
    const again = this.#toTellAnew.filter((address) => this.#untold.has(address));
    this.#toTellAnew = [];
    if (again.length > 0) this.#context.tell(again);
    if (this.#untold.size > 0) return;
    const others = this.#heard.size === 0 ? this.#others() : [];
    if (others.length === 0) return this.#end();
    this.#toldLate += others.length;
    for (const address of others) this.#toldAnew.add(address);
    this.#expect(others);
    this.#context.tell(others);
  }

  onTimeout(now: number): void {
    if (now >= this.endsAtMs) this.#end();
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

  #end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#context.onEnded({ told: this.#told, untold: this.#untold.size + this.#lost });
  }
}

/** Those of whom the ones that stay may not have heard that they left, since all who did may be dead. */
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
