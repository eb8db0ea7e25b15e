// What scripts and the journal do under each value of whenFull.

import { expect, test } from "vitest";
import { range, startAgents } from "./agents.js";

const OOM = expect.stringMatching(/^-OOM/);
const PAGE = "x".repeat(10_000);

test.each(["evict", "evict-expiring"])(
  "with whenFull %s, a loaded script outlasts the keys that are evicted",
  async (whenFull) => {
    const { run, connect } = await startAgents(1, { store: { maxBytes: 100_000, whenFull } });
    const client = connect();
    const [sha] = await run(client.call(["SCRIPT", "LOAD", "return 1"]));
    for (const key of range(30)) await run(client.call(["SET", key, PAGE, "EX", 100]));
    const replies = await run(client.call("EXISTS 0", ["SCRIPT", "EXISTS", sha.slice(1)]));
    expect(replies).toEqual([":0", ["*", ":1"]]);
  },
);

test("with whenFull evict-expiring, a cache is evicted although over 10,000 keys without a lifetime are older", async () => {
  const { run, connect, bytes } = await startAgents(1, {
    store: { maxBytes: 2_000_000, whenFull: "evict-expiring" },
  });
  const client = connect();
  const jobs = range(10_001).map((index) => `job${index}`);
  await run(client.call(["MSET", ...jobs.flatMap((job) => [job, 1])]));
  for (const key of range(30)) await run(client.call(["SET", key, PAGE.repeat(10), "EX", 100]));
  expect(await run(client.call("EXISTS 0", ["EXISTS", ...jobs]))).toEqual([":0", ":10001"]);
  expect(bytes()).toBeLessThan(2_300_000);
});

test.each([
  ["is refused at a first write that needs room", "", OOM],
  ["is refused after a read", "redis.call('GET', 'a')", OOM],
  ["finishes once it has written", "redis.call('DEL', 'a')", "+OK"],
  ["runs with the flag allow-oom", "#!lua flags=allow-oom\n", "+OK"],
  ["is refused with other flags, even if it deletes first", "#!lua\nredis.call('DEL', 'a')", OOM],
])("in a full store, a script %s", async (_, start, reply) => {
  const { run, connect } = await startAgents(1, { store: { maxBytes: 100_000 } });
  const client = connect();
  await run(client.call("SET a 1", ["SET", "large", PAGE.repeat(11)]));
  const script = `${start} return redis.call('SET', 'b', 1)`;
  expect(await run(client.call(["EVAL", script, 0]))).toEqual([reply]);
});

test.each([
  ["refuse", "survives", ":1"],
  ["evict-expiring", "survives", ":1"],
  ["evict", "is lost in", ":0"],
])("with whenFull %s and a data directory, a job %s a crash", async (whenFull, _, length) => {
  const options = { peerOptions: { dataDir: "disk" }, store: { whenFull } };
  const { sim, run, connect, restart } = await startAgents(1, options);
  await run(connect().call("RPUSH jobs a"));
  sim.crash(sim.peer(0));
  await run(restart(sim.peer(0)));
  expect(await run(connect().call("LLEN jobs"))).toEqual([length]);
});
