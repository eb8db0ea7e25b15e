// Detects two processes at one address. They would refute each other's records for ever, and every refutation
// goes to all peers. So a peer whose record is superseded dials its own address. If another process answers,
// that one keeps the address, since all others reach it; this peer stays quiet until nothing answers there. If
// both reach themselves, as behind two gateways, each refutes the other at most twice a second. They do not
// slow down further, since the rival may be a lying member.

import {
  CONFLICT_SERIES_MS,
  FIRST_ADDRESS_CHECK_MS,
  LONGEST_ADDRESS_CHECK_MS,
  RISE_PERIOD_MS,
} from "../../../base/core/native-timing.js";
import { GENERATION_EPOCH_MS } from "../../../base/core/own-record.js";
import type { MemberRecord } from "../table/member-record.js";

/** Being superseded this many times in a row cannot be explained by a clock that was set back. */
const OFTEN = 4;

/** What a peer does about a conflict. */
export interface ConflictActions {
  /** Opens a link to our own address; ends with {@link AddressConflict.onAnswer} or {@link AddressConflict.onNoAnswer}. */
  dialOwnAddress(now: number): void;
  /** Raises our record above the claim. */
  riseAbove(claim: MemberRecord, now: number): void;
  /** Another process answers at our address, so this peer must go quiet. */
  onYield(now: number): void;
  /** The other process no longer answers there. */
  onResume(now: number): void;
  onConflict(message: string, now: number): void;
}

/** The sender of a hello that claims our address. */
export interface Answer {
  /** It was this process itself. */
  readonly isOurs: boolean;
  readonly generation: number;
  /** The IP address that it called from; undefined if we dialled it. */
  readonly ip?: string | undefined;
}

/** Handles conflicts over this peer's address. */
export class AddressConflict {
  readonly #context: ConflictActions;
  readonly #address: string;
  readonly #startedAt: number;
  #isDialling = false;
  #roseAtMs = Number.NEGATIVE_INFINITY;
  #timesInARow = 0;
  /** A claim that we have not refuted yet, and when we will. */
  #held: { readonly claim: MemberRecord; readonly dueAtMs: number } | undefined;
  /** While we stay quiet: the time of the next check, and the pause after it. */
  #still: { readonly lookAtMs: number; readonly waitMs: number } | undefined;

  /** `startedAt`: when this process began, in milliseconds since 2024. */
  constructor(address: string, startedAt: number, context: ConflictActions) {
    this.#address = address;
    this.#startedAt = startedAt;
    this.#context = context;
  }

  /** True while we stay quiet because another process uses our address. */
  get hasYielded(): boolean {
    return this.#still !== undefined;
  }

  /** When {@link onTimeout} has something to do. */
  nextAtMs(): number {
    return this.#still?.lookAtMs ?? this.#held?.dueAtMs ?? Number.POSITIVE_INFINITY;
  }

  /** A live record at our address supersedes ours, and we did not write it. */
  onOutdone(claim: MemberRecord, now: number): void {
    if (this.hasYielded) return;
    this.#look(now);
    if (this.#held !== undefined) {
      this.#held = { ...this.#held, claim };
      return;
    }
    const isOfRow = now - this.#roseAtMs < CONFLICT_SERIES_MS;
    this.#timesInARow = isOfRow ? this.#timesInARow + 1 : 0;
    if (this.#timesInARow >= OFTEN) this.#tell(claim.generation, now);
    const dueAtMs = this.#roseAtMs + RISE_PERIOD_MS;
    if (now >= dueAtMs) this.#rise(claim, now);
    else this.#held = { claim, dueAtMs };
  }

  /** A hello claimed our address, on an outbound or an inbound link. */
  onAnswer({ isOurs, generation, ip }: Answer, isDialledByUs: boolean, now: number): void {
    if (isDialledByUs) this.#isDialling = false;
    if (isOurs) {
      if (isDialledByUs && this.hasYielded) this.#resume(now);
      return;
    }
    this.#tell(generation, now, ip);
    if (!isDialledByUs) return;
    const waitMs = Math.min(
      2 * (this.#still?.waitMs ?? FIRST_ADDRESS_CHECK_MS / 2),
      LONGEST_ADDRESS_CHECK_MS,
    );
    const isNew = !this.hasYielded;
    this.#still = { lookAtMs: now + waitMs, waitMs };
    this.#held = undefined;
    if (isNew) this.#context.onYield(now);
  }

  /** Our own address could not be reached. */
  onNoAnswer(now: number): void {
    this.#isDialling = false;
    if (this.hasYielded) this.#resume(now);
  }

  onTimeout(now: number): void {
    const { lookAtMs, waitMs } = this.#still ?? { lookAtMs: Number.POSITIVE_INFINITY, waitMs: 0 };
    if (now >= lookAtMs) {
      this.#still = { lookAtMs: now + waitMs, waitMs };
      this.#look(now);
    }
    const held = this.#held;
    if (held === undefined || now < held.dueAtMs) return;
    this.#held = undefined;
    this.#rise(held.claim, now);
  }

  #look(now: number): void {
    if (this.#isDialling) return;
    this.#isDialling = true;
    this.#context.dialOwnAddress(now);
  }

  #rise(claim: MemberRecord, now: number): void {
    this.#roseAtMs = now;
    this.#context.riseAbove(claim, now);
  }

  #resume(now: number): void {
    this.#still = undefined;
    this.#context.onResume(now);
  }

  #tell(generation: number, now: number, ip?: string): void {
    const where = ip === undefined ? "" : `calls from ${ip}, `;
    const message = `another process also uses the address ${this.#address}: it ${where}was started at ${timeOf(generation)} by its clock, this one at ${timeOf(this.#startedAt)}; give one of them another address`;
    this.#context.onConflict(message, now);
  }
}

/** The latest time that a `Date` can hold. Other peers may claim a later start. */
const LAST_DATE_MS = 8_640_000_000_000_000;

function timeOf(generation: number): string {
  const epochMs = Math.min(GENERATION_EPOCH_MS + generation, LAST_DATE_MS);
  // biome-ignore lint/style/noRestrictedGlobals: it writes a number as a date, and reads no clock
  return new Date(epochMs).toISOString();
}
