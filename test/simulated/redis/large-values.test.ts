// Large commands and collections must not harm the other clients.

import { expect, onTestFinished, test, vi } from "vitest";
import { CommandRunner } from "../../../src/redis/core/primary/command-runner.js";
import { range, startAgents } from "./agents.js";

const LARGE = 20 * 2 ** 20;

test("a large command is not repeated after its primary has failed, but a small one is", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const holder = primary();
  const member = sim.running.find((each) => each !== holder);
  sim.pause(holder);
  const replies = [`SETRANGE large ${LARGE} x`, "INCR small"].map((each) =>
    connect(member).call(each),
  );
  await sim.runForAsync(10);
  sim.crash(holder);
  expect(await run(Promise.all(replies))).toEqual([
    [expect.stringMatching(/^-ERR gossip refuses to repeat/)],
    [":1"],
  ]);
  expect(await run(connect(member).call("EXISTS large"))).toEqual([":0"]);
});

test.each([
  ["a short transaction is repeated, although the machine stalls", 3, /,:3$/],
  ["a transaction of many turns is not repeated", 20, /^-ERR gossip refuses to repeat/],
])("after its primary has failed, %s", async (_, turns, expected) => {
  const { sim, run, connect, primary } = await startAgents(3);
  const holder = primary();
  const client = connect(sim.running.find((each) => each !== holder));
  sim.pause(holder);
  const replies = client.call("MULTI", ...Array(turns).fill("INCR a"), "EXEC");
  await sim.runForAsync(10);
  sim.crash(holder);
  vi.spyOn(CommandRunner.prototype, "isTurnOver").mockImplementation(function () {
    // Virtual time stands still within a turn, so a stall moves the transaction's start back.
    this.nowMicros -= 1e6;
    return true;
  });
  onTestFinished(() => void vi.restoreAllMocks());
  expect(String((await run(replies)).at(-1))).toMatch(expected);
});

test("a large command that meets a deploy is served", { tags: "slow" }, async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const holder = primary();
  const client = connect(sim.running.find((each) => each !== holder));
  sim.leave(holder);
  const replies = client.call(...range(3).map((key) => `SETRANGE ${key} ${LARGE} x`));
  expect(await run(replies)).toEqual(Array(3).fill(`:${LARGE + 1}`));
});

test("a long collection is deleted in several batches, and its room is free for the next write", async () => {
  const { run, connect, bytes } = await startAgents(1, { store: { maxBytes: 1_000_000 } });
  const client = connect();
  await run(client.call(["RPUSH", "jobs", ...Array(12_000).fill("j".repeat(1_100))]));
  const maintain = vi.spyOn(CommandRunner.prototype, "maintain");
  expect(await run(client.call("DEL jobs", "EXISTS jobs", "SET a 1"))).toEqual([":1", ":0", "+OK"]);
  expect(maintain.mock.calls.length).toBeGreaterThan(2);
  expect(bytes()).toBeLessThan(1_000);
});
