// `gossip/cron`: runs each scheduled job on one member, with node-cron or a similar scheduler.

import { type MemberFilter, withWhere } from "../membership/member-filter.js";
import { AdapterHost } from "../peer/adapter-host.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import { claimAsOwner, claimAsStandIn } from "./cron/claims.js";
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
  /** The members that may run the job. Default: all that have scheduled it. */
  readonly where?: MemberFilter | undefined;
}

/**
 * Returns a coordinator that runs each job on the member that owns the job's name. Before each execution, the owner
 * requests permission from the next two members in ownership order, so that no execution happens twice while the job
 * moves to another member. Any member that has the job stands in for an owner that is still starting, or that lacks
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
    peer.owners(job, { count: peer.limits.maxMembers, where }).map(({ address }) => address);
  const goesOn = new AdapterHost(peer).voteOnJobs();
  const claimRun = (key: string): Answer => {
    const job = jobOf(key);
    const line = lineOf(job);
    const [owner] = line;
    if (owner === undefined) return false;
    // A key without a due time does not identify one execution of the job, so it cannot be claimed.
    if (job === key) return owner === peer.address;
    const run = { peer, witness, key: Buffer.from(key), line: () => lineOf(job) };
    if (owner === peer.address) return claimAsOwner(run);
    const mayStandIn = line.includes(peer.address) && witness.needsStandIn(run.key, owner);
    return mayStandIn && claimAsStandIn(run, owner);
  };
  // Ask again after the claim, because a split may have been detected while it waited for unreachable witnesses.
  return { shouldRun: (key) => andThen(goesOn(), () => andThen(claimRun(key), goesOn)) };
}

type Answer = boolean | Promise<boolean>;

/** Like `&&`, but stays synchronous where it can. */
function andThen(first: Answer, second: () => Answer): Answer {
  return typeof first === "boolean" ? first && second() : first.then((is) => is && second());
}
