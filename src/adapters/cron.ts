// `gossip/cron`: runs each scheduled job on one member, with node-cron or a similar scheduler.

import { type MemberFilter, withWhere } from "../membership/member-filter.js";
import { AdapterHost } from "../peer/adapter-host.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import {
  claimAsOwner,
  claimAsStandIn,
  PROBED_WITHIN_MS,
  staysOpen,
  WITNESSES,
} from "./cron/claims.js";
import { OwnerChecks } from "./cron/owner-checks.js";
import { jobOf, Witness } from "./cron/witness.js";

/** The interface that node-cron calls whenever a job is due, to decide whether this process executes the job. */
export interface RunCoordinator {
  /**
   * Returns whether this process should execute this run. The key is the job's name with the due time, as in
   * `name:2026-01-31T03:00:00.000Z`, or the name alone.
   */
  shouldRun(key: string): boolean | Promise<boolean>;
}

/** Options of {@link runCoordinator}. */
export interface RunCoordinatorOptions {
  /**
   * The members on which the job is scheduled, and among which its owner is chosen. Default: all. A job does not run if
   * neither its owner nor the next two members in line have scheduled it. A warning is logged if a job's owner lacks
   * the schedule.
   */
  readonly where?: MemberFilter | undefined;
}

/**
 * A stand-in asks two further members. An owner that is still starting records no claim, and may reach the due time
 * seconds later by its own clock. By then a deploy may have removed both members that were next in line.
 */
const STAND_IN_WITNESSES = WITNESSES + 2;

/**
 * Returns a coordinator that runs each job on the member that owns the job's name. Before each execution, the owner
 * requests permission from the next two members in ownership order, so that no execution happens twice while the job
 * moves to another member. Those two members stand in for an owner that is still starting, or that evidently lacks
 * the job. In a network split, only the larger side runs the job. An execution is lost if it is due while the job's
 * owner is dead. A job that must run exactly once needs a lock.
 *
 * @throws `GossipError` INVALID_OPTION with `failureDetection: "immediate"`, which does not support requests; STOPPED
 * if the peer has stopped.
 */
export function runCoordinator(peer: Peer, options: RunCoordinatorOptions = {}): RunCoordinator {
  refusePromise("runCoordinator", peer);
  const { where } = withWhere("runCoordinator", options, ["where"]);
  const witness = Witness.of(peer);
  const lineOf = (job: string): string[] =>
    peer.owners(job, { count: STAND_IN_WITNESSES, where }).map(({ address }) => address);
  const checks = new OwnerChecks(peer, (job) => lineOf(job)[0]);
  const side = new AdapterHost(peer).voteOnJobs();
  const claimRun = (key: string): boolean | Promise<boolean> => {
    const job = jobOf(key);
    const line = lineOf(job);
    const [owner] = line;
    if (owner === undefined) return false;
    const isOwner = owner === peer.address;
    if (!isOwner) checks.onSkipped(job, owner);
    // A key without a due time does not identify one execution of the job, so it cannot be claimed.
    if (job === key) return isOwner;
    const run = Buffer.from(key);
    const witnesses = line.slice(0, WITNESSES);
    if (isOwner) {
      // Stand-ins rely on the owner's own record, so it must not depend on a request, which fails under overload.
      const claim = (): boolean | Promise<boolean> =>
        witness?.grant(run, owner) !== false && claimAsOwner(peer, run, witnesses);
      if (witness?.takeEarlyRun?.(job) !== true) return claim();
      // A stand-in ran this job recently. If the stand-ins share this due time, they claim this run during the wait.
      // Otherwise their earlier run replaces it. The owner skips the run in both cases, and claims it only to show
      // the stand-ins that it has the job.
      return staysOpen(peer, PROBED_WITHIN_MS)
        .then((isOpen) => isOpen && claim())
        .then(() => false);
    }
    const isNeeded = (): boolean => witness?.needsStandIn(run, owner) === true;
    const mayStandIn = witnesses.includes(peer.address) && isNeeded();
    const isOverdue = witness?.noteDue?.(run, owner, mayStandIn) ?? true;
    if (!mayStandIn) return false;
    return claimAsStandIn(peer, run, line, {
      isNeeded,
      isOverdue,
      onOwnerLacksJob: () => checks.onOwnerLacksJob(job, owner),
      onLeftToOwner: () =>
        checks.onLeftToOwner(job, owner, () => witness?.awaitsOwner?.(run) ?? isNeeded()),
    });
  };
  return {
    shouldRun: (key) => {
      const mayRun = side.goesOn && claimRun(key);
      // A claim skips the witnesses that do not answer, so a split may have shown itself by the time it ends.
      return typeof mayRun === "boolean" ? mayRun : mayRun.then((isWon) => isWon && side.goesOn);
    },
  };
}
