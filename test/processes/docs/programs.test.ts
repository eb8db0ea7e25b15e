// Runs selected programs from the documents against the built package, and checks their output. The singleton example
// that needs PostgreSQL runs in test/engines instead.

import { expect, test } from "vitest";
import { startNode } from "../../support/child.js";
import { blocksOf, read } from "../../support/markdown.js";
import { runnable } from "../../support/runnable.js";
import { testEach } from "../../support/test-sets.js";

testEach({
  quick: [
    ["docs/start/membership.md", "addSeed(", /^peer0 peer1\npeer0 peer1\npeer1\n$/],
    ["docs/guides/shards.md", "peer.shards(", /^score: 1\n/],
  ],
  slow: [
    ["docs/start/membership.md", "events()", /^1\napi-1 has left\n$/],
    ["docs/operate/monitoring.md", "gossip:end", /^store carts get ok [\d.]+ ms\n$/],
    ["docs/guides/shards.md", "merge:", /^ada bob\nada,bob\n/],
    ["docs/guides/shards.md", "job.isRunning", /^billing at 127\.0\.0\.1:\d+\n$/],
    ["docs/guides/requests.md", "requestOwner(", /^127\.0\.0\.1:\d+ true\n/],
    ["docs/guides/maps.md", '.map("flags"', /^10\n$/],
    ["docs/guides/maps.md", '.presence("online"', /^set ann 1\ndelete ann 0\n$/],
    ["docs/guides/development.md", "node:test", /\bpass 1\b/],
  ],
})(
  "the program in %s that contains %s prints the expected output and exits",
  async (document, mark, printed) => {
    const program = blocksOf(document, "ts").find((text) => text.includes(mark)) ?? "";
    await using child = startNode(runnable(program));
    expect(await child.ended).toMatchObject({
      code: 0,
      stderr: "",
      stdout: expect.stringMatching(printed),
    });
  },
);

// A new member may own the job at once, so a wait before the schedule would skip runs in each deploy.
test.each(["hono/app.mjs", "sveltekit/src/hooks.server.js", "nuxt/server/utils/services.js"])(
  "the example %s awaits nothing between starting its peer and scheduling its job",
  (file) => {
    const program = read(`examples/frameworks/${file}`);
    const [, between] = /await sharedPeer\((.*?) schedule\(/s.exec(program);
    const withoutRoutes = between.replace(/^app\.get\(.*?^\}\);/ms, "");
    expect(withoutRoutes).not.toContain("await");
  },
);
