import { expect, test } from "vitest";
import { KeyHistory } from "./key-history.js";
import { getOrSet, increment, type KeyOperation, onlyIf, read, set, take } from "./key-model.js";

type Step = (history: KeyHistory) => void;

const gives =
  (operation: KeyOperation, result: unknown): Step =>
  (history) =>
    history.begin("a", operation)({ result });
const fails =
  (operation: KeyOperation): Step =>
  (history) =>
    history.begin("b", operation)("failed");
const reads = (value?: number): Step => gives(read("get"), value);
const sets = (value: number, ttlMs?: number): Step => gives(set(value, ttlMs), true);
const rest: Step = (history) => history.onRest();
const loss: Step = (history) => history.onLoss();
const powerCut: Step = (history) => history.onPowerCut(1_500);

/** The steps are a second apart. */
function violationOf(steps: Step[]): string | undefined {
  let nowMs = 0;
  const history = new KeyHistory(() => nowMs);
  for (const step of steps) {
    step(history);
    nowMs += 1_000;
  }
  return history.violation();
}

test.each<[string, Step[], Step, Step]>([
  ["a read never goes back", [sets(1), fails(set(2)), reads(1), reads(2)], reads(2), reads(1)],
  ["a failed write counts once", [fails(increment(1))], reads(1), reads(2)],
  ["a failed write ends at rest", [fails(set(1)), rest, reads()], reads(), reads(1)],
  ["a value is taken once", [sets(1), gives(take, 1)], gives(take, undefined), gives(take, 1)],
  ["a refused condition writes nothing", [gives(onlyIf(1, set(2)), false)], reads(), reads(2)],
  ["a load replaces no value", [sets(1)], gives(getOrSet(2, [2]), 1), gives(getOrSet(2, [2]), 2)],
  ["a key does not expire early", [sets(1, 2_000)], reads(1), reads()],
  ["a key expires", [sets(1, 500), ...Array(5).fill(rest)], reads(), reads(1)],
  ["an expired key stays absent", [sets(1, 500), reads()], reads(), reads(1)],
  ["a write ends the excuse of a loss", [sets(1), loss, reads(), sets(2)], reads(2), reads(1)],
  ["a power cut keeps synced writes", [sets(1), sets(2), sets(3), powerCut], reads(2), reads(1)],
])("%s", (_, steps, right, wrong) => {
  expect(violationOf([...steps, right])).toBeUndefined();
  expect(violationOf([...steps, wrong])).toMatch("not linearizable");
});

test("a violation tells only the calls around it", () => {
  const writes = Array.from({ length: 50 }, (_, value) => sets(value));
  const lines = violationOf([...writes, reads(7), ...writes])?.split("\n");
  expect(lines).toHaveLength(9);
  expect(lines?.at(-1)).toBe("  50000.0 to 50000.0 ms: get from a gave 7");
});
