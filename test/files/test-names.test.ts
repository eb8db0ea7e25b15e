import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "./packages.js";

test("a file that mocks a module is named isolated, because a mock has no effect on the bundled library", () => {
  const files = globSync("{src,dashboard,test}/**/*.test.ts", {
    cwd: ROOT,
    exclude: ["**/*.isolated.*", "test/{applications,browser,engines,faults,packed,truth}/**"],
  });
  const isMocking = (file) =>
    /\bvi\.(mock|doMock|resetModules)\(/.test(readFileSync(join(ROOT, file), "utf8"));
  expect(files.length).toBeGreaterThan(0);
  expect(files.filter(isMocking)).toEqual([]);
});
