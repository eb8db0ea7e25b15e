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
  return { start: (line: number) => startNode(lines[line].split(" ").slice(1), { cwd }) };
}

async function countAt(child, members: number): Promise<number> {
  let line = "";
  while (!line.startsWith(`members: ${members},`)) line = await child.lines.next();
  return Number(line.split("count: ")[1]);
}

test.each([0, 1])(
  "two processes of the README's example share a counter that survives kill -9 of process %i",
  async (killed) => {
    const { start } = await newProject();
    await using first = start(0);
    expect(await countAt(first, 1)).toBe(1);
    await using second = start(1);
    const counts = [1];
    for (let turn = 0; turn < 3; turn += 1)
      counts.push(await countAt(first, 2), await countAt(second, 2));
    expect(new Set(counts).size).toBe(counts.length);

    const [victim, survivor] = killed === 0 ? [first, second] : [second, first];
    victim.kill("SIGKILL");
    expect(await countAt(survivor, 1)).toBeGreaterThan(Math.max(...counts));
    expect(survivor.stderr).toBe("");
  },
);
