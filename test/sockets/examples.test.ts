// Checks the output of the examples that run on real connections.

import { expect, test, vi } from "vitest";

/** Runs an example, and returns the lines that it prints. */
async function linesOf(run: () => Promise<unknown>): Promise<string[]> {
  const log = vi.spyOn(console, "log").mockReturnValue(undefined);
  try {
    await run();
    return log.mock.calls.map((words) => words.join(" "));
  } finally {
    log.mockRestore();
  }
}

test("examples/scatter-gather.ts: every member is asked, and the answers are merged", {
  tags: "slow",
}, async () => {
  const lines = await linesOf(() => import("../../examples/scatter-gather.js"));
  expect(lines).toEqual(["found: Emma, Emma in Love"]);
});

test("examples/cache-invalidation.ts: a price change at one member invalidates the other member's cache", async () => {
  const lines = await linesOf(() => import("../../examples/cache-invalidation.js"));
  expect(lines).toEqual(["tea costs 3", "tea costs 4"]);
});

test("examples/service-discovery.ts: a client follows a deploy and a crash", async () => {
  const lines = await linesOf(() => import("../../examples/service-discovery.js"));
  const answers = [1, 2, 3].map((replica) => `orders-${replica}: tea costs 3, and 12 are left`);
  expect(lines.filter((line) => line.includes("tea"))).toEqual(answers);
  const changes = lines.filter((line) => /^[+-]/.test(line));
  expect(changes.join()).toBe("+ orders-1,+ orders-2,- orders-1,+ orders-3,- orders-2");
});

test.each([
  ["grpc", '{"status":"SERVING"}'],
  ["http", '{"status":"ready"}'],
  ["socket-io", "from the other server"],
  ["cron", "the report is written"],
  ["events", "the other member dropped tea"],
])("examples/routing/%s.ts prints %s", async (name, line) => {
  expect(await linesOf(() => import(`../../examples/routing/${name}.ts`))).toEqual([line]);
});

test("examples/two-peers.ts prints each peer's log and the members by address", async () => {
  const lines = await linesOf(() => import("../../examples/two-peers.js"));
  for (const pattern of [
    /^\[peer0\] started$/,
    /^\[peer1\] update info$/,
    /^\[peer0\] added a new seed 127/,
    /^\[peer0\] chose 127.* to send info$/,
    /^\[peer0\] sent self data$/,
    /^\[peer1\] received other data$/,
    /^\[peer1\] deleted 127.* because .+/,
    /^\[peer0\] stopped$/,
  ]) {
    expect(lines).toContainEqual(expect.stringMatching(pattern));
  }
  const members = lines.filter((line) => line.startsWith("members of"));
  expect(members.map((text) => text.match(/'127[\d.:]+': \{ name: 'peer\d' \}/g)?.length)).toEqual([
    2, 2, 1,
  ]);
});
