// Finds the cluster by its seeds, in either dialect: looks them up, dials each of their addresses, and tells
// whether one answered.

import { parseAddress } from "../base/address.js";
import type { Limits } from "../base/limits.js";
import type { SeedOutcome, SeedSchedule } from "./seed-schedule.js";

/** A seed's name was looked up; without addresses the look-up failed for `reason`. */
export interface SeedResolved {
  readonly type: "seed-resolved";
  readonly seed: string;
  readonly addresses: readonly string[];
  readonly reason: string;
  /** The error underneath; passed on, never looked into. */
  readonly cause?: unknown;
}

/** Look up the addresses behind a seed's name. */
export interface SeedLookup {
  readonly type: "lookup-seed";
  readonly seed: string;
}

/** What the dials of seeds ask for, and what came of each attempt. */
export type SeedEffect = SeedLookup | SeedOutcome;

/** Why a dial or a look-up failed, in words, and the error underneath. */
export interface DialFailure {
  readonly reason: string;
  readonly cause?: unknown;
}

/** Why a seed is not dialled yet. */
const YIELDED =
  "another process goes by our address, and this one keeps still until that has ended";

/** What the dials of seeds work on. */
export interface SeedDialsContext {
  /** Our own address. */
  readonly address: string;
  readonly limits: Limits;
  readonly schedule: SeedSchedule;
  /** Whether there is nothing to find out at that address: it is a member, or a link to it stands. */
  isKnown(address: string): boolean;
  /** True while no other member is listed: then an answer is not what was looked for. */
  isAlone(): boolean;
  /** True while another process goes by our address, and we keep still. */
  hasYielded(): boolean;
  /** Dials an address for a seed; the end of that is told by {@link SeedDials.onDialEnded}. */
  dialSeed(address: string, seed: string, now: number): void;
  emit(effect: SeedEffect): void;
}

/** The seeds of one peer, dialled for ever. */
export class SeedDials {
  readonly #context: SeedDialsContext;
  /** Where each seed led to at last. */
  readonly #addresses = new Map<string, readonly string[]>();
  /** Addresses that do not speak the native protocol, with the seeds that they were dialled for. */
  readonly #untried = new Map<string, readonly string[]>();
  #isEnded = false;

  constructor(context: SeedDialsContext) {
    this.#context = context;
  }

  get size(): number {
    return this.#context.schedule.size;
  }

  /** True for an address that a seed of ours leads to: somebody named it on purpose. */
  leadsTo(address: string): boolean {
    for (const addresses of this.#addresses.values()) if (addresses.includes(address)) return true;
    return false;
  }

  /** When the next seed is due; undefined when all are under way, or there is none. */
  nextAtMs(): number | undefined {
    return this.#context.schedule.nextAtMs();
  }

  /** Adds a seed and dials it at once. Returns false when there are too many. */
  add(seed: string, now: number): boolean {
    if (!this.#context.schedule.add(seed, now)) return false;
    if (this.#context.hasYielded()) this.#tell({ type: "seed-failed", seed, reason: YIELDED });
    else this.onTimeout(now);
    return true;
  }

  /** A member went: the seeds may know more. */
  hurry(now: number): void {
    this.#context.schedule.hurry(now);
  }

  /** We leave: no further address is dialled. */
  end(): void {
    this.#isEnded = true;
  }

  /** Begins an attempt for each seed that is due. */
  onTimeout(now: number): void {
    for (const seed of this.#context.schedule.takeDue(now)) {
      // A seed that is not an address names a source, whose addresses the driver has.
      if ((parseAddress(seed)?.hostType ?? "name") === "name") {
        this.#context.emit({ type: "lookup-seed", seed });
      } else this.#onAddresses(seed, [seed], now);
    }
  }

  onResolved(input: SeedResolved, now: number): void {
    const addresses = input.addresses.slice(0, this.#context.limits.maxAddressesPerSeed);
    if (addresses.length > 0) return this.#onAddresses(input.seed, addresses, now);
    // It leads nowhere now: who comes to be where it led was named by nobody.
    this.#addresses.delete(input.seed);
    this.#tell(this.#failed(input.seed, input, now));
  }

  /** The native protocol is not spoken there: whether the legacy protocol is, {@link onTried} tells. */
  onOtherDialect(seed: string, address: string): void {
    this.#untried.set(address, [...(this.#untried.get(address) ?? []), seed]);
  }

  /** True while it is to be found out whether the legacy protocol is spoken at that address. */
  isUntried(address: string): boolean {
    return this.#untried.has(address);
  }

  /** A peer of the legacy protocol is there, or something else: any server of gRPC answers somehow. */
  onTried(address: string, failure: string | undefined, now: number): void {
    const seeds = this.#untried.get(address) ?? [];
    this.#untried.delete(address);
    const failed = failure === undefined ? undefined : { reason: failure };
    for (const seed of seeds) this.onDialEnded(seed, failed, now);
  }

  /** What was dialled for a seed has served, or failed. */
  onDialEnded(seed: string, failure: DialFailure | undefined, now: number): void {
    this.#endDial(failure ? this.#failed(seed, failure, now) : this.#answered(seed, now), now);
  }

  /** What was dialled for a seed answered a ping only: somebody is there, and nothing was learnt. */
  onPong(seed: string, now: number): void {
    this.#endDial(this.#context.schedule.onAnswered(seed, false, now), now);
  }

  #endDial(outcome: SeedOutcome | undefined, now: number): void {
    this.#context.schedule.endDial();
    this.#tell(outcome);
    this.#dial(now);
  }

  /** A seed list that is the same on all peers holds our own address too: it is not dialled. */
  #onAddresses(seed: string, addresses: readonly string[], now: number): void {
    const { schedule } = this.#context;
    this.#addresses.set(seed, addresses);
    const others = addresses.filter((address) => address !== this.#context.address);
    if (others.length === 0) {
      const outcome = this.#answered(seed, now);
      return this.#tell(outcome?.type === "seed-answered" ? { ...outcome, isSelf: true } : outcome);
    }
    schedule.onResolved(seed, others);
    this.#dial(now);
  }

  #dial(now: number): void {
    const { schedule } = this.#context;
    while (!this.#isEnded) {
      const next = schedule.takeDial();
      if (next === undefined) return;
      // A seed that is listed is watched over and exchanged with as a member: were it dialled by all
      // in every period, what it has to do would grow with the cluster.
      if (!this.#context.isKnown(next.address)) {
        this.#context.dialSeed(next.address, next.seed, now);
        continue;
      }
      schedule.endDial();
      this.#tell(this.#answered(next.seed, now));
    }
  }

  /** Who is still alone asks again soon: it was itself that answered, or another that is alone. */
  #answered(seed: string, now: number): SeedOutcome | undefined {
    const { schedule, isAlone } = this.#context;
    return schedule.onAnswered(seed, !isAlone(), now);
  }

  #failed(seed: string, { reason, cause }: DialFailure, now: number): SeedOutcome | undefined {
    const outcome = this.#context.schedule.onFailed(seed, reason, now);
    return outcome?.type === "seed-failed" ? { ...outcome, cause } : outcome;
  }

  #tell(outcome: SeedOutcome | undefined): void {
    if (outcome !== undefined) this.#context.emit(outcome);
  }
}
