// Tests `npm run simulate`: starts the command as a separate process, and checks its exit code and output.

import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { LOADER, startNode } from "../../support/child.js";

const MAIN = fileURLToPath(new URL("simulate.ts", import.meta.url));
/** A string literal, for use in an import statement. */
const SIMULATOR = JSON.stringify(new URL("../../../src/simulator/index.ts", import.meta.url).href);

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

function simulate(...flags: string[]): Promise<Ended> {
  return runNode([MAIN, ...flags]);
}

/**
 * Runs the command with a patched checker that reports each crash in the first 20 seconds as an invariant violation.
 */
function simulateBroken(...flags: string[]): Promise<Ended> {
  return simulateWith(
    `import { CheckerSet } from ${SIMULATOR};
    const { onFault } = CheckerSet.prototype;
    CheckerSet.prototype.onFault = function (kind, processes) {
      onFault.call(this, kind, processes);
      // Of the plan: what happens in the end is not shrunk.
      if (kind !== "crash" || processes[0].host.trueMs > 20_000) return;
      this.violations.push({ invariant: "limits", atMs: 1234.5, message: "somebody crashed" });
    };`,
    ...flags,
  );
}

/**
 * Runs the command with a patched simulator. The patch executes `happens`, a JavaScript statement, when the run with
 * the given `seed` starts.
 */
function simulateWithInjectedStatement(
  happens: string,
  seed: number,
  ...flags: string[]
): Promise<Ended> {
  return simulateWith(
    `import { Simulator } from ${SIMULATOR};
    const { runFor } = Simulator.prototype;
    Simulator.prototype.runFor = function (durationMs) {
      if (this.seed === ${seed}) ${happens};
      return runFor.call(this, durationMs);
    };`,
    ...flags,
  );
}

/** Runs the command with `source` preloaded as a module, in the main process and in its workers. */
function simulateWith(source: string, ...flags: string[]): Promise<Ended> {
  const preload = `data:text/javascript,${encodeURIComponent(source)}`;
  return runNode(["--import", preload, MAIN, ...flags]);
}

async function runNode(argv: readonly string[]): Promise<Ended> {
  const { code, stdout, stderr } = await startNode([...LOADER, ...argv]).ended;
  return { code, stdout, stderr };
}

describe("simulate with a single random run", () => {
  test("simulate prints the result of a single random run, and a replay command that gives the same output", async () => {
    const first = await simulate("--seed", "1");
    expect(first).toMatchObject({ code: 0, stderr: "" });
    expect(first.stdout).toContain("seed 1:");
    expect(first.stdout).toContain("all invariants held");
    const replay = /replay: npm run simulate -- (.*)/.exec(first.stdout)?.[1] ?? "";
    expect(replay).toContain("--seed 1 ");
    expect(await simulate(...replay.split(" "))).toEqual(first);
    // `--seed 1` and `--faults all` are the defaults.
    expect(await simulate()).toEqual(first);
    expect(await simulate("--faults", "all")).toEqual(first);
  });

  test("simulate uses only the faults and the peer count given by --faults and --peers", async () => {
    const { stdout } = await simulate("--seed", "1", "--peers", "3", "--faults", "4,1", "--json");
    expect(JSON.parse(stdout)).toMatchObject({ seed: 1, peers: 3, faults: [1, 4] });
    const none = await simulate("--seed", "1", "--faults", "none", "--json");
    expect(JSON.parse(none.stdout)).toMatchObject({
      faults: [],
      fired: [],
      violations: [],
    });
  });
});

describe("simulate: many random runs", { tags: "release" }, () => {
  test("--runs prints how often each kind of fault fired, as text and as JSON", async () => {
    const runs = ["--seed", "3", "--runs", "2"];
    const { code, stdout, stderr } = await simulate(...runs, "--json");
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    const summary = JSON.parse(stdout) as {
      failures: unknown[];
      fired: Record<string, number>;
    };
    expect(summary).toMatchObject({ runs: 2, firstSeed: 3, failures: [] });
    const fired = Object.values(summary.fired).reduce((sum, count) => sum + count, 0);
    expect(fired).toBeGreaterThan(5);
    const asText = await simulate(...runs);
    expect(asText.stdout).toContain("2 runs from seed 3: 0 failed");
    expect(asText.stdout).toMatch(new RegExp(`^  crash +${summary.fired["crash"]}$`, "m"));
  });

  test("simulate --runs totals how often a partly reachable member was removed (doubtfulRemovals), in both JSON and text output", async () => {
    const simulateDoubtful = (...flags: string[]): Promise<Ended> =>
      simulateWith(
        `import { CheckerSet } from ${SIMULATOR};
        Object.defineProperty(CheckerSet.prototype, "doubtfulRemovals", { get: () => 7 });`,
        ...["--seed", "3", "--runs", "2", "--peers", "2", ...flags],
      );
    const { stdout } = await simulateDoubtful("--json");
    expect(JSON.parse(stdout)).toMatchObject({ doubtfulRemovals: 14 });
    expect((await simulateDoubtful()).stdout).toMatch(/^doubtful removals: 14$/m);
  });
});

describe("the worker processes of simulate", { tags: "release" }, () => {
  test("simulate with worker processes minimizes and reports a run that throws, and completes the other runs", async () => {
    const { code, stdout, stderr } = await simulateWithInjectedStatement(
      'throw new Error("no such thing")',
      4,
      ...["--runs", "5", "--peers", "2", "--workers", "2"],
    );
    expect(stdout).toMatch(/^seed 4: broke off: Error: no such thing\n {4}at /m);
    const replay = "--seed 4 --peers 2 --faults none --faults-for 1000ms";
    expect(stdout).toContain(`replay: npm run simulate -- ${replay}\n`);
    expect(stdout).toMatch(/^ +0\.000 s {2}THROWN: no such thing$/m);
    expect(stdout).toContain("5 runs from seed 1: 1 failed");
    expect({ code, stderr }).toEqual({ code: 1, stderr: "simulate: 1 of 5 runs failed\n" });
  });

  test("simulate replaces a worker process that dies, and reports that worker's current run as failed", async () => {
    const { code, stdout, stderr } = await simulateWithInjectedStatement(
      'process.kill(process.pid, "SIGKILL")',
      3,
      ...["--seed", "3", "--runs", "2", "--workers", "1", "--json"],
    );
    const summary = JSON.parse(stdout) as { failures: unknown[]; runs: number };
    expect(summary.failures).toEqual([
      {
        seed: 3,
        violations: [],
        error: expect.stringContaining("SIGKILL"),
        replay: "npm run simulate -- --seed 3",
        story: [],
      },
    ]);
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^seed \d: broke off: .+\n {2}replay: .+\nsimulate: 1 of 2 runs failed\n$/s,
    );
  });
});

describe("failing runs of simulate", { tags: "release" }, () => {
  /**
   * Flags for a few small simulation runs without application workloads. They are kept small because minimizing a
   * failed run takes many more runs.
   */
  const FEW = ["--seed", "2028", "--runs", "3", "--peers", "3"];

  test("simulate minimizes failing runs, and reports them in seed order with commands that reproduce them", async () => {
    const ended = await simulateBroken(...FEW, "--workers", "1");
    const { code, stdout, stderr } = ended;
    expect(stdout).toMatch(/^traces: [0-9a-f]{16}$/m);
    const found = (pattern: RegExp) => Array.from(stdout.matchAll(pattern), ([, text]) => text);
    const seeds = found(/^seed (\d+): violated/gm);
    expect(seeds.length).toBeGreaterThan(1);
    expect(seeds).toEqual(seeds.toSorted());
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: `simulate: ${seeds.length} of 3 runs failed\n`,
    });
    expect(stdout).toContain(`3 runs from seed 2028: ${seeds.length} failed`);
    expect(await simulateBroken(...FEW, "--workers", "3")).toEqual(ended);
    const replays = found(/replay: npm run simulate -- (.*)/g);
    expect(replays).toHaveLength(seeds.length);
    const [replay = ""] = replays;
    // The minimized run keeps only one of the planned faults, because a single crash is enough to make the patched
    // checker fail.
    expect(replay).toMatch(/^--seed \d+ --peers \d+ --faults \d+( --faults-for \d+ms)?$/);
    const again = await simulateBroken(...replay.split(" "));
    expect(again.code).toBe(1);
    expect(again.stdout).toMatch(/^faults that fired: (crash|other-disk|taken-address)$/m);
    expect(again.stdout).toContain("violated: limits after 1235 ms: somebody crashed");
    expect(again.stdout).toContain(`replay: npm run simulate -- ${replay}\n`);
    expect(again.stderr).toMatch(/^simulate: the run of seed \d+ failed\n$/);
    // With the unpatched checker, the same run passes.
    expect((await simulate(...replay.split(" "))).code).toBe(0);
  });

  test("simulate --json reports a failing run with its replay command", async () => {
    const { code, stdout } = await simulateBroken("--seed", "4", "--runs", "1", "--json");
    expect(code).toBe(1);
    const { failures } = JSON.parse(stdout) as { failures: { replay: string }[] };
    expect(failures[0]?.replay).toMatch(/--faults \d+( --faults-for \d+ms)?$/);
  });
});

describe("invalid flags of simulate", () => {
  const CASES: readonly (readonly [flags: string, message: string])[] = [
    ["--peers -3", "--peers must be a whole number from 1 to 1000 (it is -3)"],
    ["--peers 0", "--peers must be"],
    ["--peers many", "--peers must be"],
    ["--seed -1", "--seed must be a whole number from 0 to 4294967295"],
    ["--seed 4294967296", "--seed must be"],
    ["--runs 0", "--runs must be"],
    ["--runs 1.5", "--runs must be"],
    ["--runs 2 --seed 4294967295", "go beyond the highest seed"],
    ["--runs 2 --workers 0", "--workers must be a whole number from 1 to 256 (it is 0)"],
    ["--workers 2", "--workers needs --runs"],
    ["--faults 1,,4", "--faults must be numbers"],
    ["--seed 1 --faults 99", "there is no fault 99: the plan of seed 1 has 0 to"],
    ["--runs 5 --faults 1", "--faults names the faults of one run"],
  ];

  test.each(CASES)(
    "simulate %s prints a one-line error and exits with code 2",
    async (flags, message) => {
      const { code, stdout, stderr } = await simulate(...flags.split(" "));
      expect(stderr).toContain(message);
      expect(stderr.trimEnd().split("\n")).toHaveLength(1);
      expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
    },
  );

  test("simulate with an unknown flag exits with code 2 and prints no stack trace", async () => {
    const { code, stdout, stderr } = await simulate("--turbo");
    expect(stderr).toContain("unknown option '--turbo'");
    expect(stderr).not.toContain("    at ");
    expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  });
});
