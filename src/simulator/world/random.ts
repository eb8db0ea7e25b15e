// The seeded random generator of a simulation. All randomness comes from this generator or its forks, so the same seed
// produces the same run on every machine.

import type { Random } from "../../base/core/random.js";

/**
 * Creates a generator from an integer seed. The algorithm is sfc32, which uses only 32-bit integer arithmetic and
 * therefore produces the same numbers in every JavaScript engine.
 */
export function seededRandom(seed: number): Random {
  return sfc32([0x9e37_79b9, highWord(seed), seed | 0, 1]);
}

/**
 * Creates an independent generator for one purpose, so that extra draws for one purpose (such as an additional fault)
 * do not change the numbers of another. The seed and purpose are hashed into the full 128-bit state, because a large
 * cluster creates a fork for each process, and with fewer bits some forks would collide.
 */
export function forkRandom(seed: number, purpose: string): Random {
  return sfc32(hashOf(seed, purpose));
}

/** The random generator's state: four 32-bit words. */
type State = readonly [number, number, number, number];

function sfc32(state: State): Random {
  let [a, b, c, counter] = state;
  const next = (): number => {
    const t = (((a + b) | 0) + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (c << 21) | (c >>> 11);
    c = (c + t) | 0;
    return (t >>> 0) / 2 ** 32;
  };
  // Adjacent seeds produce similar first outputs, so discard a few rounds.
  for (let round = 0; round < 12; round += 1) next();
  return next;
}

/** Hashes the seed and the purpose with cyrb128, which mixes each input word into four chained 32-bit words. */
function hashOf(seed: number, purpose: string): State {
  let [a, b, c, d] = [1_779_033_703, 3_144_134_277, 1_013_904_242, 2_773_480_762];
  const add = (word: number): void => {
    a = b ^ Math.imul(a ^ word, 597_399_067);
    b = c ^ Math.imul(b ^ word, 2_869_860_233);
    c = d ^ Math.imul(c ^ word, 951_274_213);
    d = a ^ Math.imul(d ^ word, 2_716_044_179);
  };
  add(seed | 0);
  add(highWord(seed));
  for (let index = 0; index < purpose.length; index += 1) add(purpose.charCodeAt(index));
  a = Math.imul(c ^ (a >>> 18), 597_399_067);
  b = Math.imul(d ^ (b >>> 22), 2_869_860_233);
  c = Math.imul(a ^ (c >>> 17), 951_274_213);
  d = Math.imul(b ^ (d >>> 19), 2_716_044_179);
  return [a, b, c, d];
}

function highWord(seed: number): number {
  return Math.floor(seed / 2 ** 32) | 0;
}
