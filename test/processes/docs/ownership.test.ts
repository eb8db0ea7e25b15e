// The programs of docs/OWNERSHIP.md run on the built package. test/engines runs the one with a lease.

import { expect, test } from "vitest";
import { startNode } from "../../support/child.js";
import { blocksOf } from "../../support/markdown.js";
import { runnable } from "../../support/runnable.js";

test.each([
  ["peer.shards(", /^allowed: true\n/],
  ["job.isRunning", /^billing at 127\.0\.0\.1:\d+\n$/],
  ["requestOwner(", /^127\.0\.0\.1:\d+ true\n/],
])("the program with %s is short, prints its result and ends", async (mark, printed) => {
  const program = blocksOf("docs/OWNERSHIP.md", "ts").find((text) => text.includes(mark)) ?? "";
  expect(program.split("\n").length).toBeLessThan(40);
  await using child = startNode(runnable(program));
  expect(await child.ended).toMatchObject({
    code: 0,
    stderr: "",
    stdout: expect.stringMatching(printed),
  });
});
