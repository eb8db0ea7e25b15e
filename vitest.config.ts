// One project for each thing that tests need. `npm test` runs `tests` and `isolated`.
import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import { ENTRY_POINTS } from "./scripts/entry-points.js";

/** Slow files that only compute, in virtual time. Beside them, a test in real time would starve. */
const SIMULATIONS = "{src,test/simulated}/**/*.slow.test.ts";
const PACKED = "test/packed/!(pm2|frameworks|dev-servers|nuxt).test.ts";
/** Some tests start a dozen processes or threads in turn. */
const LONG_TIMEOUT_MS = 180_000;
/** What runs once more with `detector: "worker"`. */
const WITH_WORKER = [
  "test/sockets/{data-dir,events,figures,leaving,maps,members,owners,presence,requests,shards,topics}.test.ts",
  "test/sockets/security/{shared-keys,tls-cluster}.test.ts",
];
/** Files that replace modules or globals, or count what their process holds, need a process of their own. */
const NEEDS_A_PROCESS =
  /\bvi\.(?!fn|waitFor)|prototype\b|getActiveResourcesInfo|memoryUsage|process\.(on|env)|node:(inspector|v8|async_hooks)/;
const ISOLATED = ["src", "test"]
  .flatMap((folder) => readdirSync(folder, { recursive: true }).map((file) => `${folder}/${file}`))
  // They serve as patterns, in which the backslash of Windows would be an escape.
  .map((file) => file.replaceAll("\\", "/"))
  .filter((file) => file.endsWith(".test.ts") && NEEDS_A_PROCESS.test(readFileSync(file, "utf8")));
const NOT_QUICK = [
  "**/*.slow.test.ts",
  "test/{applications,browser,engines,faults,packed,truth}/**",
];

/** The projects of one call run in the order of `groupOrder`. */
function project(name: string, groupOrder: number, include: string[], settings: object = {}) {
  return { extends: true as const, test: { name, include, sequence: { groupOrder }, ...settings } };
}

function timeouts(timeoutMs: number): object {
  return { testTimeout: timeoutMs, hookTimeout: timeoutMs };
}

function absolute(path: string): string {
  return `${fileURLToPath(new URL(".", import.meta.url))}${path}`;
}

export default defineConfig({
  resolve: {
    alias: [
      // Tests and examples import the packages by their names, as users do, and get the source.
      ...Object.entries(ENTRY_POINTS).map(([name, source]) => ({
        find: new RegExp(`^${name.replaceAll(".", "\\.")}$`),
        replacement: absolute(source),
      })),
      { find: /^gossip\/internal\/(.+)\.js$/, replacement: absolute("src/internal/$1.ts") },
    ],
  },
  test: {
    globalSetup: "./scripts/test-codecs.ts",
    setupFiles: "./test/support/setup.ts",
    pool: "forks",
    // Transforming the library takes longer than most files' tests.
    experimental: { fsModuleCache: true },
    // Most tests wait for sockets and timers rather than for a core. Projects inherit this value, so
    // it would override the flag.
    ...(!process.argv.some((flag) => /^--max-?workers/i.test(flag)) && {
      maxWorkers: availableParallelism() + 1,
    }),
    // No test asserts a speed, and large simulations are slow on a busy machine.
    testTimeout: 90_000,
    hookTimeout: 90_000,
    expect: { poll: { timeout: 20_000 } },
    teardownTimeout: 10_000,
    reporters: ["minimal", "./scripts/totals-reporter.ts"],
    projects: [
      // To load the library anew for each file would take as long as the tests.
      project("tests", 0, ["{src,test}/**/*.test.ts"], {
        exclude: [...NOT_QUICK, ...ISOLATED],
        isolate: false,
      }),
      project("isolated", 0, ISOLATED, { exclude: NOT_QUICK }),
      project("worker", 1, WITH_WORKER, {
        env: { TEST_DETECTOR: "worker" },
        testTimeout: LONG_TIMEOUT_MS,
      }),
      project("long", 1, ["test/**/*.slow.test.ts"], {
        exclude: [SIMULATIONS],
        testTimeout: LONG_TIMEOUT_MS,
      }),
      // They compare real times, or run at default options, where a starved process is declared failed.
      project("alone", 2, ["test/{truth,applications}/*.test.ts"], { maxWorkers: 1 }),
      // CI runs them on spare CPU time, which can be a thirtieth of a core for minutes.
      project("simulations", 3, [SIMULATIONS], timeouts(2_400_000)),
      project("browser", 4, ["test/browser/*.test.ts"], { maxWorkers: 1, ...timeouts(180_000) }),
      project("engines", 5, ["test/engines/*.test.ts"], { maxWorkers: 2, ...timeouts(180_000) }),
      // The tests of one file run beside each other, so more files would be too much for two cores.
      project("faults", 6, ["test/faults/*.test.ts"], { maxWorkers: 2 }),
      project("packed", 7, [PACKED], { maxConcurrency: 2, ...timeouts(480_000) }),
      // Their processes run at default options, so they get the machine to themselves.
      project("deployed", 8, ["test/packed/{pm2,frameworks,dev-servers,nuxt}.test.ts"], {
        maxWorkers: 1,
        ...timeouts(480_000),
      }),
    ],
  },
});
