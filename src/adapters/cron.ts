// `gossip/cron`: runs each scheduled job on one member, with node-cron or a similar scheduler.

import { setLatest } from "../base/core/collections/latest-entries.js";
import { GossipError } from "../base/core/errors.js";
import { type MemberFilter, withWhere } from "../membership/member-filter.js";
import type { Peer } from "../peer/peer.js";
import { refusePromise } from "../peer/pending-start.js";
import { OwnerChecks } from "./cron/owner-checks.js";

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
   * its owner has not scheduled it. A warning is logged if a job's owner has not called `runCoordinator`.
   */
  readonly where?: MemberFilter | undefined;
}

/** Matches the due time that node-cron appends to the job's name in a key. */
const DUE_TIME = /:\d{4}-\d\d-\d\dT[\d:.]+Z$/;
const CLAIM = "gossip/cron";
/**
 * The number of members that must give permission before each execution of a job: the job's owner, and the two members
 * that are next in line to own the job. While the job moves between members, these three include both the old and the
 * new owner.
 */
const WITNESSES = 3;
/**
 * How long a job's owner waits for another member to grant an execution of the job. A member that does not answer in
 * time is skipped.
 */
const CLAIM_TIMEOUT_MS = 5_000;
/**
 * Each member remembers up to `MAX_CLAIMS` job executions that it has granted, and identifies each by the last
 * `MAX_KEY_BYTES` bytes of its key.
 */
const MAX_CLAIMS = 4_096;
const MAX_KEY_BYTES = 1_024;

/**
 * Marks a peer that already has the request handler that grants job executions. The symbol is global because each
 * bundle may have its own copy of this module.
 */
const WITNESSING = Symbol.for("gossip.cron.witness");

/**
 * Returns a coordinator that runs each job on the member that owns the job's name. Before each execution, the owner
 * requests permission from the next two members in ownership order, so that no execution happens twice while the job
 * moves to another member. In a network split, each side runs the job. An execution is lost if it is due while the
 * job's owner is dead. A job that must run exactly once needs a lock.
 *
 * @throws `GossipError` INVALID_OPTION with `failureDetection: "immediate"`, which does not support requests; STOPPED
 * if the peer has stopped.
 */
export function runCoordinator(peer: Peer, options: RunCoordinatorOptions = {}): RunCoordinator {
  refusePromise("runCoordinator", peer);
  const { where } = withWhere("runCoordinator", options, ["where"], peer.logger);
  if (!(WITNESSING in peer)) witnessClaims(peer);
  const checks = new OwnerChecks(peer, {
    ownerOf: (job) => peer.owners(job, { count: 1, where })[0]?.address,
    // The request has an empty key, because it only checks whether the member has called `runCoordinator`. No job
    // execution has an empty key, so the request reserves no execution.
    probe: (address) =>
      peer.request(address, CLAIM, Buffer.alloc(0), { timeoutMs: CLAIM_TIMEOUT_MS }),
  });
  return {
    shouldRun: (key) => {
      const job = key.replace(DUE_TIME, "");
      const owners = peer.owners(job, { count: WITNESSES, where }).map(({ address }) => address);
      const [owner] = owners;
      // A key without a due time cannot identify one execution of the job, so the owner runs the job without asking
      // other members for permission.
      if (owner === peer.address) return job === key || claim(peer, key, owners);
      if (owner !== undefined) checks.onSkipped(job, owner);
      return false;
    },
  };
}

/** Installs the request handler that grants each execution of a job to the first member that requests it. */
function witnessClaims(peer: Peer): void {
  const runners = new Map<string, string>();
  peer.handle(CLAIM, {}, (bytes, { from }) => {
    const key = Buffer.from(bytes.subarray(-MAX_KEY_BYTES)).toString();
    if (!runners.has(key)) setLatest(runners, key, from, MAX_CLAIMS);
    return runners.get(key) === from;
  });
  Object.defineProperty(peer, WITNESSING, { value: true });
}

/**
 * Requests permission for one execution of a job from each member in `witnesses`, one after another. Returns false if
 * any of them refuses. All members ask in the same order, so one of several competing members always wins.
 */
async function claim(peer: Peer, key: string, witnesses: readonly string[]): Promise<boolean> {
  const options = { timeoutMs: CLAIM_TIMEOUT_MS };
  for (const witness of witnesses) {
    try {
      if ((await peer.request(witness, CLAIM, Buffer.from(key), options)) === false) return false;
    } catch (error) {
      if (!(error instanceof GossipError)) throw error;
      if (error.code === "STOPPED") return false;
    }
  }
  return true;
}
