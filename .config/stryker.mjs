// Mutation testing of the cores that decide safety: `npm run test:mutants`.

export default {
  mutate: [
    "src/voters/core/*.ts",
    "src/store/core/copy/copy-choice.ts",
    "src/store/core/cache/{leases,readers}.ts",
    "src/redis/core/primary/call-chain.ts",
    "!**/*.test.ts",
  ],
  testRunner: "vitest",
  vitest: { configFile: ".config/vitest.mutants.ts", related: false },
  coverageAnalysis: "perTest",
  // A timeout counts as a detected mutant, so a busy machine must not cause one.
  timeoutMS: 60_000,
  thresholds: { high: 95, low: 90, break: 90 },
  reporters: ["clear-text", "progress", "html"],
  clearTextReporter: { reportTests: false, logTests: false },
  htmlReporter: { fileName: ".cache/stryker/report.html" },
  incremental: true,
  incrementalFile: ".cache/stryker/incremental.json",
  tempDirName: ".cache/stryker/sandboxes",
  // The sandbox needs only these files. Without tsconfig.json in it, Stryker needs no TypeScript compiler.
  ignorePatterns: ["/*", "!/src", "!/test", "!/.config", "!/package.json", "tsconfig*.json"],
  disableTypeChecks: false,
};
