// Schedules the dials of seeds, the addresses that a person or discovery gave. The peer dials them for ever,
// since they reunite a cluster however long it was split.

import type { Limits } from "../../../base/core/limits.js";
import { backoffMs, type Random } from "../../../base/core/random.js";
import { SEED_BACKOFF, type Timing } from "../../../base/core/shared-timing.js";
import { findingOf, type SeedFinding } from "./seed-failures.js";

/** A seed that has gone may restart, and listens only briefly before it acts alone. So it is redialled this often. */
const REDIAL_MS = 900;
const REDIAL_FOR_MS = 300_000;
/** In a large cluster each member redials less often, so that all together dial about 30 times a second. */
const REDIAL_MS_PER_MEMBER = 30;

/** A seed and the state of its current attempt. */
interface SeedEntry {
  readonly seed: string;
  dueMs: number;
  /** The addresses that it last resolved to. */
  addresses?: readonly string[];
  /** Consecutive unanswered attempts. */
  failures: number;
  /** Steps of the current attempt that have not ended: its look-up, then its dials. */
  pending: number;
  /** Whether one of the current attempt's dials was answered. */
  answered: boolean;
  /** Whether one of these answers was a whole exchange. */
  exchanged: boolean;
  findings: Map<string, SeedFinding>;
  /** Why a program refused a dial of the current attempt. That says more than a closed port at another address. */
  refusal?: string | undefined;
  /** Set by a death that may be the seed's. `address`: the dead member, until it is listed again. */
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
  /** By address, once all dials of the attempt have ended. */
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

/** The seeds with the time at which each is due. */
export class SeedSchedule {
  readonly #limits: Limits;
  readonly #timing: Timing;
  readonly #random: Random;
  readonly #seeds = new Map<string, SeedEntry>();
  /** At most `maxAddressesPerSeed` for each seed, since an attempt ends before the next begins. */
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

  /** True for an address of one of our seeds, which somebody chose on purpose. */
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

  /** When the next seed is due; undefined when all are under way, or there is none. */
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

  /** The look-up of a seed gave these addresses, each of which is to be dialled. */
  onResolved(seed: string, addresses: readonly string[]): void {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return;
    entry.pending += addresses.length - 1;
    for (const address of addresses) this.#dials.push({ seed, address });
  }

  /** An address to dial now; undefined when none is left, or enough dials are under way. */
  takeDial(): SeedDial | undefined {
    if (this.#dialsUnderWay >= this.#limits.maxDials) return undefined;
    const dial = this.#dials.shift();
    if (dial !== undefined) this.#dialsUnderWay += 1;
    return dial;
  }

  /** A dial from {@link takeDial} has ended. */
  endDial(): void {
    this.#dialsUnderWay -= 1;
  }

  /** A member died and the seeds may know more, so each becomes due within the maximum backoff. */
  hurry(now: number): void {
    for (const entry of this.#seeds.values()) {
      const soonMs = now + this.#random() * SEED_BACKOFF.maxMs;
      entry.dueMs = Math.min(entry.dueMs, soonMs);
    }
  }

  /** A member has failed or left. It may be a seed that answered so far, also under another address. */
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

  /** The findings of the latest attempt; undefined while it goes on. */
  findingsOf(seed: string): ReadonlyMap<string, SeedFinding> | undefined {
    const entry = this.#seeds.get(seed);
    return entry?.pending === 0 ? entry.findings : undefined;
  }

  /**
   * Records an answered dial, which gives an outcome at once. If it answered only a ping, with no exchange, we learnt
   * nothing and the seed is due again soon.
   */
  onAnswered(seed: string, exchanged: boolean, now: number): SeedOutcome | undefined {
    const entry = this.#seeds.get(seed);
    if (entry === undefined) return undefined;
    entry.answered = true;
    entry.exchanged ||= exchanged;
    this.#onDialEnded(entry, now);
    return { type: "seed-answered", seed };
  }

  /** Records a failed dial. Only the attempt's last dial gives an outcome. */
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
    // A member that leaves still answers for a moment.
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
