// `npm test` runs the quick tests, `npm run test:long` the slow ones in real time, and
// `npm run test:simulations` the slow ones in virtual time.
import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/** Slow files that only compute, in virtual time. Beside them, a test in real time would starve. */
const SIMULATIONS = [
  "src/simulator/faults/fault-plan.test.ts",
  "test/cli/simulate.test.ts",
  "test/simulated/*.slow.test.ts",
  "test/simulator/checkers.test.ts",
  "test/simulator/experiments.test.ts",
  "test/simulator/more-random-runs.test.ts",
];
/** Slow files with real processes, sockets and timers. */
const LONG = [
  "test/attack/leaks.test.ts",
  "test/bad-input/versions.test.ts",
  "test/cli/agent.test.ts",
  "test/cli/asking.test.ts",
  "test/cli/bad-input.test.ts",
  "test/cli/certs.test.ts",
  "test/cli/completion.test.ts",
  "test/cli/data-dir.test.ts",
  "test/cli/demo.test.ts",
  "test/cli/doctor.test.ts",
  "test/cli/formats.test.ts",
  "test/cli/keys.test.ts",
  "test/cli/stalled-log.test.ts",
  "test/docs/commands.test.ts",
  "test/docs/guide.test.ts",
  "test/interop/dead-peers.test.ts",
  "test/interop/forged.test.ts",
  "test/interop/going.test.ts",
  "test/interop/harmless.test.ts",
  "test/interop/returning.test.ts",
  "test/scenarios/coming-back.test.ts",
  "test/scenarios/vanished-host.test.ts",
  "test/transport/leaving-nothing.test.ts",
];
/** Some tests start a dozen processes or threads in turn. */
const LONG_TIMEOUT_MS = 180_000;
const APART = ["test/browser/**", "test/engines/**", "test/faults/**", "test/packed/**"];

/** What runs once more with `detector: "worker"`. */
const WITH_WORKER = [
  "test/scenarios/{coming-back,data-dir,events,figures,leaving,maps,members,owners,presence,requests,shards,topics}.test.ts",
  "test/security/{shared-keys,tls-cluster}.test.ts",
];
/** Files that replace modules or globals, or count what their process holds, need a process of their own. */
const NEEDS_A_PROCESS =
  /\bvi\.(?!fn|waitFor)|prototype\b|getActiveResourcesInfo|memoryUsage|process\.(on|env)|node:(inspector|v8|async_hooks)/;
const ISOLATED = ["src", "test"]
  .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => `${folder}/${file}`))
  .filter((file) => file.endsWith(".test.ts") && NEEDS_A_PROCESS.test(readFileSync(file, "utf8")));
const NOT_QUICK = ["test/truth/**", "test/applications/**", ...APART, ...LONG, ...SIMULATIONS];

function sourceOf(path: string): string {
  return `${fileURLToPath(new URL("src/", import.meta.url))}${path}`;
}

export default defineConfig({
  resolve: {
    alias: [
      // Tests and examples import the packages by their names, as users do, and get the source.
      { find: /^gossip$/, replacement: sourceOf("index.ts") },
      { find: /^gossip\/(simulator|metrics)$/, replacement: sourceOf("$1/index.ts") },
      {
        find: /^gossip\/(cron|events|grpc|http|kubernetes|postgres|socket\.io|undici)$/,
        replacement: sourceOf("adapters/$1.ts"),
      },
      { find: /^gossip\/internal\/(.+)\.js$/, replacement: sourceOf("internal/$1.ts") },
      { find: /^gossip\/admin$/, replacement: sourceOf("agent/admin/index.ts") },
    ],
  },
  test: {
    pool: "forks",
    // Most tests wait for sockets and timers rather than for a core. Projects inherit this value, so
    // it would override the flag.
    ...(!process.argv.some((flag) => /^--max-?workers/i.test(flag)) && {
      maxWorkers: availableParallelism() + 1,
    }),
    testTimeout: 30_000,
    hookTimeout: 30_000,
    expect: { poll: { timeout: 20_000 } },
    teardownTimeout: 10_000,
    reporters: ["default", "./scripts/totals-reporter.ts"],
    projects: [
      {
        extends: true,
        test: {
          name: "tests",
          include: ["src/**/*.test.ts", "test/**/*.test.ts"],
          exclude: [...NOT_QUICK, ...ISOLATED],
          // To load the library anew for each file would take as long as the tests.
          isolate: false,
          sequence: { groupOrder: 0 },
        },
      },
      {
        extends: true,
        test: {
          name: "isolated",
          include: ISOLATED,
          exclude: NOT_QUICK,
          sequence: { groupOrder: 0 },
        },
      },
      {
        extends: true,
        test: {
          name: "worker",
          include: WITH_WORKER,
          env: { TEST_DETECTOR: "worker" },
          testTimeout: LONG_TIMEOUT_MS,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: "long",
          include: LONG,
          testTimeout: LONG_TIMEOUT_MS,
          sequence: { groupOrder: 1 },
        },
      },
      {
        // It compares with what real processes take, so it has the machine to itself, at the end.
        extends: true,
        test: { name: "truth", include: ["test/truth/**/*.test.ts"], sequence: { groupOrder: 2 } },
      },
      {
        // At default options a starved process is declared failed, so one application runs at a time.
        extends: true,
        test: {
          name: "applications",
          include: ["test/applications/*.test.ts"],
          maxWorkers: 1,
          sequence: { groupOrder: 3 },
        },
      },
      {
        // Their results do not depend on speed, and CI gives them only spare CPU time.
        extends: true,
        test: {
          name: "simulations",
          include: SIMULATIONS,
          // CI runs them on spare CPU time, which can be a thirtieth of a core for minutes.
          testTimeout: 2_400_000,
          hookTimeout: 2_400_000,
          sequence: { groupOrder: 4 },
        },
      },
    ],
  },
});
