// Contenders take short turns, so that a slow moment of the machine hits them alike.

import { median } from "./statistics.js";

/** Each contender's results, one for each round. Every other round runs backwards, so that no place is the better one. */
export async function inTurns<Contender, Result>(
  contenders: readonly Contender[],
  rounds: number,
  measure: (contender: Contender) => Result | Promise<Result>,
): Promise<Result[][]> {
  const results = contenders.map((): Result[] => []);
  const order = [...contenders.entries()];
  for (let round = 0; round < rounds; round += 1) {
    for (const [index, contender] of order) results[index].push(await measure(contender));
    order.reverse();
  }
  return results;
}

/** The median of the ratios within each round. */
export function pairedRatio(ours: readonly number[], theirs: readonly number[]): number {
  return median(ours.map((figure, round) => figure / theirs[round])) ?? Number.NaN;
}

/** Keeps a call in flight in each lane for some time, and returns the calls a second. */
export async function rateOf(
  ms: number,
  lanes: number,
  call: (lane: number) => Promise<unknown>,
): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  const run = async (lane: number) => {
    for (; performance.now() < startMs + ms; count += 1) await call(lane);
  };
  await Promise.all(Array.from({ length: lanes }, (_, lane) => run(lane)));
  return (1_000 * count) / (performance.now() - startMs);
}
