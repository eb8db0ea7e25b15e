// Shrinks a failed simulation to fewer faults, fewer peers and a shorter fault phase. A smaller simulation is kept only
// if it still breaks the same invariant or throws at the same place. This file also formats the command that replays a
// simulation.

import { thrownStack } from "../../src/base/core/thrown.js";
import { type RandomRunOptions, type RandomRunResult, tryRandom } from "./random-run.js";

/** The maximum number of simulations that may be run in the search for a smaller failing simulation. */
const MOST_TRIES = 60;
/**
 * Shrinking starts no further simulation once it has used more than this many simulation steps, which is a few minutes
 * of work.
 */
const MOST_STEPS = 3_000_000;
const FEWEST_PEERS = 2;
/**
 * The granularity with which shrinking shortens the fault phase of a failed simulation. The shortened duration is
 * rounded up to a multiple of this value.
 */
const STEP_MS = 1_000;

/** Returns the command line that replays a simulation exactly. */
export function replayCommand(result: RandomRunResult): string {
  const { seed, peers, faultsForMs } = result;
  const faults = result.faults.length === 0 ? "none" : result.faults.join(",");
  const shorter = faultsForMs === undefined ? "" : ` --faults-for ${faultsForMs}ms`;
  return `npm run simulate -- --seed ${seed} --peers ${peers} --faults ${faults}${shorter}`;
}

/**
 * Identifies how a run failed: the place where it threw, or the first invariant that it broke. Undefined if it passed.
 */
function failureOf({ thrown, violations }: RandomRunResult): string | undefined {
  if (thrown === undefined) return violations[0]?.invariant;
  const stack = thrownStack(thrown.error);
  // Use the top stack frame rather than the message, which may name peers that differ in a smaller run.
  return /^ +at .*$/m.exec(stack)?.[0] ?? stack;
}

/** Returns the smallest run that could be found that fails in the same way. */
export async function shrink(failed: RandomRunResult): Promise<RandomRunResult> {
  // If the failure is in the separate store simulation, return it unchanged. That simulation depends only on its seed,
  // so it cannot be shrunk.
  if (failed.storeStory !== undefined) return failed;
  const shrinking = new Shrinking(failed);
  await shrinking.dropFaults();
  await shrinking.dropPeers();
  await shrinking.dropFaults();
  await shrinking.dropTime();
  return shrinking.smallest;
}

/** The state of one search for a smaller failing run. */
class Shrinking {
  smallest: RandomRunResult;
  #tries = 0;
  #steps = 0;

  constructor(failed: RandomRunResult) {
    this.smallest = failed;
  }

  /**
   * Tries to make the failing simulation smaller by leaving out faults: first half of them at a time, then a quarter,
   * and so on down to single faults.
   */
  async dropFaults(): Promise<void> {
    let size = Math.ceil(this.smallest.faults.length / 2);
    while (size >= 1) {
      const isSmaller = await this.#dropFaultsOf(size);
      if (!isSmaller && size === 1) return;
      if (!isSmaller) size = Math.ceil(size / 2);
    }
  }

  async dropPeers(): Promise<void> {
    for (let step = Math.ceil(this.smallest.peers / 2); step >= 1;) {
      const peers = this.smallest.peers - step;
      if (peers >= FEWEST_PEERS && (await this.#fails({ peers }))) continue;
      if (step === 1) return;
      step = Math.ceil(step / 2);
    }
  }

  /** Tries to end the fault phase earlier, as long as the failure still occurs. */
  async dropTime(): Promise<void> {
    const { thrown, violations } = this.smallest;
    const failedAtMs = (thrown ?? violations[0])?.atMs ?? 0;
    const seconds = Math.max(1, Math.ceil(failedAtMs / STEP_MS));
    for (const faultsForMs of [seconds / 4, seconds / 2, seconds].map(
      (share) => Math.ceil(share) * STEP_MS,
    )) {
      if (await this.#fails({ faultsForMs })) return;
    }
  }

  async #dropFaultsOf(size: number): Promise<boolean> {
    const { faults } = this.smallest;
    for (let begin = 0; begin < faults.length; begin += size) {
      const left = [...faults.slice(0, begin), ...faults.slice(begin + size)];
      if (left.length < faults.length && (await this.#fails({ faults: left }))) return true;
    }
    return false;
  }

  /**
   * Reruns the smallest run with the given changes. If it still fails in the same way, keeps it as the new smallest run
   * and returns true.
   */
  async #fails(different: Partial<RandomRunOptions>): Promise<boolean> {
    this.#tries += 1;
    if (this.#tries > MOST_TRIES || this.#steps > MOST_STEPS) return false;
    const { seed, peers, failureDetection, faults, faultsForMs } = this.smallest;
    const options = { seed, peers, failureDetection, faults, faultsForMs, ...different };
    const result = await tryRandom(options);
    this.#steps += result.steps;
    if (failureOf(result) !== failureOf(this.smallest)) return false;
    this.smallest = result;
    return true;
  }
}
