// What happens to the fields of hashes as time passes. The transcripts compare the commands' replies with Valkey's.

import { expect, test } from "vitest";
import { range, startAgents } from "./agents.js";

async function start(count = 1, options = {}) {
  const agents = await startAgents(count, options);
  const client = agents.connect(agents.sim.peers.findLast((each) => each !== agents.primary()));
  return { ...agents, call: (...commands) => agents.run(client.call(...commands)) };
}

test("a field expires although nobody reads it, and the last one takes its key along", async () => {
  const { sim, run, connect, call, bytes } = await start(1, { notifications: "Ehg" });
  const listener = connect();
  await call("HSETEX h EX 1 FIELDS 1 a 1", "HSETEX h EX 3 FIELDS 1 b 2");
  await run(listener.call("PSUBSCRIBE __keyevent@0__:*"));
  await sim.runForAsync(2_000);
  const events = () => listener.pushed.map((message) => /:(\w+) h$/.exec(message)[1]);
  expect(events()).toEqual(["hexpired"]);
  await sim.runForAsync(2_000);
  expect(events()).toEqual(["hexpired", "hexpired", "del"]);
  expect(await call("DBSIZE", "INFO stats")).toEqual([
    ":0",
    expect.stringMatching(/expired_fields:2/),
  ]);
  expect(bytes()).toBeLessThan(1_000);
});

test.each(["RENAME h other", "COPY h other", "MOVE h 1", "SWAPDB 0 1", "HEXPIRE h 2 FIELDS 1 a"])(
  "after %s, the fields still expire unread",
  async (command) => {
    const { sim, call } = await start();
    await call("HSETEX h EX 1 FIELDS 1 a 1", command);
    await sim.runForAsync(4_000);
    expect((await call("INFO keyspace"))[0]).not.toContain("keys=");
  },
);

test.each(["DEL h", "SET h x", "FLUSHALL", "HSET h a 2", "HPERSIST h FIELDS 1 a"])(
  "after %s, a field's earlier lifetime has no effect",
  async (command) => {
    const { sim, call } = await start();
    await call("HSETEX h EX 1 FIELDS 1 a 1", command, "HSETNX h a 3");
    expect((await call("INFO keyspace"))[0]).toContain(
      "keys=1,expires=0,avg_ttl=0,keys_with_volatile_items=0",
    );
    await sim.runForAsync(3_000);
    expect(await call("EXISTS h")).toEqual([":1"]);
  },
);

test("the backup deletes the fields that expire after the primary has crashed", async () => {
  const { sim, call, primary, bytes } = await start(3);
  const fields = range(3_000).flatMap((field) => [field, "x".repeat(20)]);
  await call(["HSETEX", "h", "EX", 2, "FIELDS", 3_000, ...fields], "HSET h kept 1");
  sim.crash(primary());
  await sim.runForAsync(12_000);
  expect(bytes()).toBeLessThan(5_000);
  expect(await call("HGETALL h")).toEqual([["*", "$kept", "$1"]]);
});

test("a field that has expired during a restart is absent", async () => {
  const { sim, run, connect, restart, call } = await start(1, { peerOptions: { dataDir: "disk" } });
  await call("HSETEX h EX 2 FIELDS 1 a 1", "HSETEX h EX 1000 FIELDS 1 b 2");
  sim.crash(sim.peer(0));
  await sim.runForAsync(3_000);
  await run(restart(sim.peer(0)));
  const replies = await run(connect().call("HLEN h", "HTTL h FIELDS 2 a b"));
  expect(replies).toEqual([":1", ["*", ":-2", expect.stringMatching(/^:9\d\d$/)]]);
});
