// `npm run test:packed`: these tests install from the registry, so they run apart from the others.
import { defineConfig } from "vitest/config";

export default defineConfig({
  test: {
    include: ["test/packed/*.test.ts"],
    maxConcurrency: 2,
    testTimeout: 480_000,
    hookTimeout: 480_000,
    reporters: ["verbose"],
  },
});
