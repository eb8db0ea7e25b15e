// A vitest reporter. It prints the progress of a long run, and at the end the command that repeats each failed file.
// Its last line is for people and programs: "123 passed, 0 failed", followed by ", 4 skipped" if any were skipped.
import { relative } from "node:path";
import type { Reporter, SerializedError, TestModule, TestSpecification } from "vitest/node";

/** Progress is printed each time that this many files have finished. */
const FILES_PER_LINE = 50;

export default class TotalsReporter implements Reporter {
  #fileCount = 0;
  #finishedCount = 0;
  #startedAtMs = 0;

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#fileCount = files.length;
    this.#finishedCount = 0;
    this.#startedAtMs = performance.now();
    if (files.length >= FILES_PER_LINE) process.stdout.write(`${files.length} test files\n`);
  }

  onTestModuleEnd(): void {
    this.#finishedCount += 1;
    if (this.#finishedCount % FILES_PER_LINE !== 0) return;
    const seconds = Math.round((performance.now() - this.#startedAtMs) / 1_000);
    process.stdout.write(`${this.#finishedCount} of ${this.#fileCount} files after ${seconds} s\n`);
  }

  onTestRunEnd(
    modules: readonly TestModule[],
    unhandledErrors: readonly SerializedError[],
    reason: "passed" | "interrupted" | "failed",
  ): void {
    const totals = { passed: 0, failed: 0, skipped: 0, pending: 0, inOtherSet: 0 };
    for (const module of modules) {
      for (const test of module.children.allTests()) {
        totals[test.meta().isInOtherSet ? "inOtherSet" : test.result().state] += 1;
      }
      // A file that does not load, or a hook that throws, fails without any test having failed.
      totals.failed += module.errors().length;
      for (const suite of module.children.allSuites()) {
        totals.failed += suite.errors().length;
      }
    }
    if (totals.inOtherSet > 0)
      process.stdout.write(`${totals.inOtherSet} of the skipped tests run in another set.\n`);
    for (const module of modules) {
      if (module.ok()) continue;
      const file = relative(process.cwd(), module.moduleId);
      process.stdout.write(`\nto run it alone: npx vitest run ${file}`);
    }
    const unfinished = reason === "interrupted" ? Math.max(totals.pending, 1) : totals.pending;
    const failed = totals.failed + unhandledErrors.length + unfinished;
    const skipped = totals.skipped > 0 ? `, ${totals.skipped} skipped` : "";
    process.stdout.write(`\n${totals.passed} passed, ${failed} failed${skipped}\n`);
  }
}
