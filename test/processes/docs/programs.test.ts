// The programs of the documents run on the built package. test/engines runs the one with a lease.

import { expect, test } from "vitest";
import { startNode } from "../../support/child.js";
import { blocksOf } from "../../support/markdown.js";
import { runnable } from "../../support/runnable.js";

test.each([
  ["docs/MEMBERSHIP.md", "addSeed(", /^127\.0\.0\.1:\d+ peer0\n127\.0\.0\.1:\d+ peer1\n$/],
  ["docs/MEMBERSHIP.md", "events()", /^1\napi-1 has left\n$/],
  ["docs/OPERATIONS.md", "gossip:end", /^store carts get ok [\d.]+ ms\n$/],
  ["docs/OWNERSHIP.md", "merge:", /^ada bob\nada,bob\n/],
  ["docs/OWNERSHIP.md", "peer.shards(", /^score: 1\n/],
  ["docs/OWNERSHIP.md", "job.isRunning", /^billing at 127\.0\.0\.1:\d+\n$/],
  ["docs/OWNERSHIP.md", "requestOwner(", /^127\.0\.0\.1:\d+ true\n/],
  ["docs/STATE.md", '.map("flags"', /^10\n$/],
  ["docs/STATE.md", '.presence("online"', /^set ann 1\ndelete ann 0\n$/],
  ["docs/TESTING.md", "node:test", /\bpass 1\b/],
])("the program of %s with %s prints its result and ends", async (document, mark, printed) => {
  const program = blocksOf(document, "ts").find((text) => text.includes(mark)) ?? "";
  await using child = startNode(runnable(program));
  expect(await child.ended).toMatchObject({
    code: 0,
    stderr: "",
    stdout: expect.stringMatching(printed),
  });
});
