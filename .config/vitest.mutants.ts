// Stryker starts Vitest once for each mutant, so this configuration has only what unit tests need.
import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    // With its own option `testFiles`, Stryker mutates constants too late, and they all survive.
    include: [process.env["TESTS"] ?? "src/**/core/**/*.test.ts"],
    exclude: ["**/*.slow.test.ts"],
    setupFiles: "./test/support/setup.ts",
    tags: [{ name: "slow", skip: true }],
    isolate: false,
    // Stryker has its own timeout. This one would count a busy machine as a caught mutant.
    testTimeout: 0,
  },
});
