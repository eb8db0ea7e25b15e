// The commands with which operators watch the cluster. test/engines/redis-protocol.test.ts compares INFO's fields.

import { expect, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startRedisServers } from "../../support/redis/servers.js";

test("INFO counts the commands and errors of all agents, and no count falls when an agent ends", async () => {
  const { client, connect, peers } = await startRedisServers(3);
  const other = await connect(2);
  await other.pipeline([
    "SET a b EX 1000",
    "INCR a",
    "INCR",
    ["EVAL", "redis.call('INCR', 'c')", 0],
  ]);
  const counts = /cmdstat_incr:calls=2,usec=[1-9].*,rejected_calls=1,failed_calls=1/;
  await eventually(async () => expect(await client.call("INFO", "all")).toMatch(counts));
  expect(await client.call("INFO")).toMatch(
    /cached_scripts:1.*errorstat_ERR:count=2.*db0:keys=2,expires=1,avg_ttl=\d{6}/s,
  );
  await peers[2].stop();
  expect(await client.call("INFO", "commandstats")).toMatch(counts);
});

test("CONFIG RESETSTAT resets INFO's counts at every agent, and leaves the metrics", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  const other = await connect(1);
  await eventually(async () => expect(await other.call("INFO")).toContain("connected_clients:2"));
  await other.pipeline(["SET a b", "INCR a", "GET a", "INFO"]);
  await client.pipeline(["CONFIG RESETSTAT", "GET a"]);
  const info = await other.call("INFO", "all");
  expect(info).toMatch(/keyspace_hits:1\r.*cmdstat_get:calls=1,/s);
  expect(info).not.toMatch(/cmdstat_set|errorstat_/);
  expect(peers[1].runtime.redis.commands.get("set").calls).toBe(1);
});

test("CLIENT REPLY drops the replies of later commands, which still run", async () => {
  const { client } = await startRedisServers(1);
  const skipped = "INCR a\nCLIENT REPLY SKIP\nINCR a\nINCR a\n";
  client.write(`${skipped}CLIENT REPLY OFF\nINCR a\nPING\nCLIENT REPLY ON\nINCR a\n`);
  for (const reply of [":1", ":3", "+OK", ":5"]) expect(await client.next()).toBe(reply);
});

test("MONITOR shows the commands of every agent and of scripts, and no password", async () => {
  const { client, connect } = await startRedisServers(2);
  const other = await connect(1);
  expect(await client.call("MONITOR")).toBe("+OK");
  await other.pipeline(["AUTH secret", "SELECT 1", ["SET", 'a"\n', "\xff"]]);
  await other.call("EVAL", "redis.call('DEL', 'b')", 0);
  const lines = [];
  while (lines.length < 5) lines.push((await client.next()).replace(/^\+\d+\.\d{6} /, ""));
  const address = `127.0.0.1:${other.socket.localPort}`;
  expect(lines.sort()).toEqual([
    `[0 ${address}] "AUTH" "(redacted)"`,
    `[0 ${address}] "SELECT" "1"`,
    `[1 ${address}] "EVAL" "redis.call('DEL', 'b')" "0"`,
    String.raw`[1 ${address}] "SET" "a\"\n" "\xff"`,
    '[1 lua] "DEL" "b"',
  ]);
});

test("a second MONITOR shows no command from before its start", async () => {
  const { client, connect } = await startRedisServers(1);
  const second = await connect();
  await client.call("MONITOR");
  await second.pipeline(["ECHO before", "MONITOR"]);
  await (await connect()).call("ECHO", "after");
  expect(await second.next()).toContain('"after"');
});

test("SLOWLOG names a slow command and its client at every agent, until it is reset", async () => {
  const { client, connect } = await startRedisServers(2);
  const other = await connect(1);
  await other.call("CLIENT", "SETNAME", "worker");
  const source = "for _ = 1, ARGV[2] do end";
  // A fixed count would stay below SLOWLOG's 10 ms on a fast machine, or exceed a script's time limit on a slow one.
  for (let count = 10_000; (await other.call("SLOWLOG", "LEN")) === ":0"; count *= 2)
    expect(await other.call("EVAL", source, 0, "x".repeat(130), count)).toBe("_$");
  const shortened = `$${"x".repeat(128)}... (2 more bytes)`;
  const words = ["*", "$EVAL", `$${source}`, "$0", shortened, expect.any(String)];
  await eventually(async () => {
    const [, entry] = await client.call("SLOWLOG", "GET", 1);
    expect(entry.slice(4)).toEqual([words, `$127.0.0.1:${other.socket.localPort}`, "$worker"]);
  });
  await client.call("SLOWLOG", "RESET");
  expect(await other.call("SLOWLOG", "LEN")).toBe(":0");
});
