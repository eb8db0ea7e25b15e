// Whole keys, as exports, imports and merges of two copies move them.

import { expect, test, vi } from "vitest";
import { Flushing } from "../../../src/redis/core/primary/flushing.js";
import { RedisKeys } from "../../../src/redis/whole-keys/redis-keys.js";
import { range, startAgents } from "./agents.js";

test("a listing has every key of every database once", async () => {
  const { sim, run, connect, servicesOf } = await startAgents(1);
  const keys = new RedisKeys(servicesOf(sim.peer(0)).link);
  const texts = range(1_200).map((index) => `SET text${index} ${index}`);
  await run(connect().call(...texts, "SELECT 2", "HSET h f v"));
  expect(await run(Array.fromAsync(keys.keys({})))).toHaveLength(1_201);
  expect(await run(Array.fromAsync(keys.keys({ prefix: "␛#2:" })))).toEqual(["␛#2:h"]);
});

test("a whole key is written only if its version still matches, which is 0 for an absent key", async () => {
  const { sim, run, connect, servicesOf } = await startAgents(1);
  const [client, keys] = [connect(), new RedisKeys(servicesOf(sim.peer(0)).link)];
  const put = (value, ifVersion) => run(keys.put("a", value, { ifVersion }));
  expect([await put("first", 0), await put("second", 0)]).toEqual([true, false]);
  const { version } = await run(keys.entry("a"));
  expect([await put("third", version), await put("fourth", version)]).toEqual([true, false]);
  expect(await run(client.call("GET a"))).toEqual(["$third"]);
  expect([await run(keys.delete("a")), await run(keys.delete("a"))]).toEqual([true, false]);
});

test("a copy that has opened empty takes back the older history, and keeps its own new keys, deletes and flushes", async () => {
  const { sim, run, connect } = await startAgents(3, {
    peerOptions: { whenSplit: "continue" },
    store: { recoveryMs: 1_000 },
  });
  const pushes = ["kept", "replaced"].map((key) => ["RPUSH", key, ...range(5_000)]);
  await run(
    connect().call(...pushes, "MSET deleted 1 taken 1 rewritten 1", "SELECT 1", "MSET a 1 b 1"),
  );
  const spare = sim.peers.find(({ peer }) => peer.storeStats()[0].own.bytes === 0);
  const holders = sim.peers.filter((member) => member !== spare);
  sim.partition([spare], holders);
  await sim.runForAsync(20_000);
  const client = connect(spare);
  expect(await run(client.call("DBSIZE", "RPUSH replaced a"))).toEqual([":0", ":1"]);
  await run(client.call("DEL deleted", "GETDEL taken", "SET rewritten 2", "DEL rewritten"));
  const flusher = connect(spare);
  await run(flusher.call("SELECT 1", "FLUSHDB", "SET later 1"));

  sim.heal();
  await sim.runForAsync(40_000);
  const reads = ["LLEN kept", "LINDEX kept -1", "LLEN replaced", "DBSIZE"];
  expect(await run(client.call(...reads))).toEqual([":5000", "$4999", ":5000", ":2"]);
  expect(await run(flusher.call("KEYS *"))).toEqual([["*", "$later"]]);
});

test("a merge of two histories tears no transaction, and reports the writes that it drops", async () => {
  const errors = [];
  const { sim, run, connect } = await startAgents(3, {
    peerOptions: { whenSplit: "continue" },
    store: { recoveryMs: 1_000, onError: ({ message }) => errors.push(message) },
  });
  await run(connect().call("SET stock 100"));
  const spare = sim.peers.find(({ peer }) => peer.storeStats()[0].own.bytes === 0);
  sim.partition(
    [spare],
    sim.peers.filter((member) => member !== spare),
  );
  await sim.runForAsync(20_000);
  const client = connect(spare);
  await run(client.call("MULTI", "DECR stock", "RPUSH orders 1", "EXEC", "SET single 1"));
  sim.heal();
  await sim.runForAsync(40_000);
  const replies = await run(client.call("GET stock", "LLEN orders", "GET single"));
  expect(replies).toEqual(["$100", ":0", "$1"]);
  expect(errors.join()).toContain("2 keys lost their latest");
});

test("writes that are lost because an operator has let both sides go on are reported", async () => {
  const errors = [];
  const store = { onError: ({ message }) => errors.push(message) };
  const { sim, run, connect } = await startAgents(2, { store });
  await run(connect().call("SET count 0"));
  sim.partition([sim.peer(0)], [sim.peer(1)]);
  await sim.runForAsync(20_000);
  sim.peer(1).peer.forget(sim.peer(0).address);
  for (const member of sim.peers) await run(connect(member).call("INCR count"));
  sim.heal();
  await sim.runForAsync(20_000);
  expect(errors).toEqual([expect.stringContaining("served on both sides of a split")]);
});

test("flushed keys stay deleted if the primary crashes right after a lost copy has brought them back", async () => {
  const { sim, run, connect, primary } = await startAgents(5, { store: { recoveryMs: 1_000 } });
  await run(connect().call("MSET a 1 b 1", "SELECT 1", "SET kept 1"));
  const spares = sim.peers.filter(({ peer }) => peer.storeStats()[0].own.bytes === 0);
  const holders = sim.peers.filter((member) => !spares.includes(member));
  sim.partition(spares, holders);
  await sim.runForAsync(20_000);
  for (const { address } of holders) spares[0].peer.forget(address);
  await run(connect(spares[0]).call("FLUSHDB", "SET later 1"));

  const step = vi.spyOn(Flushing.prototype, "step").mockReturnValue(undefined);
  sim.heal();
  while (step.mock.calls.length === 0 && sim.nowMs < 60_000) await sim.runForAsync(20);
  expect(step).toHaveBeenCalled();
  await sim.runForAsync(500);
  sim.crash(primary());
  step.mockRestore();
  const replies = await run(connect(sim.running[0]).call("KEYS *", "SELECT 1", "GET kept"));
  expect(replies).toEqual([["*", "$later"], "+OK", "$1"]);
});
