// The receiving side of claims: grants each run of a scheduled job to the first member that claims it.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";

/** The name of the request that claims a run. Its value is the run's key. */
export const CLAIM = "gossip/cron";
/** The answer to a job's probe from the member that was granted its latest run. Earlier releases answer with a boolean. */
export const LATEST_RUNNER = "latest-runner";
/** The answer to a job's probe from a member that may still be scheduling its jobs. Earlier releases never give it. */
export const STARTING = "starting";
/** A member counts as starting for this long after its first call of `runCoordinator`. */
const STARTING_MS = 5_000;
/**
 * An owner skips its next run only if a stand-in ran the job within this time, so that no later day's run is skipped.
 * A day has only 23 hours when summer time begins.
 */
const EARLY_RUN_MS = 22 * 3_600_000;
/** Matches the due time that node-cron appends to the job's name in a key. */
const DUE_TIME = /:\d{4}-\d\d-\d\dT[\d:.]+Z$/;
/** A witness remembers this many runs, and as many jobs. */
const MAX_CLAIMS = 4_096;
/** A run is identified by this many bytes at the end of its key. */
const MAX_KEY_BYTES = 1_024;
/** The peer's property for its witness. The symbol is global because each bundle may have its own copy of this module. */
const WITNESS = Symbol.for("gossip.cron.witness");

/** Returns a run's key without its due time. */
export function jobOf(key: string): string {
  return key.replace(DUE_TIME, "");
}

/** Returns the key that probes a run's job. It has no due time, so it reserves no run. */
export function probeKeyOf(key: Uint8Array): Uint8Array {
  return Buffer.from(jobOf(runOf(key)));
}

/** Returns the key with which a stand-in records that a run is due. It names no real job, so it reserves no run. */
export function dueKeyOf(key: Uint8Array): Uint8Array {
  return Buffer.from(runOf(key).replace(DUE_TIME, "\0due$&"));
}

/** A run that fell due at this member before the job's owner had ever claimed the job. */
interface AwaitedRun {
  readonly run: string;
  readonly ownerProcess: string;
  /** Whether no owner has claimed the job since the due time before this run either. */
  readonly isOverdue: boolean;
}

/** The witness may come from an older copy of this package in the same process, which lacks these methods. */
type SharedWitness = Omit<Witness, "noteDue" | "awaitsOwner" | "takeEarlyRun"> & Partial<Witness>;

/** The runs that one peer has granted. */
export class Witness {
  readonly #peer: Peer;
  /** For each run, the address of the member that claimed it first. */
  readonly #runners = new Map<string, string>();
  /** For each job, the process that was granted its latest run. */
  readonly #latestRunners = new Map<string, string>();
  /**
   * For each job, the latest run that was due here without a claim by the owner. The entry survives a change of owner,
   * so that frequent deploys cannot starve a job.
   */
  readonly #awaited = new Map<string, AwaitedRun>();
  /** For each job that this member owns, when a stand-in ran it because both stand-ins had the same due time. */
  readonly #earlyRuns = new Map<string, number>();
  readonly #createdAtMs: number;

  /** Returns the peer's only witness. Returns undefined if a bundle with an earlier release handles the peer's claims. */
  static of(peer: Peer): SharedWitness | undefined {
    if (!(WITNESS in peer)) Object.defineProperty(peer, WITNESS, { value: new Witness(peer) });
    const witness: SharedWitness | true = Reflect.get(peer, WITNESS);
    return witness === true ? undefined : witness;
  }

  private constructor(peer: Peer) {
    this.#peer = peer;
    this.#createdAtMs = peer.environment.now();
    peer.handle(CLAIM, {}, (key, { from }) => this.#answer(key, from));
  }

  /** Returns whether `address` is the first member to claim the run. */
  grant(key: Uint8Array, address: string): boolean {
    const run = runOf(key);
    if (!this.#runners.has(run)) {
      setLatest(this.#runners, run, address, MAX_CLAIMS);
      const job = jobOf(run);
      const runner = this.#processAt(address);
      setLatest(this.#latestRunners, job, runner, MAX_CLAIMS);
      const awaited = this.#awaited.get(job);
      const isStandIn = awaited?.run === run && awaited.ownerProcess !== runner;
      if (!isStandIn) this.#awaited.delete(job);
      const firstDueAt = this.#runners.get(runOf(dueKeyOf(key))) ?? address;
      if (firstDueAt !== address && address !== this.#peer.address)
        setLatest(this.#earlyRuns, job, this.#peer.environment.wallClockMs(), MAX_CLAIMS);
    }
    return this.#runners.get(run) === address;
  }

  /**
   * Whether the run is unclaimed, and its owner may lack the schedule. An owner that claimed the job's latest run has the
   * schedule, and omits a run only on purpose, as with node-cron's `noOverlap`.
   */
  needsStandIn(key: Uint8Array, owner: string): boolean {
    const run = runOf(key);
    // With this many jobs, all witnesses may already have forgotten the owner's claim.
    if (this.#latestRunners.size >= MAX_CLAIMS) return false;
    return (
      !this.#runners.has(run) && this.#latestRunners.get(jobOf(run)) !== this.#processAt(owner)
    );
  }

  /** Notes that a run is due here. Returns whether the job's owners have let a whole period pass without a claim. */
  noteDue(key: Uint8Array, owner: string, mayStandIn: boolean): boolean {
    const run = runOf(key);
    const job = jobOf(run);
    if (!mayStandIn) {
      this.#awaited.delete(job);
      return false;
    }
    const earlier = this.#awaited.get(job);
    const isOverdue = earlier !== undefined && (earlier.isOverdue || earlier.run !== run);
    setLatest(
      this.#awaited,
      job,
      { run, ownerProcess: this.#processAt(owner), isOverdue },
      MAX_CLAIMS,
    );
    return isOverdue;
  }

  /** Whether this member is still waiting for an owner to claim the run's job. */
  awaitsOwner(key: Uint8Array): boolean {
    return this.#awaited.has(jobOf(runOf(key)));
  }

  /**
   * Whether this owner must skip its next run, because a stand-in ran the job recently. Clears the record of that run.
   */
  takeEarlyRun(job: string): boolean {
    const ranAtMs = this.#earlyRuns.get(job) ?? Number.NEGATIVE_INFINITY;
    this.#earlyRuns.delete(job);
    return this.#peer.environment.wallClockMs() - ranAtMs < EARLY_RUN_MS;
  }

  #answer(key: Uint8Array, from: string): boolean | string {
    const name = runOf(key);
    if (DUE_TIME.test(name)) return this.grant(key, from);
    const { address } = this.#peer;
    const isLatestRunner = this.#latestRunners.get(name) === this.#processAt(address);
    // A member that shuts down stands in no more, so the others must not leave the job to it.
    const mayRun = isLatestRunner && !new AdapterHost(this.#peer).isClosing;
    if (mayRun && from !== address) return LATEST_RUNNER;
    return this.#peer.environment.now() - this.#createdAtMs < STARTING_MS ? STARTING : true;
  }

  #processAt(address: string): string {
    return `${address} ${this.#peer.detail(address)?.startedAtMs}`;
  }
}

function runOf(key: Uint8Array): string {
  return Buffer.from(key.subarray(-MAX_KEY_BYTES)).toString();
}
