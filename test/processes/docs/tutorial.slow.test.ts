// Checks that the application in docs/start/tutorial.md behaves as described, with its ports replaced by free ones.

import { join } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../../../scripts/revision.js";
import { startNode } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { freePorts } from "../../support/hosts.js";
import { blocksOf } from "../../support/markdown.js";
import { runnable } from "../../support/runnable.js";

const TUTORIAL = "docs/start/tutorial.md";
const PORTS = ["3001", "3002", "7946", "7947", "7948", "7980"];
const BOUND_MS = 60_000;

test("two processes of the tutorial's application share a counter, which an agent prints, and which survives kill -9", async () => {
  const [program] = blocksOf(TUTORIAL, "js");
  const ports = await freePorts(PORTS.length);
  const here = (text: string) => text.replace(/\d{4}/g, (port) => `${ports[PORTS.indexOf(port)]}`);
  const linesWith = (mark: string) =>
    here(blocksOf(TUTORIAL, "sh").find((block) => block.includes(mark)))
      .replace(/ +#.*/g, "")
      .split("\n");
  const start = (line: number) => {
    const variables = linesWith("node app.mjs")[line].matchAll(/(\w+)=(\S+)/g);
    const env = Object.fromEntries(Array.from(variables, ([, name, value]) => [name, value]));
    return startNode(runnable(program), { env });
  };
  const visit = async (port: string) =>
    await (await eventually(() => fetch(`http://localhost:${here(port)}`), BOUND_MS)).text();

  await using first = start(0);
  await using _second = start(1);
  expect(await visit("3002")).toBe("visit 1\n");
  expect(await visit("3001")).toBe("visit 2\n");

  const [agent, members, get] = linesWith("gossip agent").map((line) =>
    line.replace("npx --no -- gossip ", "").split(" "),
  );
  const env = { GOSSIP_ADMIN: here("127.0.0.1:7980") };
  await using _agent = startNode([join(ROOT, "dist/cli/main.js"), ...agent], { env });
  await eventually(async () => expect((await gossip(members, { env })).code).toBe(0), BOUND_MS);
  expect(await gossip(get, { env })).toMatchObject({ code: 0, stdout: "2\n" });

  first.kill("SIGKILL");
  expect(await visit("3002")).toBe("visit 3\n");
});
