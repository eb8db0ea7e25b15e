// Detects two processes that use the same address. They would refute each other's records indefinitely, and every
// refutation goes to all peers.
//
// A peer whose record is superseded therefore dials its own address. If another process answers, that process keeps the
// address, because all other peers reach it there. This peer then stays quiet until the other process stops answering.
// If each process reaches itself, as can happen behind two gateways, each refutes the other at most twice a second.
// They do not back off further, because the rival may be a malicious member.

import { GENERATION_EPOCH_MS } from "../../../base/core/members/own-record.js";
import {
  CONFLICT_SERIES_MS,
  FIRST_ADDRESS_CHECK_MS,
  LONGEST_ADDRESS_CHECK_MS,
  REFUTATION_INTERVAL_MS,
} from "../../../base/core/timing/native-timing.js";
import type { MemberRecord } from "../table/member-record.js";

/**
 * We report an address conflict when, after our first refutation, foreign records of our address supersede our own
 * record this many more times in a row. A clock that was set back cannot cause that many.
 */
const OFTEN = 4;

/** The callbacks through which `AddressConflict` acts. */
export interface ConflictActions {
  /**
   * Opens a link to our own address. The outcome must be reported to {@link AddressConflict.onAnswer} or
   * {@link AddressConflict.onNoAnswer}.
   */
  dialOwnAddress(now: number): void;
  /** Publishes a record of this peer that supersedes `claim`, a record of our address that we did not write. */
  riseAbove(claim: MemberRecord, now: number): void;
  /** Another process answers at our address, so this peer must go quiet. */
  onYield(now: number): void;
  /** The other process has stopped answering at our address, so this peer may resume. */
  onResume(now: number): void;
  onConflict(message: string, now: number): void;
}

/** Describes a process that claimed our address in the handshake (hello) of a link. */
export interface Answer {
  /** True if the process that claimed our address in the handshake is this process itself. */
  readonly isOurs: boolean;
  readonly generation: number;
  /** The IP address that the sender connected from. Undefined if we dialled it. */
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
  /**
   * A foreign record of our address that we have not refuted yet because of the rate limit, and the time at which we
   * will refute it.
   */
  #held: { readonly claim: MemberRecord; readonly dueAtMs: number } | undefined;
  /**
   * Set while we stay silent because another process answers at our address: when to dial the address again, and the
   * current interval between these dials.
   */
  #yielded: { readonly checkAtMs: number; readonly waitMs: number } | undefined;

  /** `startedAt` is this process's start time, in milliseconds since 2024. */
  constructor(address: string, startedAt: number, context: ConflictActions) {
    this.#address = address;
    this.#startedAt = startedAt;
    this.#context = context;
  }

  /** True while we stay quiet because another process uses our address. */
  get hasYielded(): boolean {
    return this.#yielded !== undefined;
  }

  /** When {@link onTimeout} must next be called. */
  nextAtMs(): number {
    return this.#yielded?.checkAtMs ?? this.#held?.dueAtMs ?? Number.POSITIVE_INFINITY;
  }

  /** Handles a live record for our address that supersedes ours and that we did not write. */
  onSuperseded(claim: MemberRecord, now: number): void {
    if (this.hasYielded) return;
    this.#dialOwnAddress(now);
    if (this.#held !== undefined) {
      this.#held = { ...this.#held, claim };
      return;
    }
    const isOfRow = now - this.#roseAtMs < CONFLICT_SERIES_MS;
    this.#timesInARow = isOfRow ? this.#timesInARow + 1 : 0;
    if (this.#timesInARow >= OFTEN) this.#reportConflict(claim.generation, now);
    const dueAtMs = this.#roseAtMs + REFUTATION_INTERVAL_MS;
    if (now >= dueAtMs) this.#rise(claim, now);
    else this.#held = { claim, dueAtMs };
  }

  /**
   * Handles a link handshake (hello) in which the other end claimed our own address. The link may be outbound or
   * inbound.
   */
  onAnswer({ isOurs, generation, ip }: Answer, isDialledByUs: boolean, now: number): void {
    if (isDialledByUs) this.#isDialling = false;
    if (isOurs) {
      if (isDialledByUs && this.hasYielded) this.#resume(now);
      return;
    }
    this.#reportConflict(generation, now, ip);
    if (!isDialledByUs) return;
    const waitMs = Math.min(
      2 * (this.#yielded?.waitMs ?? FIRST_ADDRESS_CHECK_MS / 2),
      LONGEST_ADDRESS_CHECK_MS,
    );
    const isNew = !this.hasYielded;
    this.#yielded = { checkAtMs: now + waitMs, waitMs };
    this.#held = undefined;
    if (isNew) this.#context.onYield(now);
  }

  /** Our own address could not be reached. */
  onNoAnswer(now: number): void {
    this.#isDialling = false;
    if (this.hasYielded) this.#resume(now);
  }

  onTimeout(now: number): void {
    const { checkAtMs: lookAtMs, waitMs } = this.#yielded ?? {
      checkAtMs: Number.POSITIVE_INFINITY,
      waitMs: 0,
    };
    if (now >= lookAtMs) {
      this.#yielded = { checkAtMs: now + waitMs, waitMs };
      this.#dialOwnAddress(now);
    }
    const held = this.#held;
    if (held === undefined || now < held.dueAtMs) return;
    this.#held = undefined;
    this.#rise(held.claim, now);
  }

  #dialOwnAddress(now: number): void {
    if (this.#isDialling) return;
    this.#isDialling = true;
    this.#context.dialOwnAddress(now);
  }

  #rise(claim: MemberRecord, now: number): void {
    this.#roseAtMs = now;
    this.#context.riseAbove(claim, now);
  }

  #resume(now: number): void {
    this.#yielded = undefined;
    this.#context.onResume(now);
  }

  #reportConflict(generation: number, now: number, ip?: string): void {
    const where = ip === undefined ? "" : `calls from ${ip}, `;
    const message = `another process also uses the address ${this.#address}: it ${where}was started at ${timeOf(generation)} by its clock, this one at ${timeOf(this.#startedAt)}; give one of them another address`;
    this.#context.onConflict(message, now);
  }
}

/**
 * The latest time that a `Date` can hold. Another peer may claim a start time beyond it, which must be clamped before
 * it is formatted.
 */
const LAST_DATE_MS = 8_640_000_000_000_000;

function timeOf(generation: number): string {
  const epochMs = Math.min(GENERATION_EPOCH_MS + generation, LAST_DATE_MS);
  // biome-ignore lint/style/noRestrictedGlobals: it writes a number as a date, and reads no clock
  return new Date(epochMs).toISOString();
}
