// A vitest reporter. At the start it says how much there is to do, and at the end how to run each file alone
// that failed. The last line is for people and programs: "123 passed, 0 failed", with ", 4 skipped" after it if
// any were.
import { availableParallelism } from "node:os";
import { relative } from "node:path";
import type { Reporter, SerializedError, TestModule, TestSpecification } from "vitest/node";

const QUICK_PROJECTS = ["tests", "isolated"];
/** What a file takes on the average, of one core. */
const QUICK_FILE_S = 1.2;
const LONG_FILE_S = 20;
/** Fewer are not worth a word. */
const MANY_FILES = 50;

export default class TotalsReporter implements Reporter {
  onTestRunStart(files: readonly TestSpecification[]): void {
    if (files.length < MANY_FILES) return;
    const isQuick = ({ project }: TestSpecification) => QUICK_PROJECTS.includes(project.name);
    const seconds = files.reduce(
      (sum, file) => sum + (isQuick(file) ? QUICK_FILE_S : LONG_FILE_S),
      0,
    );
    const minutes = Math.ceil(seconds / availableParallelism() / 60);
    process.stdout.write(`${files.length} files of tests: some ${minutes} minutes\n`);
  }

  onTestRunEnd(
    modules: readonly TestModule[],
    unhandledErrors: readonly SerializedError[],
    reason: "passed" | "interrupted" | "failed",
  ): void {
    const totals = { passed: 0, failed: 0, skipped: 0, pending: 0 };
    for (const module of modules) {
      for (const test of module.children.allTests()) {
        totals[test.result().state] += 1;
      }
      // A file that does not load, or a hook that throws, fails without any test having failed.
      totals.failed += module.errors().length;
      for (const suite of module.children.allSuites()) {
        totals.failed += suite.errors().length;
      }
    }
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
