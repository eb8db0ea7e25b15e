// The commands by which one client affects another, at different agents.

import { expect, test } from "vitest";
import { range, startAgents } from "./agents.js";

async function twoClients() {
  const agents = await startAgents(2);
  const [client, other] = agents.sim.peers.map((member) => agents.connect(member));
  const [id] = await agents.run(other.call("CLIENT ID"));
  return { ...agents, client, other, id: id.slice(1) };
}

test("CLIENT UNBLOCK ends a wait at another agent, as a timeout or with an error", async () => {
  const { sim, run, client, other, id } = await twoClients();
  const replies = other.call("BLPOP a 0", "BLPOP a 0");
  for (const mode of ["TIMEOUT", "ERROR"]) {
    await sim.runForAsync(100);
    expect(await run(client.call(`CLIENT UNBLOCK ${id} ${mode}`))).toEqual([":1"]);
  }
  expect(await run(replies)).toEqual(["_*", "-UNBLOCKED client unblocked via CLIENT UNBLOCK"]);
  const later = await run(client.call(`CLIENT UNBLOCK ${id}`, "RPUSH a x", "LLEN a"));
  expect(later).toEqual([":0", ":1", ":1"]);
});

test("CLIENT LIST and CLIENT KILL select by type and id, and KILL spares its caller unless told otherwise", async () => {
  const { run, client, other, id } = await twoClients();
  await run(other.call("SUBSCRIBE news"));
  const line = new RegExp(`^\\$id=${id} .* flags=P capa= db=0 sub=1 psub=0 .*\n$`);
  for (const list of await run(client.call("CLIENT LIST TYPE pubsub", `CLIENT LIST ID ${id}`)))
    expect(list).toMatch(line);
  const kills = ["CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub"];
  expect(await run(client.call(...kills))).toEqual([":0", ":1"]);
  expect([client.isClosed, other.isClosed]).toEqual([false, true]);
  await run(client.call("CLIENT KILL TYPE normal SKIPME no"));
  expect(client.isClosed).toBe(true);
});

test("WAIT counts the backup, and waits for more replicas only until its timeout", async () => {
  const { sim, run, client } = await twoClients();
  expect(await run(client.call("SET a 1", "WAIT 1 0"))).toEqual(["+OK", ":1"]);
  const startMs = sim.nowMs;
  expect(await run(client.call("WAIT 2 1000"))).toEqual([":1"]);
  expect(sim.nowMs - startMs).toBeCloseTo(1_000, -2.5);
});

test("each new entry of a stream goes to one of the blocked consumers of a group", async () => {
  const { sim, run, client, connect } = await twoClients();
  await run(client.call("XGROUP CREATE s g $ MKSTREAM"));
  const reads = [];
  for (const member of sim.peers) {
    reads.push(connect(member).call(`XREADGROUP GROUP g ${member.address} BLOCK 0 STREAMS s >`));
    await sim.runForAsync(100);
  }
  for (const [index, read] of reads.entries()) {
    await run(client.call(`XADD s ${index + 1} f v`));
    const entry = ["*", `$${index + 1}-0`, ["*", "$f", "$v"]];
    expect(await run(read)).toEqual([["*", ["*", "$s", ["*", entry]]]]);
  }
});

test.each([
  ["DEL s", "-UNBLOCKED the stream key no longer exists"],
  [
    "XGROUP DESTROY s g",
    "-NOGROUP No such key 's' or consumer group 'g' in XREADGROUP with GROUP option",
  ],
])("%s fails a blocked XREADGROUP", async (command, error) => {
  const { sim, run, client, other } = await twoClients();
  const replies = other.call(
    "XGROUP CREATE s g $ MKSTREAM",
    "XREADGROUP GROUP g a BLOCK 0 STREAMS s >",
  );
  await sim.runForAsync(100);
  await run(client.call(command));
  expect(await run(replies)).toEqual(["+OK", error]);
});

test("a pattern's subscriber gets the messages of matching channels, and PUBSUB lists only channels", async () => {
  const { sim, run, client, other } = await twoClients();
  await run(other.call("PSUBSCRIBE n?ws", "SUBSCRIBE sport"));
  const commands = ["PUBLISH news a", "PUBLISH newsy b", "PUBSUB CHANNELS", "PUBSUB NUMPAT"];
  expect(await run(client.call(...commands))).toEqual([":1", ":0", ["*", "$sport"], ":1"]);
  await sim.runForAsync(100);
  expect(other.pushed).toEqual(["n?ws news a"]);
});

test("SCAN with a type lists every key of that type, and MEMORY USAGE grows with a collection", async () => {
  const { run, client } = await twoClients();
  await run(client.call("SET text 1", "RPUSH short a", ["RPUSH", "long", ...range(1_000)]));
  const [[, , [, ...keys]], short, long] = await run(
    client.call("SCAN 0 COUNT 100 TYPE list", "MEMORY USAGE short", "MEMORY USAGE long"),
  );
  expect(keys.sort()).toEqual(["$long", "$short"]);
  expect(Number(long.slice(1)) - Number(short.slice(1))).toBeGreaterThan(3_000);
});
