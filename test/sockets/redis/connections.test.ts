import { expect, test } from "vitest";
import { checkRedisOptions } from "../../../src/redis/server.js";
import { eventually } from "../../support/eventually.js";
import { frameOf } from "../../support/redis/resp-client.js";
import { startRedisServers } from "../../support/redis/servers.js";

const range = (length) => Array.from({ length }, (_, index) => index);
const MEGABYTE = "x".repeat(1_000_000);

test("with a password, no other command runs before AUTH or HELLO has given it", async () => {
  const { client, connect } = await startRedisServers(1, { password: "secret" });
  const replies = await client.pipeline([
    "SET a 1",
    "AUTH wrong",
    "HELLO 3",
    "AUTH ada secret",
    "GET a",
  ]);
  const codes = replies.map((reply) => reply.split(" ")[0]);
  expect(codes).toEqual(["-NOAUTH", "-WRONGPASS", "-NOAUTH", "+OK", "_$"]);
  expect((await (await connect()).pipeline(["HELLO 3 AUTH default secret", "GET a"]))[1]).toBe("_");
});

test("if no password is set, AUTH accepts any password, and the server may listen only on loopback", async () => {
  const { client } = await startRedisServers(1);
  expect(await client.call("AUTH", "old")).toBe("+OK");
  expect(() => checkRedisOptions({ address: "0.0.0.0:6379" })).toThrow("--redis-password-file");
  expect(() => checkRedisOptions({ address: "0.0.0.0:6379", password: "" })).toThrow("empty");
});

test("a damaged frame closes its connection after the earlier replies, and nothing after it runs", async () => {
  const { client, connect } = await startRedisServers(1);
  client.write("INCR a\r\n*1\r\n$x\r\nINCR a\r\n");
  const replies = [await client.next(), await client.next(), await client.next()];
  expect(replies).toEqual([":1", "-ERR Protocol error: invalid bulk length", undefined]);
  expect(await (await connect()).call("GET", "a")).toBe("$1");
});

test("commands that a client has sent still run after it has closed its side", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  client.socket.end("RPUSH a x\r\n".repeat(500));
  await client.closed;
  await eventually(() => expect(peers[0].runtime.redis.openConnections).toBe(0));
  expect(await (await connect(1)).call("LLEN", "a")).toBe(":500");
});

test("the server pauses the commands of a client that is not reading its replies, until it reads again", async () => {
  const { client, connect, peers } = await startRedisServers(1);
  await client.call("SET", "large", "x".repeat(100_000));
  const slow = await connect();
  slow.socket.pause();
  slow.write("GET large\r\n".repeat(600));
  const started = () => peers[0].runtime.redis.commands.get("get");
  await eventually(() => expect(started()).toBeGreaterThan(0));
  for (const _ of range(30)) await client.call("PING");
  expect(started()).toBeLessThan(400);
  slow.socket.resume();
  for (const _ of range(600)) expect((await slow.next()).length).toBe(100_001);
});

test("a subscriber that never reads is disconnected at the buffer limit, and the publisher is not blocked", {
  tags: "slow",
}, async () => {
  const { client, connect, logger } = await startRedisServers(1);
  const deaf = await connect();
  await deaf.call("SUBSCRIBE", "news");
  deaf.socket.pause();
  let count = 0;
  while (count < 200 && (await client.call("PUBLISH", "news", MEGABYTE)) === ":1") count += 1;
  expect(count).toBeGreaterThan(100);
  expect(count).toBeLessThan(200);
  expect(logger.messages).toContainEqual(expect.stringContaining("does not read"));
});

test("a pipeline of large replies is served in full, without passing the limit on buffers", {
  tags: "slow",
}, async () => {
  const { client } = await startRedisServers(1);
  const keys = range(10).map(String);
  await client.pipeline(keys.map((key) => ["SET", key, MEGABYTE]));
  let bytes = 0;
  client.socket.removeAllListeners("data").on("data", ({ length }) => {
    bytes += length;
  });
  client.write(frameOf(["MGET", ...keys]).repeat(60));
  await eventually(() => expect(bytes).toBeGreaterThan(600 * MEGABYTE.length), 60_000);
});

test("a closing server answers the commands that it has started, and runs no others", async () => {
  const { client, connect, servers } = await startRedisServers(2);
  client.write(frameOf(["INCR", "a"]).repeat(5_000));
  let last = await client.next();
  const closed = servers[0].close();
  for (let reply = last; reply !== undefined; reply = await client.next()) last = reply;
  await closed;
  expect(await (await connect(1)).call("GET", "a")).toBe(last.replace(":", "$"));
});

test("a pipelined PUBLISH is delivered only after the earlier writes of its connection are visible", async () => {
  const { client, connect } = await startRedisServers(3);
  const [listener, reader] = [await connect(1), await connect(2)];
  await listener.call("SUBSCRIBE", "changed");
  for (const index of range(20)) {
    client.write(`HSET key${index} f 1\r\nPUBLISH changed key${index}\r\n`);
    const [, , , key] = await listener.next();
    expect(await reader.call("HLEN", key.slice(1))).toBe(":1");
  }
});

test.each(["SET a 1", "EXPIRE a 100", "DEL a"])(
  "%s at another agent aborts a transaction under WATCH",
  async (change) => {
    const { client, connect } = await startRedisServers(2);
    await client.pipeline(["SET a 1", "WATCH a"]);
    await (await connect(1)).pipeline([change]);
    expect((await client.pipeline(["MULTI", "INCR a", "EXEC"]))[2]).toBe("_*");
  },
);

test("SCAN lists each key once, even if successive calls go to different agents", async () => {
  const { client, connect } = await startRedisServers(2);
  const clients = [client, await connect(1)];
  const keys = range(300).map((index) => `key:${index}`);
  await client.call("MSET", "other", 1, ...keys.flatMap((key) => [key, 1]));
  const found = [];
  let cursor = "$0";
  do {
    const reply = await clients.reverse()[0].call("SCAN", cursor.slice(1), "MATCH", "key:*");
    cursor = reply[1];
    found.push(...reply[2].slice(1).map((key) => key.slice(1)));
  } while (cursor !== "$0");
  expect(found.sort()).toEqual(keys.sort());
});
