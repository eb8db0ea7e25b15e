// Schedules the dials of seeds, which are join addresses from the user or from discovery. The peer keeps dialling them
// indefinitely, because they reunite a cluster no matter how long it was split.

import type { Limits } from "../../../base/core/limits.js";
import { backoffMs, type Random } from "../../../base/core/random.js";
import { SEED_BACKOFF, type Timing } from "../../../base/core/timing/shared-timing.js";
import { findingOf, type SeedFinding } from "./seed-failures.js";

/**
 * The maximum redial interval for a seed whose member has died. The seed may restart, and it then waits only briefly
 * for other peers before it acts alone.
 */
const REDIAL_MS = 900;
const REDIAL_FOR_MS = 300_000;
/** In a large cluster each member redials less often, so that all together dial about 30 times a second. */
const REDIAL_MS_PER_MEMBER = 30;

/** A seed and the state of its current attempt. */
interface SeedEntry {
  readonly seed: string;
  dueMs: number;
  /** The addresses that the seed last resolved to. */
  addresses?: readonly string[];
  /** Consecutive unanswered attempts. */
  failures: number;
  /** The number of unfinished steps in the current attempt: first its look-up, then its dials. */
  pending: number;
  /** Whether one of the current attempt's dials was answered. */
  answered: boolean;
  /** Whether any answered dial of the current attempt completed an exchange, and not just a ping. */
  exchanged: boolean;
  findings: Map<string, SeedFinding>;
  /**
   * The reason for which a listening program rejected a dial of the current attempt. It is reported in preference to a
   * closed port at another address, because it is more informative.
   */
  refusal?: string | undefined;
  /**
   * Enables faster redials after the death of a member that may be this seed. `address` is the dead member's address,
   * and is cleared when that member is listed again.
   */
  redial?: { address: string | undefined; readonly maxMs: number; readonly untilMs: number };
}

/** One address of a seed, to be dialled. */
export interface SeedDial {
  readonly seed: string;
  readonly address: string;
}

/** How an attempt to reach a seed ended. */
export type SeedOutcome = {
  readonly seed: string;
  /** The finding at each address. Set only after all dials of the attempt have ended. */
  readonly findings?: ReadonlyMap<string, SeedFinding> | undefined;
} & (
  | { readonly type: "seed-answered" }
  | {
      readonly type: "seed-failed";
      readonly reason: string;
      /** The underlying error, if any. */
      readonly cause?: unknown;
    }
);

/** Tracks each seed's current attempt, and the time at which its next attempt is due. */
export class SeedSchedule {
  readonly #limits: Limits;
  readonly #timing: Timing;
  readonly #random: Random;
  readonly #seeds = new Map<string, SeedEntry>();
  /**
   * The queue of dials that have not started. It holds at most `maxAddressesPerSeed` per seed, because a seed's attempt
   * ends before its next attempt begins.
   */
  readonly #dials: SeedDial[] = [];
  #dialsUnderWay = 0;

  constructor(limits: Limits, timing: Timing, random: Random) {
    this.#limits = limits;
    this.#timing = timing;
    this.#random = random;
  }

  get size(): number {
    return this.#seeds.size;
  }

  /** Whether one of our seeds resolves to this address, which means that the user chose the address deliberately. */
  leadsTo(address: string): boolean {
    return [...this.#seeds.values()].some(({ addresses }) => addresses?.includes(address));
  }

  setAddresses(seed: string, addresses: readonly string[]): void {
    const held = this.#seeds.get(seed);
    if (held !== undefined) held.addresses = addresses;
  }

  /** Adds a seed that is due at once, or makes a known idle seed due. Returns false at the seed limit. */
  add(seed: string, now: number): boolean {
    const held = this.#seeds.get(seed);
    if (held !== undefined) {
      if (held.pending === 0) held.dueMs = now;
      return true;
    }
    if (this.#seeds.size >= this.#limits.maxSeeds) return false;
    this.#seeds.set(seed, {
      seed,
      dueMs: now,
      failures: 0,
      pending: 0,
      answered: false,
      exchanged: false,
      findings: new Map(),
    });
    return true;
  }

  /** When the next seed is due. Returns undefined if there are no seeds, or every seed has an attempt in flight. */
  nextAtMs(): number | undefined {
    let next: number | undefined;
    for (const entry of this.#seeds.values()) {
      if (entry.pending === 0 && (next === undefined || entry.dueMs < next)) next = entry.dueMs;
    }
    return next;
  }

  /** Begins an attempt for each seed that is due, and returns these seeds. */
  takeDue(now: number): string[] {
    const due: string[] = [];
    for (const entry of this.#seeds.values()) {
      if (entry.pending > 0 || entry.dueMs > now) continue;
      entry.pending = 1;
      entry.answered = false;
      entry.exchanged = false;
      entry.findings = new Map();
      entry.refusal = undefined;
      due.push(entry.seed);
    }
    return due;
  }

  /** Queues a dial for each address that the seed's look-up returned. */
  onResolved(seed: string, addresses: readonly string[]): void {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return;
    entry.pending += addresses.length - 1;
    for (const address of addresses) this.#dials.push({ seed, address });
  }

  /** Returns the next address to dial, or undefined if the queue is empty or `maxDials` dials are in flight. */
  takeDial(): SeedDial | undefined {
    if (this.#dialsUnderWay >= this.#limits.maxDials) return undefined;
    const dial = this.#dials.shift();
    if (dial !== undefined) this.#dialsUnderWay += 1;
    return dial;
  }

  /** Releases the concurrency slot of a dial that {@link takeDial} returned. */
  endDial(): void {
    this.#dialsUnderWay -= 1;
  }

  /**
   * Makes every seed due within the maximum backoff. Called when a member dies, because the seeds may have newer
   * membership information.
   */
  hurry(now: number): void {
    for (const entry of this.#seeds.values()) {
      const soonMs = now + this.#random() * SEED_BACKOFF.maxMs;
      entry.dueMs = Math.min(entry.dueMs, soonMs);
    }
  }

  /**
   * Speeds up redials after a member has failed or left. The member may be any seed that has answered so far, because a
   * seed's address can differ from the address that the member advertises.
   */
  onGone(address: string, liveCount: number, now: number): void {
    this.hurry(now);
    const maxMs = Math.max(REDIAL_MS, REDIAL_MS_PER_MEMBER * liveCount);
    if (maxMs >= SEED_BACKOFF.maxMs) return;
    for (const entry of this.#seeds.values()) {
      const isNamed = entry.addresses?.includes(address) === true;
      if (!isNamed && entry.failures > 0) continue;
      const dead = isNamed ? address : entry.redial?.address;
      entry.redial = { address: dead, maxMs, untilMs: now + REDIAL_FOR_MS };
      entry.dueMs = Math.min(entry.dueMs, now + this.#random() * maxMs);
    }
  }

  onListed(address: string): void {
    for (const { redial } of this.#seeds.values()) {
      if (redial?.address === address) redial.address = undefined;
    }
  }

  /** Records the first finding of the current attempt at an address. */
  onFound(seed: string, address: string, finding: SeedFinding): void {
    const findings = this.#seeds.get(seed)?.findings;
    if (findings?.has(address) === false) findings.set(address, finding);
  }

  /** The findings of the seed's latest attempt, or undefined while that attempt is in flight. */
  findingsOf(seed: string): ReadonlyMap<string, SeedFinding> | undefined {
    const entry = this.#seeds.get(seed);
    return entry?.pending === 0 ? entry.findings : undefined;
  }

  /**
   * Records an answered dial, and returns the outcome without waiting for the attempt's other dials. If the seed
   * answered only a ping, with no exchange, we received no members, so the seed is due again soon.
   */
  onAnswered(seed: string, exchanged: boolean, now: number): SeedOutcome | undefined {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return undefined;
    entry.answered = true;
    entry.exchanged ||= exchanged;
    this.#onDialEnded(entry, now);
    return { type: "seed-answered", seed };
  }

  /** Records a failed dial. Returns an outcome only for the last dial of the attempt. */
  onFailed(seed: string, reason: string, now: number): SeedOutcome | undefined {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return undefined;
    if (findingOf(reason) === "other") entry.refusal = reason;
    const isLast = this.#onDialEnded(entry, now);
    if (!isLast) return undefined;
    if (entry.answered) return { type: "seed-answered", seed };
    return { type: "seed-failed", seed, reason: entry.refusal ?? reason };
  }

  /** Returns whether this was the attempt's last dial. */
  #onDialEnded(entry: SeedEntry, now: number): boolean {
    entry.pending -= 1;
    if (entry.pending > 0) return false;
    const redial = now < (entry.redial?.untilMs ?? now) ? entry.redial : undefined;
    // A leaving member keeps answering for a moment, so its answer must not end the fast redials.
    const isAway = entry.addresses?.some((address) => address === redial?.address) === true;
    if (entry.exchanged && !isAway) {
      entry.failures = 0;
      entry.dueMs = now + this.#timing.seedPeriodMs * (0.75 + this.#random() / 2);
    } else {
      entry.failures += 1;
      const range = { ...SEED_BACKOFF, maxMs: redial?.maxMs ?? SEED_BACKOFF.maxMs };
      entry.dueMs = now + backoffMs(entry.failures, range, this.#random);
    }
    return true;
  }
}
