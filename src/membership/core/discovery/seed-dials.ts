// Finds the cluster by its seeds, in either dialect: looks them up, dials each of their addresses, and tells
// whether one answered.

import { parseAddress } from "../../../base/core/address.js";
import { setLatest } from "../../../base/core/latest-entries.js";
import type { Limits } from "../../../base/core/limits.js";
import { findingOf, isSkipped, withLikelyCause } from "./seed-failures.js";
import type { SeedDial, SeedOutcome, SeedSchedule } from "./seed-schedule.js";

/** The result of looking up a seed's name. If there are no addresses, the look-up failed for `reason`. */
export interface SeedResolved {
  readonly type: "seed-resolved";
  readonly seed: string;
  readonly addresses: readonly string[];
  readonly reason: string;
  /** The underlying error, which is only passed on. */
  readonly cause?: unknown;
}

/** Look up the addresses behind a seed's name. */
export interface SeedLookup {
  readonly type: "lookup-seed";
  readonly seed: string;
}

/** The look-ups that seed dialling requests, and the outcome of each attempt. */
export type SeedEffect = SeedLookup | SeedOutcome;

/** Why a dial or a look-up failed, and the underlying error. */
export interface DialFailure {
  readonly reason: string;
  readonly cause?: unknown;
}

/** Why a seed is not dialled yet. */
const YIELDED =
  "another process uses this peer's address, so this peer stays silent until that process ends";

const MAX_REMEMBERED_FAILURES = 256;

/** The dependencies of {@link SeedDials}. */
export interface SeedDialsContext {
  /** Our own address. */
  readonly address: string;
  readonly limits: Limits;
  readonly schedule: SeedSchedule;
  /** Whether the address needs no dial, because it is a member or already linked. */
  isKnown(address: string): boolean;
  /** True while no other member is listed, so an answer has not found the cluster. */
  isAlone(): boolean;
  /** True while we stay quiet because another process uses our address. */
  hasYielded(): boolean;
  /** Dials an address for a seed. The outcome is reported to {@link SeedDials.onDialEnded}. */
  dialSeed(address: string, seed: string, now: number): void;
  emit(effect: SeedEffect): void;
}

/** The seeds of one peer, dialled for ever. */
export class SeedDials {
  readonly #context: SeedDialsContext;
  /** Addresses that do not speak the native protocol, with the seeds that they were dialled for. */
  readonly #untried = new Map<string, readonly string[]>();
  /** By address: how its latest real dial ended. That stands in for a dial that is skipped. */
  readonly #failures = new Map<string, DialFailure | undefined>();
  #isEnded = false;

  constructor(context: SeedDialsContext) {
    this.#context = context;
  }

  /** Adds a seed and dials it at once. Returns false when there are too many. */
  add(seed: string, now: number): boolean {
    if (!this.#context.schedule.add(seed, now)) return false;
    if (this.#context.hasYielded()) this.#tell({ type: "seed-failed", seed, reason: YIELDED });
    else this.onTimeout(now);
    return true;
  }

  /** Stops dialling, because this peer is leaving. */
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
    const { limits, schedule } = this.#context;
    const addresses = input.addresses.slice(0, limits.maxAddressesPerSeed);
    // A peer may be at an address that is never dialled.
    const skipped = input.addresses[addresses.length];
    if (skipped !== undefined) schedule.onFound(input.seed, skipped, "unanswered");
    if (addresses.length > 0) return this.#onAddresses(input.seed, addresses, now);
    // Forget its old addresses: a peer that later takes one of them was never named as a seed.
    schedule.setAddresses(input.seed, []);
    this.#tell(this.#failed(input.seed, input, now));
  }

  /** The address does not speak the native protocol. {@link onTried} reports whether it speaks the legacy one. */
  onOtherDialect(seed: string, address: string): void {
    this.#untried.set(address, [...(this.#untried.get(address) ?? []), seed]);
  }

  /** True until we know whether the address speaks the legacy protocol. */
  isUntried(address: string): boolean {
    return this.#untried.has(address);
  }

  /**
   * Reports whether a legacy peer is at the address. Any gRPC server gives some answer, so it may be something else.
   */
  onTried(address: string, failure: string | undefined, now: number): void {
    const seeds = this.#untried.get(address) ?? [];
    this.#untried.delete(address);
    const failed = failure === undefined ? undefined : { reason: failure };
    for (const seed of seeds) this.onDialEnded({ seed, address }, failed, now);
  }

  /** A dial for a seed has succeeded or failed. */
  onDialEnded({ seed, address }: SeedDial, latest: DialFailure | undefined, now: number): void {
    const earlier = latest && isSkipped(latest.reason) ? this.#failures.get(address) : undefined;
    const failure = earlier ?? latest;
    setLatest(this.#failures, address, failure, MAX_REMEMBERED_FAILURES);
    this.#context.schedule.onFound(seed, address, failure ? findingOf(failure.reason) : "other");
    this.#endDial(failure ? this.#failed(seed, failure, now) : this.#answered(seed, now), now);
  }

  /** A seed's address answered only a ping: a peer is there, but we learnt nothing from it. */
  onPong({ seed, address }: SeedDial, now: number): void {
    this.#context.schedule.onFound(seed, address, "other");
    this.#endDial(this.#context.schedule.onAnswered(seed, false, now), now);
  }

  #endDial(outcome: SeedOutcome | undefined, now: number): void {
    this.#context.schedule.endDial();
    this.#tell(outcome);
    this.#dial(now);
  }

  /** A seed list that all peers share includes our own address, which is not dialled. */
  #onAddresses(seed: string, addresses: readonly string[], now: number): void {
    const { schedule } = this.#context;
    schedule.setAddresses(seed, addresses);
    const others = addresses.filter((address) => address !== this.#context.address);
    if (others.length < addresses.length) schedule.onFound(seed, this.#context.address, "self");
    if (others.length === 0) return this.#tell(this.#answered(seed, now));
    schedule.onResolved(seed, others);
    this.#dial(now);
  }

  #dial(now: number): void {
    const { schedule } = this.#context;
    while (!this.#isEnded) {
      const next = schedule.takeDial();
      if (next === undefined) return;
      // A listed seed gets probes and exchanges like any member. If all peers also dialled it every period, its load
      // would grow with the cluster.
      if (!this.#context.isKnown(next.address)) {
        this.#context.dialSeed(next.address, next.seed, now);
        continue;
      }
      schedule.endDial();
      schedule.onFound(next.seed, next.address, "other");
      this.#tell(this.#answered(next.seed, now));
    }
  }

  /** A peer that is still alone retries soon: the answer came from itself, or from another lone peer. */
  #answered(seed: string, now: number): SeedOutcome | undefined {
    const { schedule, isAlone } = this.#context;
    return schedule.onAnswered(seed, !isAlone(), now);
  }

  #failed(seed: string, { reason, cause }: DialFailure, now: number): SeedOutcome | undefined {
    const outcome = this.#context.schedule.onFailed(seed, reason, now);
    if (outcome?.type !== "seed-failed") return outcome;
    const ownCause = outcome.reason === reason ? cause : undefined;
    return { ...outcome, reason: withLikelyCause(outcome.reason), cause: ownCause };
  }

  #tell(outcome: SeedOutcome | undefined): void {
    const { schedule, emit } = this.#context;
    if (outcome !== undefined) emit({ ...outcome, findings: schedule.findingsOf(outcome.seed) });
  }
}
