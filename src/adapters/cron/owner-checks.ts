// Warns if the member that owns a scheduled job lacks the schedule, because then the job depends on stand-ins.

import { kept } from "../../base/callbacks.js";
import { setLatest } from "../../base/core/collections/latest-entries.js";
import { warnOnce } from "../../base/logger.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { probe, staysOpen } from "./claims.js";

/**
 * How long a job's owner may take to call `runCoordinator` before this peer logs a warning. `older` applies to an owner
 * that started before this peer. It is short, because such an owner has usually finished starting, and it counts from
 * this peer's own `runCoordinator` call. `newer` applies to an owner that started later, as in a deploy, and so may
 * still be starting.
 */
const GRACE_MS = { older: 3_000, newer: 60_000 };
/**
 * How long a stand-in waits for the owner's claim before it warns. The owner may run the job at any minute of the hour.
 */
const OTHER_DUE_TIME_MS = 3_600_000;
const MAX_CONFIRMED = 1_024;
const MAX_LEFT_JOBS = 1_024;
const CURE =
  'set the option where to the members that have the schedule, such as { where: "role=worker" }';

type OwnerOf = (job: string) => string | undefined;

/**
 * Checks that a job's owner has called `runCoordinator`, and runs the job. A check starts when this member skips a job
 * because another member owns it.
 */
export class OwnerChecks {
  readonly #peer: Peer;
  readonly #ownerOf: OwnerOf;
  readonly #createdAtMs: number;
  /**
   * The job owners whose check for a `runCoordinator` call is scheduled or in flight. Maps each owner's address to the
   * name of its job that this member skipped most recently.
   */
  readonly #pending = new Map<string, string>();
  /** For each job owner that is known to have called `runCoordinator`, the start time of its process. */
  readonly #confirmed = new Map<string, number>();
  /** The jobs that this member has left to their owners, and whose wait for a claim has not ended. */
  readonly #leftJobs = new Set<string>();
  #hasWarned = false;

  constructor(peer: Peer, ownerOf: OwnerOf) {
    this.#peer = peer;
    this.#ownerOf = ownerOf;
    this.#createdAtMs = peer.environment.now();
  }

  /** Called when this member skips a run because another member owns the job. Schedules a check of that owner. */
  onSkipped(job: string, owner: string): void {
    const host = new AdapterHost(this.#peer);
    if (this.#hasWarned || host.isClosing) return;
    const startedAtMs = this.#startOf(owner);
    if (this.#confirmed.get(owner) === startedAtMs) return;
    const isPending = this.#pending.has(owner);
    this.#pending.set(owner, job);
    if (isPending) return;
    const cancel = this.#peer.environment.setTimer(() => {
      host.beforeClosing.delete(cancel);
      void kept(this.#check(owner, startedAtMs).finally(() => this.#pending.delete(owner)));
    }, this.#graceLeftMs(startedAtMs));
    host.beforeClosing.add(cancel);
  }

  /** Warns of an owner that has a coordinator, but does not run the job. */
  onOwnerLacksJob(job: string, owner: string): void {
    const message = `the scheduled job ${JSON.stringify(job)} was due here, but its owner ${owner} has not run it. If the owner lacks the job, runs can be skipped: ${CURE}`;
    warnOnce(this.#peer.logger, message, "an owner without the schedule");
  }

  /**
   * Warns if the owner does not claim the job in time after this stand-in has skipped a run. A shutdown triggers the
   * check early, because frequent deploys would otherwise suppress the warning.
   */
  onLeftToOwner(job: string, owner: string, awaitsOwner: () => boolean): void {
    if (this.#leftJobs.has(job) || this.#leftJobs.size >= MAX_LEFT_JOBS) return;
    this.#leftJobs.add(job);
    void kept(
      staysOpen(this.#peer, OTHER_DUE_TIME_MS).then(() => {
        this.#leftJobs.delete(job);
        if (awaitsOwner()) this.onOwnerLacksJob(job, owner);
      }),
    );
  }

  async #check(owner: string, startedAtMs: number): Promise<void> {
    const verdict = await probe(this.#peer, owner);
    // Without an answer, the check is repeated when a job is next due.
    if (verdict === "unknown") return;
    if (verdict === "absent") this.#onMissing(owner, startedAtMs);
    else setLatest(this.#confirmed, owner, startedAtMs, MAX_CONFIRMED);
  }

  #onMissing(owner: string, startedAtMs: number): void {
    const job = this.#pending.get(owner) ?? "";
    // A deploy may have removed or restarted the owner since the check was scheduled.
    if (this.#ownerOf(job) !== owner || this.#startOf(owner) !== startedAtMs) return;
    this.#hasWarned = true;
    const message = `the scheduled job ${JSON.stringify(job)} may not run, because its owner ${owner} has no runCoordinator: ${CURE}`;
    warnOnce(this.#peer.logger, message, "an owner without a coordinator");
  }

  #graceLeftMs(startedAtMs: number): number {
    const { environment, address } = this.#peer;
    if (startedAtMs <= this.#startOf(address))
      return Math.max(0, this.#createdAtMs + GRACE_MS.older - environment.now());
    // The job's owner started after this peer, so it may still be starting. Allow it the full grace period from now,
    // instead of counting from its start time, because its clock may differ from ours.
    return GRACE_MS.newer;
  }

  #startOf(address: string): number {
    return this.#peer.detail(address)?.startedAtMs ?? 0;
  }
}
