// The receiving side of claims: grants each run of a scheduled job to the first member that claims it.

import { setLatest } from "../../base/core/collections/latest-entries.js";
import { AdapterHost, type RegistryTable } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";

/** The name of the request that claims a run. Its value is the run's key. With a job's name alone, it is a probe. */
export const CLAIM = "gossip/cron";
/** The answer to a probe from the member that made the job's latest run. Other members answer with its address. */
export const LATEST_RUNNER = "latest-runner";
/** The key of the registry entry by which a member announces that it has a witness. */
const ANNOUNCEMENT = "witness";
/** A member may still be scheduling its jobs for this long after its first call of `runCoordinator`. */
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
/** The symbol is global because each bundle may have its own copy of this module. */
const WITNESS = Symbol.for("gossip.cron.witness");

/** Returns a run's key without its due time. */
export function jobOf(key: string): string {
  return key.replace(DUE_TIME, "");
}

/** Returns the key that probes a run's job. It has no due time, so it reserves no run. */
export function probeKeyOf(key: Uint8Array): Uint8Array {
  return Buffer.from(jobOf(runOf(key)));
}

interface Runner {
  readonly address: string;
  /** The start time of the runner's process, which distinguishes it from a later process at the same address. */
  readonly startedAtMs: number | undefined;
  /** When the run was granted. Undefined if this member was still starting then, or once `takeEarlyRun` has read it. */
  ranAtMs?: number | undefined;
}

/** The runs that one peer has granted. */
export class Witness {
  readonly #peer: Peer;
  readonly #announcements: RegistryTable;
  /** For each run, the address of the member that claimed it first. */
  readonly #runners = new Map<string, string>();
  /** For each job, the member that was granted its latest run. */
  readonly #latestRunners = new Map<string, Runner>();
  readonly #createdAtMs: number;

  /** Returns the peer's only witness. */
  static of(peer: Peer): Witness {
    const host = new AdapterHost(peer);
    const witness = host.getShared<Witness>(WITNESS) ?? new Witness(peer);
    host.setShared(WITNESS, witness);
    return witness;
  }

  private constructor(peer: Peer) {
    this.#peer = peer;
    this.#createdAtMs = peer.environment.now();
    peer.handle(CLAIM, {}, (key, { from }) => this.#answer(key, from));
    this.#announcements = new AdapterHost(peer).registryTable(CLAIM);
    this.#announcements.set(ANNOUNCEMENT, new Uint8Array(0));
  }

  /** The addresses of the members that have a witness. */
  announced(): ReadonlySet<string> {
    return new Set(this.#announcements.ownersOf(ANNOUNCEMENT));
  }

  /** Returns whether `address` is the first member to claim the run. */
  grant(key: Uint8Array, address: string): boolean {
    const run = runOf(key);
    if (!this.#runners.has(run)) {
      const { environment } = this.#peer;
      const hasStarted = environment.now() - this.#createdAtMs >= STARTING_MS;
      setLatest(this.#runners, run, address, MAX_CLAIMS);
      this.noteRunner(key, address, hasStarted ? environment.wallClockMs() : undefined);
    }
    return this.#runners.get(run) === address;
  }

  /** Records the member that made the latest run of the key's job. */
  noteRunner(key: Uint8Array, address: string, ranAtMs?: number): void {
    const runner = { address, startedAtMs: this.#startOf(address), ranAtMs };
    setLatest(this.#latestRunners, jobOf(runOf(key)), runner, MAX_CLAIMS);
  }

  /** Returns the address of the process that made the latest run of the key's job, unless it has restarted since. */
  latestRunner(key: Uint8Array): string | undefined {
    const runner = this.#latestRunners.get(jobOf(runOf(key)));
    if (runner === undefined || runner.startedAtMs !== this.#startOf(runner.address)) return;
    return runner.address;
  }

  /**
   * Whether the run is unclaimed, and its owner may lack the schedule. An owner that claimed the job's latest run has the
   * schedule, and omits a run only on purpose, as with node-cron's `noOverlap`.
   */
  needsStandIn(key: Uint8Array, owner: string): boolean {
    // With this many jobs, all witnesses may already have forgotten the owner's claim.
    if (this.#latestRunners.size >= MAX_CLAIMS) return false;
    return !this.#runners.has(runOf(key)) && this.latestRunner(key) !== owner;
  }

  /** If another member has run the job within `EARLY_RUN_MS`, returns that member's address, but only once. */
  takeEarlyRun(key: Uint8Array): string | undefined {
    const runner = this.#latestRunners.get(jobOf(runOf(key)));
    if (runner?.ranAtMs === undefined || runner.address === this.#peer.address) return;
    const ageMs = this.#peer.environment.wallClockMs() - runner.ranAtMs;
    runner.ranAtMs = undefined;
    return ageMs < EARLY_RUN_MS ? this.latestRunner(key) : undefined;
  }

  #answer(key: Uint8Array, from: string): boolean | string {
    if (DUE_TIME.test(runOf(key))) return this.grant(key, from);
    const runner = this.latestRunner(key);
    if (runner !== this.#peer.address) return runner ?? true;
    // A member that shuts down stands in no more, so the others must not leave the job to it.
    return from === runner || new AdapterHost(this.#peer).isClosing ? true : LATEST_RUNNER;
  }

  #startOf(address: string): number | undefined {
    return this.#peer.detail(address)?.startedAtMs;
  }
}

function runOf(key: Uint8Array): string {
  return Buffer.from(key.subarray(-MAX_KEY_BYTES)).toString();
}
