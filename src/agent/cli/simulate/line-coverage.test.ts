// Tests how V8's execution counts are converted to line coverage.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { brotliCompressSync } from "node:zlib";
import { afterAll, expect, test, vi } from "vitest";
import { LineCoverage } from "./line-coverage.js";
import { LIBRARY } from "./run-coverage.js";

const CODE = vi.hoisted(() => "run();");

// Replace the built library with a single file of one line.
vi.mock("./run-coverage.js", () => {
  const folder = mkdtempSync(join(tmpdir(), "gossip-"));
  mkdirSync(join(folder, "dist/core"), { recursive: true });
  const map = { version: 3, sources: ["../../src/core/a.ts"], sourcesContent: [CODE], names: [] };
  writeFileSync(join(folder, "dist/core/a.js"), CODE);
  const maps = JSON.stringify({ "core/a.js": { ...map, mappings: "AAAA" } });
  writeFileSync(join(folder, "dist/coverage.br"), brotliCompressSync(maps));
  return { LIBRARY: pathToFileURL(join(folder, "dist/")), COVERED_FOLDERS: ["core"] };
});
afterAll(() => rmSync(new URL("../", LIBRARY), { recursive: true }));

test.each([
  ["never", 0, [CODE]],
  ["once", 1, []],
  ["more often than V8 can count", -(2 ** 31), []],
])(
  "the simulator's line coverage reports a line as unreached only if it never ran (here it ran %s)",
  (_, count, unreached) => {
    const ranges = [{ startOffset: 0, endOffset: CODE.length, count }];
    const functions = [{ functionName: "", isBlockCoverage: true, ranges }];
    const coverage = new LineCoverage();
    coverage.add([{ scriptId: "1", url: new URL("core/a.js", LIBRARY).href, functions }]);
    const files = coverage
      .files()
      .map((file) => [file.file, file.unreached.map(({ text }) => text)]);
    expect(files).toEqual([["src/core/a.ts", unreached]]);
  },
);
