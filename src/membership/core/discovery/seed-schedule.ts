// Schedules the dials of seeds, which are join addresses from the user or from discovery. The peer keeps dialling them
// indefinitely, because they reunite a cluster no matter how long it was split.

import type { Limits } from "../../../base/core/limits.js";
import { backoffMs, type Random } from "../../../base/core/random.js";
import { SEED_BACKOFF, type Timing } from "../../../base/core/timing/shared-timing.js";
import { findingOf, type SeedFinding } from "./seed-failures.js";

/**
 * The maximum interval between dials to a seed whose member has died, in a cluster of up to 30 members. The interval is
 * short because the seed may restart, and a restarted seed waits only briefly for other peers before it continues
 * alone. It applies for `REDIAL_FOR_MS` after the death.
 */
const REDIAL_MS = 900;
const REDIAL_FOR_MS = 300_000;
/**
 * In a larger cluster, the maximum interval for redialling a dead seed is this much per live member, so that all
 * members together dial it about 30 times a second.
 */
const REDIAL_MS_PER_MEMBER = 30;

/**
 * A seed, and the state of the current attempt to reach it. An attempt resolves the seed's name and dials each address.
 */
interface SeedEntry {
  readonly seed: string;
  dueMs: number;
  /** The addresses that the seed last resolved to. */
  addresses?: readonly string[];
  /** The number of consecutive attempts that count as failed, including those that exchanged no member list. */
  failures: number;
  /** The number of unfinished steps in the current attempt: first its look-up, then its dials. */
  pending: number;
  /** Whether one of the current attempt's dials was answered. */
  answered: boolean;
  /**
   * Whether the current attempt exchanged member lists with any of the seed's addresses. An answered ping does not
   * count.
   */
  exchanged: boolean;
  findings: Map<string, SeedFinding>;
  /**
   * The error from a dial in the current attempt that reached a listening program and was rejected. If the whole
   * attempt fails, this error is reported, because it is more informative than errors such as a closed port at the
   * seed's other addresses.
   */
  refusal?: string | undefined;
  /**
   * Makes this seed be retried more often after the death of a member that may be this seed. Until `untilMs`, the retry
   * backoff is capped at `maxMs`. `address` is the dead member's address, and is cleared when that member rejoins.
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
  /**
   * What the dial of each of the seed's addresses found: this peer, a closed port, no answer, or another program. Set
   * only after all dials of the attempt have finished.
   */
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

/** Tracks, for each seed, the current attempt to resolve and dial it, and the time at which the next attempt is due. */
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

  /**
   * Adds a seed, which is due to be dialled immediately. A known seed becomes due immediately too, unless it is being
   * dialled. Returns false if `maxSeeds` is reached.
   */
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

  /** Returns the seeds that are due to be dialled, and marks each as having an attempt in flight. */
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
   * Makes every seed due within the maximum backoff. Called when the seeds may have newer membership information, for
   * example after a member has died.
   */
  hurry(now: number): void {
    for (const entry of this.#seeds.values()) {
      const soonMs = now + this.#random() * SEED_BACKOFF.maxMs;
      entry.dueMs = Math.min(entry.dueMs, soonMs);
    }
  }

  /**
   * Shortens the seeds' retry backoff after a member has failed or left, in case that member is a seed and restarts.
   * This applies to seeds that resolve to the member's address. It also applies to every seed that is currently
   * answering, because a seed's address can differ from the address that the member advertises.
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

  /**
   * Records what the dial of one of a seed's addresses found, such as a closed port. Only the first result for an
   * address in each attempt is kept.
   */
  onFound(seed: string, address: string, finding: SeedFinding): void {
    const findings = this.#seeds.get(seed)?.findings;
    if (findings?.has(address) === false) findings.set(address, finding);
  }

  /**
   * Returns what the latest attempt found at each of the seed's addresses, such as a closed port. Returns undefined
   * while that attempt is in flight.
   */
  findingsOf(seed: string): ReadonlyMap<string, SeedFinding> | undefined {
    const entry = this.#seeds.get(seed);
    return entry?.pending === 0 ? entry.findings : undefined;
  }

  /**
   * Records that one of a seed's addresses answered, and returns the outcome without waiting for the dials to its other
   * addresses. If only a ping was answered (`exchanged` is false), we received no member list, so the seed is retried
   * soon.
   */
  onAnswered(seed: string, exchanged: boolean, now: number): SeedOutcome | undefined {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return undefined;
    entry.answered = true;
    entry.exchanged ||= exchanged;
    this.#onDialEnded(entry, now);
    return { type: "seed-answered", seed };
  }

  /**
   * Records that the dial to one of a seed's addresses failed. Returns the seed's outcome if this was the last pending
   * dial for it, and otherwise undefined.
   */
  onFailed(seed: string, reason: string, now: number): SeedOutcome | undefined {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return undefined;
    if (findingOf(reason) === "other") entry.refusal = reason;
    const isLast = this.#onDialEnded(entry, now);
    if (!isLast) return undefined;
    if (entry.answered) return { type: "seed-answered", seed };
    return { type: "seed-failed", seed, reason: entry.refusal ?? reason };
  }

  /**
   * Counts one of a seed's dials as finished. If it was the last pending dial, schedules the seed's next attempt and
   * returns true.
   */
  #onDialEnded(entry: SeedEntry, now: number): boolean {
    entry.pending -= 1;
    if (entry.pending > 0) return false;
    const redial = now < (entry.redial?.untilMs ?? now) ? entry.redial : undefined;
    // A seed is redialled frequently after its member has died. A seed that has announced its leave still answers for a
    // moment, and that answer must not stop the redialling. So count the attempt as failed if the seed resolves to the
    // dead member's address.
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
