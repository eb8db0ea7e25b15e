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

/** Runs the steps one second apart, and returns the violation in the resulting history, if any. */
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
  [
    "the linearizability checker rejects a read that returns an older value than an earlier read did",
    [sets(1), fails(set(2)), reads(1), reads(2)],
    reads(2),
    reads(1),
  ],
  [
    "the linearizability checker lets a failed increment take effect once, but not twice",
    [fails(increment(1))],
    reads(1),
    reads(2),
  ],
  [
    "the linearizability checker rejects a history in which a failed write takes effect after the cluster has become idle",
    [fails(set(1)), rest, reads()],
    reads(),
    reads(1),
  ],
  [
    "the linearizability checker rejects a history in which two take() calls both remove and return the same stored value",
    [sets(1), gives(take, 1)],
    gives(take, undefined),
    gives(take, 1),
  ],
  [
    "the linearizability checker rejects a read that returns the value of a conditional write whose condition failed",
    [gives(onlyIf(1, set(2)), false)],
    reads(),
    reads(2),
  ],
  [
    "the linearizability checker rejects a getOrSet that replaces an existing value",
    [sets(1)],
    gives(getOrSet(2, [2]), 1),
    gives(getOrSet(2, [2]), 2),
  ],
  [
    "the linearizability checker rejects a read that finds a key expired before its TTL has passed",
    [sets(1, 2_000)],
    reads(1),
    reads(),
  ],
  [
    "the linearizability checker rejects a read that still finds a key long after its TTL has passed",
    [sets(1, 500), ...Array(5).fill(rest)],
    reads(),
    reads(1),
  ],
  [
    "the linearizability checker rejects a read that finds a key again after it had expired",
    [sets(1, 500), reads()],
    reads(),
    reads(1),
  ],
  [
    "the linearizability checker tolerates wrong reads after a permitted data loss only until the key is written again",
    [sets(1), loss, reads(), sets(2)],
    reads(2),
    reads(1),
  ],
  [
    "the linearizability checker rejects a read after a power cut that returns a value older than the last write synced to disk",
    [sets(1), sets(2), sets(3), powerCut],
    reads(2),
    reads(1),
  ],
])("%s", (_, steps, right, wrong) => {
  expect(violationOf([...steps, right])).toBeUndefined();
  expect(violationOf([...steps, wrong])).toMatch("not linearizable");
});

test("a report of a linearizability violation lists only the calls near the violation", () => {
  const writes = Array.from({ length: 50 }, (_, value) => sets(value));
  const lines = violationOf([...writes, reads(7), ...writes])?.split("\n");
  expect(lines).toHaveLength(9);
  expect(lines?.at(-1)).toBe("  50000.0 to 50000.0 ms: get from a gave 7");
});

test("the linearizability checker does not let one caller's concurrent writes swap", () => {
  const overlap: Step = (history) => {
    const ends = [1, 2].map((value) => history.begin("a", set(value)));
    for (const end of ends) end({ result: true, isStale: true });
  };
  expect(violationOf([overlap, reads(1)])).toBeDefined();
});
