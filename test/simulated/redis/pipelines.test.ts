// A connection that sends commands while its earlier ones are in flight.

import { expect, test } from "vitest";
import { startAgents } from "./agents.js";

/** A client at an agent without a copy of the keys, which has already had an answer. */
async function distantClient(options?) {
  const agents = await startAgents(3, options);
  const member = await agents.withoutCopy();
  const client = agents.connect(member);
  await agents.run(client.call("SET k 0"));
  /** Sends each command in a call of its own. */
  const stagger = async (...commands) => {
    const replies = [];
    for (const command of commands) {
      replies.push(client.call(command).then(([reply]) => reply));
      await agents.sim.runForAsync(0.05);
    }
    return { replies: Promise.all(replies) };
  };
  return { ...agents, member, client, stagger };
}

test("a command does not wait for the round trip of its connection's earlier command", async () => {
  const { sim, run, member, primary, connect, stagger } = await distantClient();
  sim.cut([primary()], [member]);
  const { replies } = await stagger("INCR k", "GET k", "INCR k");
  await sim.runForAsync(20);
  const seen = connect(primary()).call("GET k");
  sim.heal();
  expect(await run(seen)).toEqual(["$2"]);
  expect(await run(replies)).toEqual([":1", "$1", ":2"]);
});

test.each([0, 2, 4])(
  "a read does not see its connection's later write, if a crash of the primary loses the answers after %i ms",
  async (delayMs) => {
    const { sim, run, member, primary, stagger } = await distantClient();
    const holder = primary();
    sim.cut([holder], [member]);
    const { replies } = await stagger("MGET k k", "INCR k", "MGET k k", "INCR k");
    await sim.runForAsync(delayMs);
    sim.crash(holder);
    sim.heal();
    expect(await run(replies)).toEqual([["*", "$0", "$0"], ":1", ["*", "$1", "$1"], ":2"]);
  },
);

test("a read that the same primary gets again after a broken link does not see its connection's later write", async () => {
  const { sim, run, member, primary, stagger } = await distantClient();
  sim.cut([primary()], [member]);
  const { replies } = await stagger("MGET k k", "INCR k");
  await sim.runForAsync(20);
  sim.resetConnections(member);
  sim.heal();
  expect(await run(replies)).toEqual([["*", "$0", "$0"], ":1"]);
});

test("a read does not overtake its connection's earlier read, which waits for a write", async () => {
  const { sim, run, member, primary, connect, stagger, servicesOf } = await distantClient();
  const backup = sim.running.find((each) => each !== member && each !== primary());
  await run(connect(member).call("MGET k k"));
  sim.cut([primary()], [backup]);
  void connect(member).call("INCR k");
  await sim.runForAsync(5);
  const { replies } = await stagger("MGET k k", "MGET j j");
  await sim.runForAsync(20);
  sim.heal();
  expect((await run(replies)).flat()).toEqual(["*", "$1", "$1", "*", "_$", "_$"]);
  // An answer out of order would be discarded, and the read would run again.
  expect(servicesOf(primary()).traffic.misses).toBe(2);
});

test("the batches that follow one that the primary has cut short wait for its rest", async () => {
  const { run, client, stagger } = await distantClient();
  const large = "x".repeat(700_000);
  await run(client.call(["SET", "large", large]));
  const first = client.call("GETEX large", "GETEX large", "APPEND k a", "APPEND k b");
  const { replies } = await stagger("PING", "APPEND k c", "GET k");
  expect((await run(first)).slice(2)).toEqual([":2", ":3"]);
  expect(await run(replies)).toEqual(["+PONG", ":4", "$0abc"]);
});

test("a command that is sent behind a blocked one runs after it", async () => {
  const { sim, run, connect, stagger } = await distantClient();
  const { replies } = await stagger("INCR k", "BLPOP jobs 0", "INCR k");
  await sim.runForAsync(100);
  expect(await run(connect().call("GET k", "RPUSH jobs a"))).toEqual(["$1", ":1"]);
  expect(await run(replies)).toEqual([":1", ["*", "$jobs", "$a"], ":2"]);
});

test("a read waits for the backup only if a write that awaits it has changed its key", async () => {
  const { sim, run, member, primary, connect } = await distantClient();
  const backup = sim.running.find((each) => each !== member && each !== primary());
  await run(connect(member).call("RPUSH list a", "MGET k k"));
  sim.cut([primary()], [backup]);
  const calls = ["RPUSH list b", "MGET k k", "LLEN list", "DBSIZE"];
  const clients = calls.map(() => connect(member));
  const replies = [];
  for (const [index, command] of calls.entries()) {
    replies.push(clients[index].call(command));
    await sim.runForAsync(5);
  }
  expect(clients.map(({ unansweredCount }) => unansweredCount)).toEqual([1, 0, 1, 1]);
  sim.heal();
  expect((await run(Promise.all(replies))).flat()).toEqual([":2", ["*", "$0", "$0"], ":2", ":2"]);
});
