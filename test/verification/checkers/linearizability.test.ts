import { expect, test } from "vitest";
import { type Random, randomIndex } from "../../../src/base/core/random.js";
import { forkRandom } from "../../../src/simulator/world/random.js";
import { type Call, findDeadEnd } from "./linearizability.js";

/** Generates a random read, write or increment of a register, with a random result. */
function drawCall(random: Random): Call<number> {
  const [type, number] = [randomIndex(3, random), randomIndex(3, random)];
  const start = 10 * random();
  const isOptional = random() < 0.35;
  return {
    start,
    end: isOptional && random() < 0.6 ? Infinity : start + 6 * random(),
    isOptional,
    caller: [undefined, "a", "b"][randomIndex(3, random)],
    kind: `${type} ${number}`,
    step(state) {
      if (type === 0) return [number];
      if (!isOptional && state !== number) return [];
      return [type === 1 ? state : state + 1];
    },
  };
}

function mustPrecede(one: Call<number>, other: Call<number>): boolean {
  const isOwn = one.caller !== undefined && one.caller === other.caller;
  return one.end < other.start || (isOwn && !one.isOptional && one.start < other.start);
}

function someOrderFits(state: number, order: Call<number>[], rest: Call<number>[]): boolean {
  if (rest.every(({ isOptional }) => isOptional)) return true;
  return rest.some((call, index) => {
    if (order.some((earlier) => mustPrecede(call, earlier))) return false;
    return call
      .step(state)
      .some((next) => someOrderFits(next, [...order, call], rest.toSpliced(index, 1)));
  });
}

test("the linearizability search agrees with a brute-force search over all orders", () => {
  const verdicts = Array.from({ length: 3_000 }, (_, seed) => {
    const random = forkRandom(seed, "history");
    const calls = Array.from({ length: 2 + randomIndex(6, random) }, () => drawCall(random));
    const fits = someOrderFits(0, [], calls);
    expect(findDeadEnd(0, calls) === undefined, `seed ${seed}`).toBe(fits);
    return fits;
  });
  expect(verdicts.filter((fits) => fits).length).toBeGreaterThan(500);
  expect(verdicts.filter((fits) => !fits).length).toBeGreaterThan(500);
});
