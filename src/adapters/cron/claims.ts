// The sending side of claims. A member runs a scheduled job only if no witness has granted that run to another member.
// All members ask the witnesses one after another in ownership order, so one of several competing members wins.

import { GossipError } from "../../base/core/errors.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import { CLAIM, LATEST_RUNNER, probeKeyOf, type Witness } from "./witness.js";

/**
 * The number of members that must give permission before each execution of a job: the job's owner, and the two members
 * that are next in line to own the job. While the job moves between members, these three include both the old and the
 * new owner.
 */
const WITNESSES = 3;
/**
 * A stand-in asks two further members. An owner that is still starting records no claim, and may reach the due time
 * seconds later by its own clock. By then a deploy may have removed both members that were next in line.
 */
const STAND_IN_WITNESSES = WITNESSES + 2;
const CLAIM_TIMEOUT_MS = 5_000;
/** How long a stand-in waits before it claims a run, by its position in the job's ownership order. */
const TURNS_MS = [0, 250, 500];
const LAST_TURN_MS = 550;
/**
 * A stand-in gives up unless all witnesses have answered a probe this long after the due time. node-cron counts the wait
 * as running, and a job may be due every second.
 */
const PROBED_WITHIN_MS = 950;

const REFUSED = false;
const UNANSWERED = undefined;
/** A string is `LATEST_RUNNER`, or the address of the job's latest runner. */
type Answer = boolean | string | typeof UNANSWERED;

/** One execution of a job that is due at this member. */
export interface Run {
  readonly peer: Peer;
  readonly witness: Witness;
  readonly key: Uint8Array;
  /** Returns the addresses of all members that may run the job now, in ownership order. */
  line(): readonly string[];
}

/** Claims a run for the job's owner. */
export async function claimAsOwner(run: Run): Promise<boolean> {
  const { peer, witness, key } = run;
  const standIn = witness.takeEarlyRun(key);
  const isCovered = (): boolean => standIn !== undefined && run.line().includes(standIn);
  if (!isCovered()) return claimPastSilence(run);
  // A stand-in ran this job recently. If the stand-in has the same due time, it claims this run during the wait.
  // Otherwise the stand-in's earlier run replaces this run. The owner then claims the run without executing it, so that
  // the witnesses learn that the owner has the job.
  const isWon = (await staysOpen(peer, PROBED_WITHIN_MS)) && (await claimPastSilence(run));
  witness.takeEarlyRun(key);
  return isWon && !isCovered();
}

/** Claims a run at the owner's witnesses, and skips those that do not answer. */
async function claimPastSilence({ peer, witness, key, line }: Run): Promise<boolean> {
  // Stand-ins rely on the owner's own record, so it must not depend on a request, which fails under overload.
  if (!witness.grant(key, peer.address)) return false;
  for (const address of line().slice(0, WITNESSES)) {
    if ((await ask(peer, address, key)) === REFUSED) return false;
  }
  return true;
}

/**
 * Claims a run in place of the job's owner, if that is still needed after a short wait. A stand-in gives up if a witness
 * does not answer, because that witness may be running the job.
 */
export async function claimAsStandIn(run: Run, owner: string): Promise<boolean> {
  const { peer, witness, key } = run;
  const waitMs = TURNS_MS[run.line().indexOf(peer.address)] ?? LAST_TURN_MS;
  if (!(await staysOpen(peer, waitMs)) || !witness.needsStandIn(key, owner)) return false;
  // Probe first, because a claim that is given up halfway would keep a paused or late owner from running the job.
  const answers = await probe(run, PROBED_WITHIN_MS - waitMs);
  if ([...answers.values()].includes(UNANSWERED)) return false;
  const witnesses = run.line().filter((address) => answers.has(address));
  // Leave the job to its latest runner, because only that member knows whether its last run has ended. If this member
  // also counts as the latest runner, as after a split, the claims decide.
  const runner = witnesses.find((address) => answers.get(address) === LATEST_RUNNER);
  if (runner === owner) witness.noteRunner(key, owner);
  if (runner !== undefined && witness.latestRunner(key) !== peer.address) return false;
  for (const address of witnesses) {
    const answer = await ask(peer, address, key);
    if (answer === REFUSED || answer === UNANSWERED) return false;
  }
  return true;
}

/** Probes a stand-in's witnesses, and then any further member that they name as the job's latest runner. */
async function probe(run: Run, timeoutMs: number): Promise<Map<string, Answer>> {
  const { peer, witness, key } = run;
  const line = run.line();
  const answers = new Map<string, Answer>();
  const askAll = (addresses: readonly string[]): Promise<unknown> =>
    Promise.all(
      [...new Set(addresses)].map(async (address) => {
        answers.set(address, await ask(peer, address, probeKeyOf(key), timeoutMs));
      }),
    );
  // The first members in ownership order may not have called `runCoordinator`. So also ask the first members that have,
  // which gives all stand-ins some witnesses in common.
  const announced = witness.announced();
  const withWitness = line.filter((address) => announced.has(address)).slice(0, WITNESSES);
  await askAll([...line.slice(0, STAND_IN_WITNESSES), ...withWitness, peer.address]);
  const named = new Set(answers.values());
  await askAll(line.filter((address) => named.has(address) && !answers.has(address)));
  return answers;
}

async function ask(
  peer: Peer,
  witness: string,
  key: Uint8Array,
  timeoutMs = CLAIM_TIMEOUT_MS,
): Promise<Answer> {
  try {
    const answer = await peer.request(witness, CLAIM, key, { timeoutMs });
    return typeof answer === "string" ? answer : answer !== REFUSED;
  } catch (error) {
    if (!(error instanceof GossipError)) throw error;
    if (error.code === "STOPPED") return REFUSED;
    // A member that has not called `runCoordinator` has neither run nor granted anything.
    return error.reason === "no-handler" || error.reason === "unsupported" ? true : UNANSWERED;
  }
}

/** Resolves with true after `durationMs`, or with false as soon as the peer begins to shut down. */
function staysOpen(peer: Peer, durationMs: number): Promise<boolean> {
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
