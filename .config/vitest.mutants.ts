// The tests that Stryker runs against each mutant. It runs them thousands of times, so they must load little code.
import { join } from "node:path";
import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    include: [
      "src/voters/core/*.test.ts",
      "src/store/core/copy/copy-choice.test.ts",
      "src/store/core/cache/{leases,readers}.test.ts",
      "src/redis/core/primary/call-chain.test.ts",
    ],
    setupFiles: join(import.meta.dirname, "../test/support/setup.ts"),
    isolate: false,
    testTimeout: 600_000,
  },
});
