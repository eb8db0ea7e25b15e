// Runs the code blocks of docs/guides/recipes.md with the real libraries.

import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { blocksOf } from "../support/markdown.js";
import { node, npmInstall, PINNED } from "./projects.js";

const LIBRARIES = [
  "@auth/unstorage-adapter@2.11.2",
  "express@5.3.0",
  "express-session@1.19.0",
  "oidc-provider@9.16.1",
  "unstorage@1.17.6",
];

test("the code blocks of docs/guides/recipes.md pass their checks with two peers and the real libraries", async () => {
  const folder = mkdtempSync(join(tmpdir(), "gossip-recipes-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(ROOT, "test/packed/recipes"), folder, { recursive: true });
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }));
  for (const block of blocksOf("docs/guides/recipes.md", "js"))
    writeFileSync(join(folder, block.match(/\S+\.mjs/)[0]), block);
  await npmInstall(folder, "--ignore-scripts", PINNED, await packBuilt(ROOT, folder), ...LIBRARIES);
  expect(await node(folder, "--test-reporter=tap", "checks.js")).toContain("# pass 5\n");
});
