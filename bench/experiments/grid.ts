// Draws a random sample from all parameter combinations of an experiment. The sample is stratified by the number of
// faulty members, because the measured counts vary a hundredfold with that number and an unstratified sample would have
// a high variance.

import { type Random, randomIndex } from "../../src/base/core/random.js";
import { forkRandom } from "../../src/simulator/world/random.js";
import type { Scale } from "./experiment.js";

/** Draws up to `count` different items. */
export function drawSome<T>(items: readonly T[], count: number, random: Random): T[] {
  const rest = [...items];
  const drawn: T[] = [];
  while (rest.length > 0 && drawn.length < count) {
    drawn.push(...rest.splice(randomIndex(rest.length, random), 1));
  }
  return drawn;
}

/**
 * Draws `perStratum` random items from each group (stratum). The groups are interleaved in the result, so that any
 * prefix of the result is still a balanced sample.
 */
export function drawPart<T>(
  strata: readonly (readonly T[])[],
  perStratum: number,
  seed: number,
): T[] {
  const shuffled = strata.map((items, stratum) => {
    // Use a separate generator for each stratum, so that a larger sample includes all the runs of a smaller one.
    const random = forkRandom(seed, `stratum ${stratum}`);
    return drawSome(items, perStratum, random);
  });
  const rounds = Math.max(...shuffled.map((items) => items.length));
  return Array.from({ length: rounds }, (_, round) =>
    shuffled.flatMap((items) => items.slice(round, round + 1)),
  ).flat();
}

/**
 * Returns how many simulations to sample from one group of parameter combinations. `all` is the size of the group. The
 * scale `full` takes the whole group, `tenth` takes a tenth, and `part` takes the number given in the `part` argument.
 */
export function runsPerStratum(scale: Scale, all: number, part: number): number {
  return { part, tenth: Math.ceil(all / 10), full: all }[scale];
}
