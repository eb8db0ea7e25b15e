// Checks that the application in docs/start/tutorial.md behaves as described, with its ports replaced by free ones.

import { expect, test } from "vitest";
import { startNode } from "../../support/child.js";
import { eventually } from "../../support/eventually.js";
import { freePorts } from "../../support/hosts.js";
import { blocksOf } from "../../support/markdown.js";
import { runnable } from "../../support/runnable.js";

const BOUND_MS = 60_000;

test("two processes of the tutorial's application share a counter that survives kill -9", async () => {
  const [program] = blocksOf("docs/start/tutorial.md", "js");
  const commands = blocksOf("docs/start/tutorial.md", "sh").find((block) =>
    block.includes("node app.mjs"),
  );
  const ports = await freePorts(4);
  const here = (text: string) =>
    text.replace(/\d{4}/g, (port) => `${ports[["3001", "3002", "7946", "7947"].indexOf(port)]}`);
  const start = (line: number) => {
    const variables = here(commands)
      .split("\n")
      [line].matchAll(/(\w+)=(\S+)/g);
    const env = Object.fromEntries(Array.from(variables, ([, name, value]) => [name, value]));
    return startNode(runnable(program), { env });
  };
  const visit = async (port: string) =>
    await (await eventually(() => fetch(`http://localhost:${here(port)}`), BOUND_MS)).text();

  await using first = start(0);
  await using _second = start(1);
  expect(await visit("3002")).toBe("visit 1\n");
  expect(await visit("3001")).toBe("visit 2\n");
  first.kill("SIGKILL");
  expect(await visit("3002")).toBe("visit 3\n");
});
