// The sending side of claims. A member runs a scheduled job only if no witness has granted that run to another member.
// All members ask the witnesses one after another in ownership order, so one of several competing members wins.

import { GossipError } from "../../base/core/errors.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { CLAIM, dueKeyOf, LATEST_RUNNER, probeKeyOf, STARTING } from "./witness.js";

/**
 * The number of members that must give permission before each execution of a job: the job's owner, and the two members
 * that are next in line to own the job. While the job moves between members, these three include both the old and the
 * new owner.
 */
export const WITNESSES = 3;
const CLAIM_TIMEOUT_MS = 5_000;
/** How long a stand-in waits for each member that is ahead of it in line. */
const TURN_MS = 250;
/**
 * A stand-in gives up unless all witnesses have answered a probe this long after the due time. node-cron counts the wait
 * as running, and a job may be due every second.
 */
export const PROBED_WITHIN_MS = 950;
/** No run has an empty key, so a claim with this key reserves nothing. */
const PROBE = new Uint8Array(0);

/** `absent` means that the member has not called `runCoordinator`, and so has neither run nor granted anything. */
type Verdict =
  | "granted"
  | "refused"
  | "absent"
  | "unknown"
  | typeof LATEST_RUNNER
  | typeof STARTING;

/** Finds out whether a member answers claims. */
export function probe(peer: Peer, address: string): Promise<Verdict> {
  return ask(peer, address, PROBE);
}

/** Claims a run for the job's owner, which skips the witnesses that do not answer. */
export async function claimAsOwner(
  peer: Peer,
  key: Uint8Array,
  witnesses: readonly string[],
): Promise<boolean> {
  for (const witness of witnesses) {
    if ((await ask(peer, witness, key)) === "refused") return false;
  }
  return true;
}

interface StandIn {
  isNeeded(): boolean;
  /** Whether the owner has let a whole period of the job pass. */
  readonly isOverdue: boolean;
  /** Called if this stand-in wins the run although the owner has finished starting, and so probably lacks the job. */
  onOwnerLacksJob(): void;
  /** Called if this stand-in skips the run, because the owner may have scheduled the job for another time. */
  onLeftToOwner(): void;
}

/**
 * Claims a run in place of the job's owner, if that is still needed after a short wait. A stand-in gives up if a witness
 * does not answer, because that witness may be running the job.
 */
export async function claimAsStandIn(
  peer: Peer,
  key: Uint8Array,
  witnesses: readonly string[],
  { isNeeded, isOverdue, onOwnerLacksJob, onLeftToOwner }: StandIn,
): Promise<boolean> {
  const waitMs = TURN_MS * witnesses.indexOf(peer.address);
  if (!(await staysOpen(peer, waitMs)) || !isNeeded()) return false;
  // Probe first, because a claim that is given up halfway would keep a paused or late owner from running the job.
  const timeoutMs = PROBED_WITHIN_MS - waitMs;
  const probes = witnesses.map((witness) => ask(peer, witness, probeKeyOf(key), timeoutMs));
  const verdicts = await Promise.all(probes);
  if (verdicts.includes("unknown")) return false;
  // Leave the job to its latest runner if that member may still run it. Only it knows whether its last run has ended.
  if (verdicts.slice(0, WITNESSES).includes(LATEST_RUNNER)) return false;
  // An owner that has finished starting may have scheduled the job for another time, such as a random minute. That is
  // unlikely if the owner has claimed no run for a whole period, or if both stand-ins have the same due time.
  const isOwnerStarting = verdicts[0] === "absent" || verdicts[0] === STARTING;
  const [owner = ""] = witnesses;
  if (!isOwnerStarting && !isOverdue && !(await isDueElsewhere(peer, owner, key, timeoutMs))) {
    onLeftToOwner();
    return false;
  }
  for (const witness of witnesses) {
    const verdict = await ask(peer, witness, key);
    if (verdict === "refused" || verdict === "unknown") return false;
  }
  if (!isOwnerStarting) onOwnerLacksJob();
  return true;
}

/**
 * Records this stand-in's due time at the owner, and returns whether another stand-in has already recorded the same
 * time. The record is an ordinary claim under a special key.
 */
async function isDueElsewhere(
  peer: Peer,
  owner: string,
  key: Uint8Array,
  timeoutMs: number,
): Promise<boolean> {
  return (await ask(peer, owner, dueKeyOf(key), timeoutMs)) === "refused";
}

async function ask(
  peer: Peer,
  witness: string,
  key: Uint8Array,
  timeoutMs = CLAIM_TIMEOUT_MS,
): Promise<Verdict> {
  try {
    const answer = await peer.request(witness, CLAIM, key, { timeoutMs });
    if (answer === LATEST_RUNNER || answer === STARTING) return answer;
    return answer === false ? "refused" : "granted";
  } catch (error) {
    if (!(error instanceof GossipError)) throw error;
    if (error.code === "STOPPED") return "refused";
    return error.reason === "no-handler" || error.reason === "unsupported" ? "absent" : "unknown";
  }
}

/** Resolves with true after `durationMs`, or with false as soon as the peer begins to shut down. */
export function staysOpen(peer: Peer, durationMs: number): Promise<boolean> {
  const host = new AdapterHost(peer);
  return new Promise((resolve) => {
    if (host.isClosing) return resolve(false);
    const cancel = peer.environment.setTimer(() => {
      host.beforeClosing.delete(onClosing);
      resolve(true);
    }, durationMs);
    const onClosing = (): void => {
      cancel();
      resolve(false);
    };
    host.beforeClosing.add(onClosing);
  });
}
