// The programs of docs/STATE.md run on the built package.

import { expect, test } from "vitest";
import { startNode } from "../../support/child.js";
import { blocksOf } from "../../support/markdown.js";
import { runnable } from "../../support/runnable.js";

test.each([
  ['.map("flags"', "10\n"],
  ['.presence("online"', "set ann 1\ndelete ann 0\n"],
])("the program with %s is short, prints its result and ends", async (mark, stdout) => {
  const program = blocksOf("docs/STATE.md", "ts").find((text) => text.includes(mark)) ?? "";
  expect(program.split("\n").length).toBeLessThan(30);
  await using child = startNode(runnable(program));
  expect(await child.ended).toMatchObject({ code: 0, stderr: "", stdout });
});
