// Runs before each test file.

import { afterAll, beforeEach, inject, vi } from "vitest";
import { enableAssertions } from "../../src/base/core/assert.js";

enableAssertions();

// A file with quick and slow tests belongs to two sets, and each runs its own part.
beforeEach(({ task, skip }) => {
  const isSlow = task.tags.includes("slow") || task.file.name.endsWith(".slow.test.ts");
  task.meta.isInOtherSet = inject("set") === (isSlow ? "quick" : "slow");
  skip(task.meta.isInOtherSet);
});

// Many tests provoke process warnings, so they are printed only for a test that fails.
const warnings: Error[] = [];
process.removeAllListeners("warning").on("warning", (warning) => warnings.push(warning));
beforeEach(({ onTestFailed }) => {
  const start = warnings.length;
  onTestFailed(() => {
    for (const warning of warnings.slice(start)) console.warn(String(warning));
  });
});

// The next file may run in this process.
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});
