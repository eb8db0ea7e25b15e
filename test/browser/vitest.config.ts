// How `npm run test:browser` runs: apart from the other tests, since it needs a browser.
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";
import base from "../../vitest.config.js";

export default defineConfig({
  root: fileURLToPath(new URL("../..", import.meta.url)),
  resolve: base.resolve ?? {},
  test: {
    name: "browser",
    include: ["test/browser/**/*.test.ts"],
    pool: "forks",
    // A browser takes a core for itself; the tests of one file after those of another.
    fileParallelism: false,
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 20_000 } },
  },
});
