// The tools that measure mutants, and the lists that they keep.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { EXPERIMENTS } from "../../scripts/mutants/experiments/all.js";
import { killersOf } from "../../scripts/mutants/measure.js";
import { changedLines, lineOf, patched } from "../../scripts/mutants/patch.js";
import { RandomRuns } from "../../scripts/mutants/random-runs.js";
import { allMutants, draw } from "../../scripts/mutants/sample.js";
import { Simulations } from "../../scripts/mutants/simulations.js";
import { RULE_MUTANTS } from "./rule-mutants.js";
import { RULE_SURVIVORS } from "./rule-survivors.js";
import { SURVIVORS } from "./survivors.js";

/** Processes are started for these, after a bundle is made. */
const TIMEOUT_MS = 120_000;
const ROOT = new URL("../../", import.meta.url);

function read(file: string): string {
  return readFileSync(new URL(file, ROOT), "utf8");
}

describe("a patch", () => {
  const patch = { file: "a.ts", from: "b\n", to: "" };

  test("replaces what is there once, and tells where", () => {
    expect(patched("a\nb\nc\n", patch)).toBe("a\nc\n");
    expect(lineOf("a\nb\nc\n", patch)).toBe(2);
  });

  test("fits nothing where it is not there, or more than once", () => {
    expect(() => patched("a\n", patch)).toThrow("does not hold");
    expect(() => patched("b\nb\n", patch)).toThrow("more than once");
  });
});

describe("a sample", async () => {
  const all = await allMutants();

  test("is drawn from thousands, each of which changes its file in one place", () => {
    expect(all.length).toBeGreaterThan(5_000);
    for (const mutant of all) expect(patched(read(mutant.file), mutant)).not.toBe("");
  });

  test("is the same for the same seed, and another for another", () => {
    const sample = draw(all, 50, 3);
    expect(new Set(sample).size).toBe(50);
    expect(draw(all, 50, 3)).toEqual(sample);
    expect(draw(all, 50, 4)).not.toEqual(sample);
  });

  test("is no longer than there are mutants", () => {
    expect(draw(all.slice(0, 5), 50, 3)).toEqual(all.slice(0, 5));
  });
});

const MERGE = "src/core/membership/merge.ts";
const MUTANTS = [
  { file: MERGE, from: "live: 0,\n  failed: 1,", to: "failed: 1,\n  live: 0," },
  { file: MERGE, from: "const info = compareInfo(a, b);", to: "const info = 1;" },
  { file: MERGE, from: "  if (a === b) return a;\n", to: '  throw new Error("x");\n' },
  { file: MERGE, from: "  if (a === b) return a;\n", to: "  for (;;);\n" },
];

describe("in one process, one after the other", () => {
  test("a mutant that changes nothing is the same as none, and others fail, throw, or do not end", {
    timeout: TIMEOUT_MS,
  }, async () => {
    const simulations = await Simulations.of(MUTANTS);
    const order = { firstSeed: 10, runs: 1, cpuMs: 60_000 };
    const randomRuns = await RandomRuns.without(simulations, order);
    expect(randomRuns.withoutMutant).toEqual({ runs: 1, failed: 0 });
    expect(await randomRuns.of(0, true)).toMatchObject({ runs: 1, failed: 0, unchanged: 1 });
    expect((await randomRuns.of(1, true)).first?.fault).toMatch(/^(own-words|merge-order): /);
    expect((await randomRuns.of(2, true)).first?.fault).toMatch(/^it ends with Error: x/);
    expect((await randomRuns.of(3, true)).first?.fault).toBe("it does not end");
    expect(await randomRuns.of(0, false)).toMatchObject({ runs: 1, failed: 0, unchanged: 1 });
    simulations.close();
  });
});

test("a simulation reaches also what many before it have made hot", {
  timeout: TIMEOUT_MS,
}, async () => {
  const from = "return Math.max(1, Math.ceil(watchers / 2));";
  const simulations = await Simulations.of([
    { file: "src/core/detection/suspicion-timeout.ts", from, to: "return 1;" },
  ]);
  const experiment = "one of seven watchers finds a member silent";
  for (let seed = 1; seed < 100; seed += 1) await simulations.without({ experiment, seed });
  const { fault } = await simulations.with(0, { experiment, seed: 100 });
  expect(fault).toBe("not so: it is listed for a while");
  simulations.close();
});

test("a mutant is where its lines are, or everywhere where it is outside of functions", () => {
  const text = "const a = 1;\nfunction f() {\n  g();\n  h();\n}\n";
  expect(changedLines(text, { file: "", from: "  g();\n  h();\n", to: "  g();\n" })).toEqual([
    3, 4, 5,
  ]);
  expect(changedLines(text, { file: "", from: "a = 1", to: "a = 2" })).toBeUndefined();
});

describe("the experiments", () => {
  test("have names of their own", () => {
    expect(new Set(EXPERIMENTS.map(({ name }) => name)).size).toBe(EXPERIMENTS.length);
  });

  test.each(EXPERIMENTS)("$name: the core as it is keeps to its bounds", async ({ run }) => {
    expect((await run(1)).fault).toBeUndefined();
  });
});

test("a mutant is killed by who found something", () => {
  const name = "a mutant";
  const sound = { runs: 9, failed: 0, unchanged: 3 };
  expect(killersOf({ name, randomRuns: sound, experiment: null, test: null })).toEqual([]);
  expect(killersOf({ name, randomRuns: { ...sound, failed: 1 } })).toEqual(["random runs"]);
  expect(killersOf({ name, experiment: "late", test: "fails" })).toEqual(["experiments", "tests"]);
});

describe("the known survivors", () => {
  test("of the rules are rule mutants", () => {
    const names = RULE_MUTANTS.map(({ name }) => name);
    for (const name of Object.keys(RULE_SURVIVORS)) expect(names).toContain(name);
  });

  test("of the sample are still mutants of the code, each once and with its reason", () => {
    for (const survivor of SURVIVORS) {
      expect(patched(read(survivor.file), survivor)).not.toBe(read(survivor.file));
      expect(survivor.why).not.toBe("");
    }
    const changes = SURVIVORS.map(({ file, from, to }) => JSON.stringify([file, from, to]));
    expect(new Set(changes).size).toBe(SURVIVORS.length);
  });
});
