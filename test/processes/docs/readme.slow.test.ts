// Checks that the README's first example behaves as described, with its ports replaced by free ones.

import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../../../scripts/revision.js";
import { startNode } from "../../support/child.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { blocksOf } from "../../support/markdown.js";

const PORTS = ["7946", "7947"];

async function newProject() {
  const cwd = testFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(ROOT, join(cwd, "node_modules/gossip"));
  writeFileSync(join(cwd, "app.mjs"), blocksOf("README.md", "js")[0]);
  const ports = await freePorts(PORTS.length);
  const here = (text: string) => text.replace(/\d{4}/g, (port) => `${ports[PORTS.indexOf(port)]}`);
  const commands = blocksOf("README.md", "sh").find((block) => block.startsWith("node app.mjs"));
  const lines = here(commands).split("\n");
  return { here, start: (line: number) => startNode(lines[line].split(" ").slice(1), { cwd }) };
}

test("the README's program prints what the README says", async () => {
  const { here, start } = await newProject();
  const [listens, joined, ...rest] = here(blocksOf("README.md", "text")[0]).trim().split("\n");
  await using first = start(0);
  expect(await first.lines.next()).toBe(listens);
  await using second = start(1);
  expect(await first.lines.next()).toBe(joined);
  second.kill("SIGINT");
  for (const line of rest) expect(await first.lines.next()).toBe(line);
  expect(first.stderr).toBe("");
});
