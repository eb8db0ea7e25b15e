// Checks that the README's first example behaves as described, with its ports replaced by free ones.

import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../../../scripts/revision.js";
import { startNode } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { blocksOf } from "../../support/markdown.js";

const PORTS = ["7946", "7947", "7948", "7980"];
const BOUND_MS = 60_000;

async function newProject() {
  const cwd = testFolder();
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(ROOT, join(cwd, "node_modules/gossip"));
  writeFileSync(join(cwd, "app.mjs"), blocksOf("README.md", "js")[0]);
  const ports = await freePorts(PORTS.length);
  const here = (text: string) => text.replace(/\d{4}/g, (port) => `${ports[PORTS.indexOf(port)]}`);
  /** Returns the arguments of each line in the README's shell block that starts with `beginning`. */
  const argumentsOf = (beginning: string) =>
    here(blocksOf("README.md", "sh").find((block) => block.startsWith(beginning)))
      .replace(/ +#.*/g, "")
      .split("\n")
      .map((line) => line.split(" ").slice(1));
  const start = (line: number) => startNode(argumentsOf("node app.mjs")[line], { cwd });
  return { start, argumentsOf, env: { GOSSIP_ADMIN: here("127.0.0.1:7980") } };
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

test("an agent joins the README's example program, and the CLI prints the program's counter", async () => {
  const { start, argumentsOf, env } = await newProject();
  const [agent, members, get] = argumentsOf("gossip agent");
  await using program = start(0);
  await using _agent = startNode([join(ROOT, "dist/cli/main.js"), ...agent], { env });
  const count = await countAt(program, 2);
  await eventually(async () => expect((await gossip(members, { env })).code).toBe(0), BOUND_MS);
  const { stdout, stderr } = await gossip(get, { env });
  expect(Number(stdout), stderr).toBeGreaterThanOrEqual(count);
});
