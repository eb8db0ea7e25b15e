// Finds the cluster through its seeds, for both the native and the legacy protocol. It resolves each seed, dials each
// of its addresses, and reports whether any answered.

import { setLatest } from "../../../base/core/collections/latest-entries.js";
import type { Limits } from "../../../base/core/limits.js";
import { parseAddress } from "../../../base/core/members/address.js";
import { findingOf, isSkipped, withLikelyCause } from "./seed-failures.js";
import type { SeedDial, SeedOutcome, SeedSchedule } from "./seed-schedule.js";

/** The result of looking up a seed's name. If there are no addresses, the look-up failed for `reason`. */
export interface SeedResolved {
  readonly type: "seed-resolved";
  readonly seed: string;
  readonly addresses: readonly string[];
  readonly reason: string;
  /** The underlying error. The core does not inspect it, and only passes it on. */
  readonly cause?: unknown;
}

/** An effect that asks the driver to resolve a seed's name to addresses. */
export interface SeedLookup {
  readonly type: "lookup-seed";
  readonly seed: string;
}

/**
 * An output of `SeedDials`: either a request to resolve a seed's name, or the outcome of an attempt to reach a seed.
 */
export type SeedEffect = SeedLookup | SeedOutcome;

/** Why a dial or a look-up failed, and the underlying error. */
export interface DialFailure {
  readonly reason: string;
  readonly cause?: unknown;
}

/**
 * The failure reason that is reported for a seed while this peer is not dialling at all, because it has yielded its
 * address to another process.
 */
const YIELDED =
  "another process uses this peer's address, so this peer stays silent until that process ends";

const MAX_REMEMBERED_FAILURES = 256;

export interface SeedDialsContext {
  /** Our own address. */
  readonly address: string;
  readonly limits: Limits;
  readonly schedule: SeedSchedule;
  /** Whether the address needs no dial, because it is a member or already linked. */
  isKnown(address: string): boolean;
  /**
   * True while this peer lists no other member. In that state, an answer from a seed does not mean that the cluster has
   * been found.
   */
  isAlone(): boolean;
  /** True while this peer does not dial anyone, because another process uses this peer's address. */
  hasYielded(): boolean;
  /** Dials an address for a seed. The outcome is reported to {@link SeedDials.onDialEnded}. */
  dialSeed(address: string, seed: string, now: number): void;
  emit(effect: SeedEffect): void;
}

/** Dials the seeds of one peer, repeatedly, for as long as the peer runs. */
export class SeedDials {
  readonly #context: SeedDialsContext;
  /**
   * The addresses that turned out not to speak the native protocol, and are still to be tried with the legacy protocol.
   * Each address maps to the seeds that resolved to it.
   */
  readonly #untried = new Map<string, readonly string[]>();
  /**
   * The result of the latest dial to each address that was actually attempted. After too many unanswered dials the
   * transport may skip a dial, and the stored result is then reported for the skipped dial.
   */
  readonly #failures = new Map<string, DialFailure | undefined>();
  #isEnded = false;

  constructor(context: SeedDialsContext) {
    this.#context = context;
  }

  /** Adds a seed and dials it at once. Returns false if there are too many seeds. */
  add(seed: string, now: number): boolean {
    if (!this.#context.schedule.add(seed, now)) return false;
    if (this.#context.hasYielded())
      this.#emitOutcome({ type: "seed-failed", seed, reason: YIELDED });
    else this.onTimeout(now);
    return true;
  }

  /** Stops dialling, because this peer is leaving. */
  end(): void {
    this.#isEnded = true;
  }

  /** Starts resolving and dialling each seed whose next attempt is due. */
  onTimeout(now: number): void {
    for (const seed of this.#context.schedule.takeDue(now)) {
      // A seed that is not an IP address is a DNS name or the name of a seed source. The driver resolves both.
      if ((parseAddress(seed)?.hostType ?? "name") === "name") {
        this.#context.emit({ type: "lookup-seed", seed });
      } else this.#onAddresses(seed, [seed], now);
    }
  }

  onResolved(input: SeedResolved, now: number): void {
    const { limits, schedule } = this.#context;
    const addresses = input.addresses.slice(0, limits.maxAddressesPerSeed);
    // Only the first `maxAddressesPerSeed` addresses are dialled, but a peer may be listening at a skipped address.
    // Record the first skipped address as unanswered, so that this peer does not conclude that no cluster exists.
    const skipped = input.addresses[addresses.length];
    if (skipped !== undefined) schedule.onFound(input.seed, skipped, "unanswered");
    if (addresses.length > 0) return this.#onAddresses(input.seed, addresses, now);
    // Forget the seed's old addresses. A peer that later takes over one of them must not be treated as a seed.
    schedule.setAddresses(input.seed, []);
    this.#emitOutcome(this.#failed(input.seed, input, now));
  }

  /**
   * Records that an address does not speak the native protocol. {@link onTried} later reports whether it speaks the
   * legacy protocol.
   */
  onOtherDialect(seed: string, address: string): void {
    this.#untried.set(address, [...(this.#untried.get(address) ?? []), seed]);
  }

  /**
   * True if the address was found not to speak the native protocol, and has yet to be tried with the legacy protocol.
   */
  isUntried(address: string): boolean {
    return this.#untried.has(address);
  }

  /**
   * Handles the result of retrying a seed's address with the legacy protocol, after the address turned out not to speak
   * the native protocol. Only this retry shows whether a peer is there, because an unrelated gRPC server responds to a
   * native call just as a legacy peer does.
   */
  onTried(address: string, failure: string | undefined, now: number): void {
    const seeds = this.#untried.get(address) ?? [];
    this.#untried.delete(address);
    const failed = failure === undefined ? undefined : { reason: failure };
    for (const seed of seeds) this.onDialEnded({ seed, address }, failed, now);
  }

  /** Handles the end of a dial for a seed. `latest` is the failure, or undefined if the dial succeeded. */
  onDialEnded({ seed, address }: SeedDial, latest: DialFailure | undefined, now: number): void {
    const earlier = latest && isSkipped(latest.reason) ? this.#failures.get(address) : undefined;
    const failure = earlier ?? latest;
    setLatest(this.#failures, address, failure, MAX_REMEMBERED_FAILURES);
    this.#context.schedule.onFound(seed, address, failure ? findingOf(failure.reason) : "other");
    this.#endDial(failure ? this.#failed(seed, failure, now) : this.#answered(seed, now), now);
  }

  /** Handles a seed's address that answered only a ping: a peer is there, but we did not get its member list. */
  onPong({ seed, address }: SeedDial, now: number): void {
    this.#context.schedule.onFound(seed, address, "other");
    this.#endDial(this.#context.schedule.onAnswered(seed, false, now), now);
  }

  #endDial(outcome: SeedOutcome | undefined, now: number): void {
    this.#context.schedule.endDial();
    this.#emitOutcome(outcome);
    this.#dial(now);
  }

  /**
   * Dials a seed's resolved addresses. Our own address is skipped; it appears whenever all peers share one seed list.
   */
  #onAddresses(seed: string, addresses: readonly string[], now: number): void {
    const { schedule } = this.#context;
    schedule.setAddresses(seed, addresses);
    const others = addresses.filter((address) => address !== this.#context.address);
    if (others.length < addresses.length) schedule.onFound(seed, this.#context.address, "self");
    if (others.length === 0) return this.#emitOutcome(this.#answered(seed, now));
    schedule.onResolved(seed, others);
    this.#dial(now);
  }

  #dial(now: number): void {
    const { schedule } = this.#context;
    while (!this.#isEnded) {
      const next = schedule.takeDial();
      if (next === undefined) return;
      // Do not dial a seed that is already a member, because it is probed like any other member. If all peers also
      // dialled it periodically, its load would grow with the size of the cluster.
      if (!this.#context.isKnown(next.address)) {
        this.#context.dialSeed(next.address, next.seed, now);
        continue;
      }
      schedule.endDial();
      schedule.onFound(next.seed, next.address, "other");
      this.#emitOutcome(this.#answered(next.seed, now));
    }
  }

  /**
   * Records that a seed answered. If this peer still knows no other member, the answer came from this peer itself or
   * from another lone peer, so the seed is retried soon.
   */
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

  #emitOutcome(outcome: SeedOutcome | undefined): void {
    const { schedule, emit } = this.#context;
    if (outcome !== undefined) emit({ ...outcome, findings: schedule.findingsOf(outcome.seed) });
  }
}
