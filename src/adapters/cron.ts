// `gossip/cron`: has one member run each scheduled job, with node-cron or any scheduler that asks whether to run.

import { GossipError } from "../core/base/errors.js";
import { setLatest } from "../core/base/latest-entries.js";
import { type MemberFilter, withWhere } from "../peer/members/member-filter.js";
import type { Peer } from "../peer/peer.js";

/** What node-cron asks before each run. */
export interface RunCoordinator {
  /** Whether this process runs the job this time. The key is `name:2026-01-31T03:00:00.000Z`, or the name alone. */
  shouldRun(key: string): boolean | Promise<boolean>;
}

/** Options of {@link runCoordinator}. */
export interface RunCoordinatorOptions {
  /** The members that have the schedule. Default: all. A job whose owner lacks the schedule does not run. */
  readonly where?: MemberFilter | undefined;
}

/** node-cron asks with the job's name and the time for which the run is due. */
const DUE_TIME = /:\d{4}-\d\d-\d\dT[\d:.]+Z$/;
const CLAIM = "gossip/cron";
/** The owner and those next in line: one of them owned the job before, or has taken it over. */
const WITNESSES = 3;
/** A witness that is silent for so long is passed over. */
const CLAIM_TIMEOUT_MS = 5_000;
/** Runs that a witness remembers, the latest; and the bytes at the end of a key by which it tells them apart. */
const MAX_CLAIMS = 4_096;
const MAX_KEY_BYTES = 1_024;

const WITNESSING = new WeakSet<Peer>();

/**
 * The owner of a job's name runs it, so that a job stays with one member for as long as that is there. It first claims
 * the run at the two members next in line, so that no run happens twice while the job moves. In a split of the network
 * each half has its runner, and a run that falls due at a dead owner is lost: what must run exactly once needs a lock.
 *
 * @throws `GossipError` INVALID_OPTION with `failureDetection: "immediate"`, which has no requests; STOPPED.
 */
export function runCoordinator(peer: Peer, options: RunCoordinatorOptions = {}): RunCoordinator {
  const { where } = withWhere(options, ["where"]);
  if (!WITNESSING.has(peer)) witnessClaims(peer);
  return {
    shouldRun: (key) => {
      const job = key.replace(DUE_TIME, "");
      const owners = peer.owners(job, { count: WITNESSES, where }).map(({ address }) => address);
      // Without a due time nothing tells one run from the next.
      return owners[0] === peer.address && (job === key || claim(peer, key, owners));
    },
  };
}

/** Grants each run to the first member that claims it. */
function witnessClaims(peer: Peer): void {
  const runners = new Map<string, string>();
  peer.handle(CLAIM, {}, (bytes, { from }) => {
    const key = Buffer.from(bytes.subarray(-MAX_KEY_BYTES)).toString();
    if (!runners.has(key)) setLatest(runners, key, from, MAX_CLAIMS);
    return runners.get(key) === from;
  });
  WITNESSING.add(peer);
}

/** One witness after the other: all rank them alike, so that two claims never defeat each other. */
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
