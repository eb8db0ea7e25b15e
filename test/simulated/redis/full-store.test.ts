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

test("with whenFull evict-expiring, the limit holds although few of many keys have a lifetime", async () => {
  const { run, connect, bytes } = await startAgents(1, {
    store: { maxBytes: 3_000_000, whenFull: "evict-expiring" },
  });
  const client = connect();
  await run(client.call(["MSET", ...range(25_000).flatMap((job) => [job, 1])]));
  const replies = [];
  for (const key of range(8))
    replies.push(
      await run(client.call(`SET limit${key} 1 EX 60`, ["SET", `job${key}`, PAGE.repeat(20)])),
    );
  expect(replies.at(-1)).toEqual([OOM, OOM]);
  expect(bytes()).toBeLessThan(3_300_000);
});

async function fullQueue() {
  const agents = await startAgents(1, { store: { maxBytes: 100_000 } });
  const client = agents.connect();
  const call = (...commands) => agents.run(client.call(...commands));
  await call(["RPUSH", "jobs", ...range(12).map((job) => job + PAGE)]);
  return { ...agents, call };
}

const script = (source) => ["EVAL", source, 0];

test.each([
  ["a move", ["LMOVE jobs active LEFT RIGHT"]],
  ["a blocking move", ["BRPOPLPUSH jobs active 1"]],
  [
    "a transaction that takes a job",
    ["MULTI", "SET lock 1", "LMOVE jobs active LEFT RIGHT", "EXEC"],
  ],
  [
    "a script that takes a job",
    [script("redis.call('SET', 'lock', 1) redis.call('RPOPLPUSH', 'jobs', 'active')")],
  ],
  [
    "a script that leaves it smaller",
    [script("redis.call('RPUSH', 'active', 1) redis.call('LTRIM', 'jobs', 1, -1)")],
  ],
])("a full store runs %s", async (_, commands) => {
  const { call } = await fullQueue();
  await call(...commands);
  expect(await call("LLEN jobs", "LLEN active", "SET a 1")).toEqual([":11", ":1", OOM]);
});

test("a full store undoes a script that grows it, with its messages, and keeps the commands around it", async () => {
  const { sim, run, connect, call } = await fullQueue();
  const listener = connect();
  await run(listener.call("SUBSCRIBE news"));
  const add = script(
    "redis.call('RPUSH', 'jobs', 'new') redis.call('PUBLISH', 'news', 1) redis.call('LSET', 'jobs', 0, ARGV[1])",
  );
  const replies = await call("RPOP jobs", [...add, PAGE + PAGE], "LLEN jobs");
  expect(replies.slice(1)).toEqual([OOM, ":11"]);
  await sim.runForAsync(10);
  expect([await call("LINDEX jobs 0"), listener.pushed]).toEqual([[`$0${PAGE}`], []]);
});

test("scripts that take jobs grow a full store by a sixteenth at most", async () => {
  const { call } = await fullQueue();
  const take = script(
    "redis.call('RPOPLPUSH', 'jobs', 'jobs') redis.call('APPEND', 'log', ARGV[1])",
  );
  const replies = await call(...range(10).map(() => [...take, "x".repeat(1_000)]));
  expect(replies).toEqual([...Array(6).fill("_$"), ...Array(4).fill(OOM)]);
});

test.each([
  ["is refused if its first write needs room", "", OOM],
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

test("INFO says err while the journals' disks are full", async () => {
  const { sim, run, connect } = await startAgents(2, { peerOptions: { dataDir: "disk" } });
  const statusWith = async (isFull) => {
    for (const { files } of sim.peers) files.isFull = isFull;
    await run(connect().call("INCR a"));
    await sim.runForAsync(isFull ? 2_000 : 30_000);
    return /aof_last_write_status:(\w+)/.exec(await run(connect().call("INFO persistence")))[1];
  };
  expect([await statusWith(true), await statusWith(false)]).toEqual(["err", "ok"]);
});

test("a full store stays at its agents, because its one shard would fill any other too", async () => {
  const { sim, run, connect } = await startAgents(3, { store: { maxBytes: 100_000 } });
  await run(connect().call(["SET", "a", PAGE.repeat(11)]));
  const movedBytes = () => sim.peers.map(({ peer }) => peer.storeStats()[0].own.movedBytes);
  const before = movedBytes();
  await sim.runForAsync(15_000);
  expect(movedBytes()).toEqual(before);
});
