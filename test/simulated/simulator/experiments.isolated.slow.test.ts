// Tests the simulator's experiments: their statistics, what they count, how they report unfinished runs, and that each
// experiment runs.

import { describe, expect, test, vi } from "vitest";
import { Budget } from "../../../bench/experiments/budget.js";
import type * as ClusterModule from "../../../bench/experiments/cluster.js";
import { Cluster, Removals } from "../../../bench/experiments/cluster.js";
import type { Row } from "../../../bench/experiments/experiment.js";
import { formatRow } from "../../../bench/experiments/format.js";
import { drawPart } from "../../../bench/experiments/grid.js";
import { runLadder } from "../../../bench/experiments/ladder.js";
import { budgetMs, EXPERIMENTS } from "../../../bench/experiments/registry.js";
import { makeReport } from "../../../bench/experiments/report.js";
import { Spread } from "../../../bench/experiments/spread.js";
import { drawSvg } from "../../../bench/experiments/svg.js";
import { quantile, scaleCount } from "../../../bench/support/statistics.js";
import type { SimulatorOptions } from "../../../src/simulator/world/simulator-options.js";

type PeerOptions = NonNullable<SimulatorOptions["options"]>;

// Cap clusters at 64 peers, because building clusters of 5,000 peers would take minutes.
vi.mock("../../../bench/experiments/cluster.js", async (importOriginal) => {
  const original = await importOriginal<typeof ClusterModule>();
  class SmallCluster extends original.Cluster {
    constructor(options: ConstructorParameters<typeof original.Cluster>[0]) {
      super({ ...options, peers: Math.min(options.peers, 64) });
    }
  }
  return { ...original, Cluster: SmallCluster };
});

/** Returns a CPU time budget that never runs out. */
function endless(): Budget {
  return new Budget(() => 0, 1);
}

/** Returns a CPU time budget that runs out after its clock has been read `count` times. */
function budgetOfClockReads(count: number): Budget {
  let looked = 0;
  return new Budget(() => looked++, count);
}

function converged(peers: number, options: PeerOptions = {}): Cluster {
  return new Cluster({ seed: 1, peers, start: "converged", options });
}

describe("the statistics of experiments", () => {
  test("quantile() returns the smallest sample value that the given fraction of the sample does not exceed", () => {
    const values = Array.from({ length: 1_000 }, (_, index) => 1_000 - index);
    expect(quantile(values, 0.5)).toBe(500);
    expect(quantile(values, 0.999)).toBe(999);
    expect(quantile(values, 1)).toBe(1_000);
    expect(quantile([], 0.5)).toBeUndefined();
  });

  test("scaleCount() scales a count from a sample of an experiment's runs up to the full number of runs", () => {
    expect(scaleCount(6, 36, 4_320)).toBe(720);
  });

  test("scaleCount() extrapolates a count of zero to an upper bound (the statistical rule of three), unless the sample includes all runs", () => {
    expect(scaleCount(0, 30, 4_320)).toBe(432);
    expect(scaleCount(0, 4_320, 4_320)).toBe(0);
  });
});

describe("a sample of an experiment's grid of runs", () => {
  const strata = [0, 1, 2].map((stratum) =>
    Array.from({ length: 50 }, (_, index) => ({ stratum, index })),
  );

  test("drawPart() samples distinct experiment runs, and takes equally many from each group (stratum), even in a prefix of the sample", () => {
    const part = drawPart(strata, 10, 1);
    expect(new Set(part).size).toBe(30);
    for (const beginning of [3, 15, 30]) {
      const counts = [0, 1, 2].map(
        (stratum) => part.slice(0, beginning).filter((cell) => cell.stratum === stratum).length,
      );
      expect(counts).toEqual([beginning / 3, beginning / 3, beginning / 3]);
    }
  });

  test("drawPart() returns the same sample of experiment runs for the same seed, and a different sample for another seed", () => {
    expect(drawPart(strata, 10, 1)).toEqual(drawPart(strata, 10, 1));
    expect(drawPart(strata, 10, 1)).not.toEqual(drawPart(strata, 10, 2));
  });

  test("a larger drawPart() sample of experiment runs starts with the runs of a smaller sample with the same seed", () => {
    expect(drawPart(strata, 20, 1).slice(0, 15)).toEqual(drawPart(strata, 5, 1));
  });
});

describe("false positives", () => {
  test("an experiment counts no false failure detections in an idle cluster", () => {
    const cluster = converged(12);
    cluster.pass(30_000, endless());
    expect(cluster.numbers("rest", true, {})).toMatchObject({
      falsePositives: 0,
      healthyFalsePositives: 0,
      listSizes: 0,
    });
  });

  test("an experiment counts a blocked peer's removal of a healthy member in falsePositives, but not in healthyFalsePositives", () => {
    // Use the legacy failure detection. With the native protocol, a peer that receives nothing from any member suspects
    // its own network first.
    const cluster = converged(12, { failureDetection: "immediate" });
    const [blocked] = cluster.draw(1, "blocked");
    if (blocked === undefined) throw new Error("nobody was drawn");
    cluster.anomalous.add(blocked);
    cluster.sim.block(blocked);
    cluster.pass(60_000, endless());
    // The blocked peer receives nothing and removes the 11 other peers. These removals are false positives. The other
    // peers' removals of the blocked peer are justified.
    const { falsePositives, healthyFalsePositives } = cluster;
    expect(falsePositives).toBe(11);
    expect(healthyFalsePositives).toBe(0);
  });

  test("an experiment counts the removals that a network partition causes in both falsePositives and healthyFalsePositives", () => {
    const cluster = converged(12);
    const { peers } = cluster.sim;
    cluster.sim.partition(peers.slice(0, 6), peers.slice(6));
    cluster.pass(60_000, endless());
    expect(cluster.healthyFalsePositives).toBe(72);
    expect(cluster.falsePositives).toBe(72);
  });

  test("an experiment does not count removals of members that crashed or left as false positives", () => {
    const cluster = converged(12);
    cluster.sim.crash(cluster.sim.peer(3));
    cluster.sim.leave(cluster.sim.peer(4));
    cluster.wait(() => cluster.sim.agrees, { withinMs: 60_000, budget: endless() });
    expect(cluster.sim.agrees).toBe(true);
    expect(cluster.falsePositives).toBe(0);
  });
});

describe("measuring failure detection and update spread", () => {
  test("the experiments' Removals class records when the first and the last peer removed a crashed member, and counts how often that member is listed again", () => {
    const cluster = converged(8);
    const first = cluster.sim.peer(1);
    const rest = cluster.sim.peers.filter((peer) => peer !== first);
    const removals = new Removals(cluster, [first], rest);
    cluster.sim.crash(first);
    cluster.wait(() => removals.isDone, { withinMs: 60_000, budget: endless() });
    expect(removals.share).toBe(1);
    const [firstMs = 0] = removals.firstMs;
    const [allMs = 0] = removals.allMs;
    expect(removals.doneMs).toBe(allMs);
    expect(allMs).toBeGreaterThan(firstMs);
    // The member restarts and is listed again, which counts as one return.
    cluster.sim.restart(first, { seeds: rest.map(({ address }) => address) });
    cluster.wait(() => removals.share === 0, { withinMs: 60_000, budget: endless() });
    expect({ isDone: removals.isDone, returns: removals.mostReturns }).toEqual({
      isDone: false,
      returns: 1,
    });
    expect(removals.doneMs).toBe(allMs);
  });

  test("the experiments' Spread class reports that it is done when every other peer has received a member's name change", () => {
    const cluster = converged(8);
    const spread = new Spread(cluster, cluster.sim.peer(2), "new");
    expect(spread.share).toBe(0);
    cluster.wait(() => spread.isDone, { withinMs: 60_000, budget: endless() });
    expect(spread.timesMs).toHaveLength(7);
    for (const { peer } of cluster.sim.peers) {
      const names = Array.from(peer.members().values(), ({ info }) => info.name);
      expect(names).toContain("new");
    }
  });
});

describe("budgets", () => {
  test("an experiment's wait() ends when its virtual time or its CPU time budget runs out, and reports which limit was hit", () => {
    const cluster = converged(5);
    const virtual = cluster.wait(() => false, { withinMs: 500, budget: endless() });
    expect(virtual).toEqual({ isReached: false, tookMs: 500, cut: "virtual time" });
    const real = cluster.wait(() => false, { withinMs: 500_000, budget: budgetOfClockReads(3) });
    expect(real).toMatchObject({ isReached: false, cut: "CPU time" });
    expect(real.tookMs).toBeLessThan(500_000);
  });

  test("runLadder() tries an experiment with ever smaller sizes until one finishes, and returns every attempt", () => {
    const tried = runLadder([1_000, 100, 10, 5], endless(), (size) => ({
      size,
      isFinished: size <= 10,
    }));
    expect(tried.map(({ size }) => size)).toEqual([1_000, 100, 10]);
  });
});

describe("the rows of an experiment's report", () => {
  const row: Row = {
    what: "something",
    unit: "ms",
    anchor: 12_450,
    goal: { atMost: 3_200 },
    ours: 2_490,
    note: "from 3 runs",
  };

  test("a row of an experiment's report shows the reference figure, the measured figure, their ratio and the goal in readable units", () => {
    expect(formatRow(row)).toEqual({
      what: "something",
      anchor: "12.45 s",
      ours: "2.49 s",
      ratio: "0.2",
      goal: "≤ 3.2 s",
      isMet: "yes",
      note: "from 3 runs",
    });
    expect(formatRow({ ...row, ours: 3_201 }).isMet).toBe("no");
  });

  test("an experiment's report marks an unfinished measurement as failed only if its lower bound already exceeds the goal", () => {
    expect(formatRow({ ...row, ours: undefined })).toMatchObject({
      ours: "not finished",
      ratio: "–",
      isMet: "open",
    });
    const reached = { ...row, ours: undefined, atLeast: 5_000 };
    expect(formatRow(reached)).toMatchObject({ ours: "not finished, ≥ 5 s", isMet: "no" });
    expect(formatRow({ ...reached, atLeast: 5 }).isMet).toBe("open");
  });

  test("a row of an experiment's report can have a goal that is a minimum instead of a maximum", () => {
    const least = { ...row, unit: "share", goal: { atLeast: 1 } } as const;
    expect(formatRow({ ...least, ours: 1 })).toMatchObject({ ours: "100 %", isMet: "yes" });
    expect(formatRow({ ...least, ours: 0.99 }).isMet).toBe("no");
  });
});

describe("each experiment", () => {
  test.each(EXPERIMENTS.map((experiment) => [experiment.name, experiment] as const))(
    "%s stops at its budget of CPU time when it is run as a simulator experiment, and each row of its report has a figure or an explanation",
    { tags: "release" },
    async (_name, experiment) => {
      const context = { seed: 3, scale: "part", onProgress: () => {} } as const;
      const budget = budgetOfClockReads(120);
      const result = await experiment.run({ ...context, budget });
      expect(result.rows.length).toBeGreaterThan(0);
      for (const row of result.rows) {
        expect(row.note, row.what).not.toBe("");
        expect(Number.isNaN(row.ours), row.what).toBe(false);
        if (row.ours === undefined) expect(row.note).toMatch(/not finished|of \d+ runs|in 0 runs/);
      }
      const run = { seed: 3, scale: "part", budgetMs: 1, tookMs: 1 } as const;
      const report = makeReport(experiment, run, result);
      const command = `npm run bench -- experiments ${experiment.name} --seed 3`;
      expect(report.command).toBe(`${command} --budget 1ms`);
      const defaults = { ...run, budgetMs: budgetMs(experiment, "part") };
      expect(makeReport(experiment, defaults, result).command).toBe(command);
      expect(JSON.parse(JSON.stringify(report))).toMatchObject({ experiment: experiment.name });
      expect(drawSvg(result.charts)).toMatch(/^<svg [\s\S]*<\/svg>$/);
    },
  );
});
