import { createConnection } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { pubSubClient } from "../../../src/adapters/pubsub.js";
import { CommandQueue } from "../../../src/redis/clients/command-queue.js";
import { Connection } from "../../../src/redis/clients/connection.js";
import { checkRedisOptions } from "../../../src/redis/server.js";
import { eventually } from "../../support/eventually.js";
import { startPeer } from "../../support/peers.js";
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

test("a client that goes on writing after a protocol error is disconnected", {
  tags: "slow",
}, async () => {
  const { addresses } = await startRedisServers(1);
  const [host, port] = addresses[0].split(":");
  const socket = createConnection({ host, port, allowHalfOpen: true }).on("error", () => {});
  const timer = setInterval(() => socket.write("*x\r\n"), 50);
  onTestFinished(() => clearInterval(timer));
  await expect.poll(() => socket.destroyed, { timeout: 15_000 }).toBe(true);
});

test("commands that a client has sent still run after it has closed its side", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  client.socket.end("RPUSH a x\r\n".repeat(500));
  await client.closed;
  await eventually(() => expect(peers[0].runtime.redis.openConnections).toBe(0));
  expect(await (await connect(1)).call("LLEN", "a")).toBe(":500");
});

test("a closed connection's BRPOP is refused, and its other commands still run", async () => {
  const { client } = await startRedisServers(2);
  await client.pipeline(["XGROUP CREATE s g 0 MKSTREAM", "XADD s 1-1 a b"]);
  client.socket.end(
    "RPUSH jobs x\r\nBRPOP jobs 0\r\nXREADGROUP GROUP g c STREAMS s >\r\nLLEN jobs\r\n",
  );
  const replies = [];
  for (const _ of range(4)) replies.push(JSON.stringify(await client.next()));
  expect(replies.join()).toMatch(/^":1","-ERR a closed connection's .*"\$1-1".*":1"$/);
});

test("QUIT waits for a blocked command", async () => {
  const { client } = await startRedisServers(1);
  const replies = await client.pipeline(["BLPOP jobs 0.01", "INCR a", "QUIT"]);
  expect(replies.slice(1)).toEqual([":1", "+OK"]);
  await client.closed;
});

test("the commands behind a blocked one never run after their connection has closed", async () => {
  const { client, connect } = await startRedisServers(2);
  const other = await connect();
  client.write("BRPOP jobs 0\r\nSET later 1\r\n");
  await eventually(async () => expect(await other.call("INFO")).toContain("blocked_clients:1"));
  client.socket.end();
  await client.closed;
  const replies = await other.pipeline(["RPUSH jobs x", "LLEN jobs", "EXISTS later"]);
  expect(replies).toEqual([":1", ":1", ":0"]);
});

test("a RESP3 connection gets its replies and messages in the order of the commands", async () => {
  const { client, connect } = await startRedisServers(2);
  for (const subscriber of [client, await connect(1)]) {
    await subscriber.pipeline(["HELLO 3", "SUBSCRIBE news"]);
    subscriber.write("GET a\r\nPUBLISH news 1\r\nGET a\r\nPUBLISH news 2\r\nUNSUBSCRIBE\r\n");
    const seen = [];
    for (const _ of range(7)) seen.push([await subscriber.next()].flat().at(-1));
    expect(seen).toEqual(["_", ":1", "$1", "_", ":1", "$2", ":0"]);
  }
});

test("the server pauses the commands of a client that is not reading its replies, until it reads again", async () => {
  const { client, connect } = await startRedisServers(1);
  await client.call("SET", "large", "x".repeat(100_000));
  const slow = await connect();
  slow.socket.pause();
  slow.write("GET large\r\n".repeat(600));
  const started = async () => Number(/keyspace_hits:(\d+)/.exec(await client.call("INFO"))[1]);
  await eventually(async () => expect(await started()).toBeGreaterThan(0));
  for (const _ of range(100)) await client.call("DBSIZE");
  expect(await started()).toBeLessThan(400);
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
  expect(count).toBeGreaterThan(30);
  expect(count).toBeLessThan(100);
  expect(logger.messages).toContainEqual(expect.stringContaining("unread messages"));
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

test("a closing server runs and answers the commands that it has received", async () => {
  const { client, connect, servers } = await startRedisServers(2);
  client.write(frameOf(["INCR", "a"]).repeat(5_000));
  let last = await client.next();
  const closed = servers[0].close();
  for (let reply = last; reply !== undefined; reply = await client.next()) last = reply;
  await closed;
  expect([last, await (await connect(1)).call("GET", "a")]).toEqual([":5000", "$5000"]);
});

test("a closing server runs the received commands of a client that has reset its connection", async () => {
  const { client, connect, servers, peers } = await startRedisServers(2);
  const slow = ["EVAL", "for i = 1, 1e6 do end redis.call('INCR', 'a')", 0];
  client.write(frameOf(slow).repeat(50));
  await client.next();
  client.socket.resetAndDestroy();
  await servers[0].close();
  await peers[0].leave();
  expect(await (await connect(1)).call("GET", "a")).toBe("$50");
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

test("WATCH notices an absent key that another agent creates and deletes", async () => {
  const { client, connect } = await startRedisServers(2);
  await client.call("WATCH", "a");
  await (await connect(1)).pipeline(["SET a 1", "DEL a"]);
  expect((await client.pipeline(["MULTI", "INCR a", "EXEC"]))[2]).toBe("_*");
});

test("a client that disconnects while it is blocked takes no item", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  const worker = await connect(1);
  worker.write("BLPOP jobs 0\r\n");
  await eventually(async () =>
    expect(await client.call("INFO", "clients")).toContain("blocked_clients:1"),
  );
  worker.socket.destroy();
  await eventually(() => expect(peers[1].runtime.redis.openConnections).toBe(0));
  expect(await client.pipeline(["RPUSH jobs a", "BLPOP jobs 0"])).toEqual([
    ":1",
    ["*", "$jobs", "$a"],
  ]);
});

test.each([
  [["BLPOP a 0"], ["RPUSH a x", "LLEN a"], ":0"],
  [["BLPOP a 0"], ["RPUSH a x", "DBSIZE"], ":0"],
  [["BLPOP a 0"], ["RPUSH a x", "MULTI", "LPOP a", "EXEC"], ["*", "_$"]],
  [["BLPOP a 0"], ["RPUSH a x", "WATCH a", "MULTI", "EXEC"], ["*"]],
  [["BLPOP a 0", "BLPOP a 0"], ["RPUSH a x y z", "LLEN a"], ":1"],
  [["BLMOVE a b LEFT LEFT 0"], ["RPUSH a x", "LLEN b"], ":1"],
  [["BZPOPMIN a 0"], ["ZADD a 1 x", "DEL a"], ":0"],
  [["XREAD BLOCK 0 STREAMS a $"], ["XADD a 1 f x", "DEL a"], ":1"],
])(
  "the clients that wait in %j are served before the last command of %j",
  async (waits, commands, last) => {
    const { client, connect } = await startRedisServers(2);
    const workers = await Promise.all(waits.map((_, index) => connect(1 - index)));
    const served = Promise.all(workers.map((worker, index) => worker.pipeline([waits[index]])));
    await eventually(async () =>
      expect(await client.call("INFO", "clients")).toContain(`blocked_clients:${waits.length}`),
    );
    expect((await client.pipeline(commands)).at(-1)).toEqual(last);
    expect(await served).toHaveLength(waits.length);
  },
);

test("a woken client whose agent does not retry delays a command only for a moment", async () => {
  const { client, connect } = await startRedisServers(2);
  (await connect(1)).write("BLPOP a 0\r\n");
  await eventually(async () =>
    expect(await client.call("INFO", "clients")).toContain("blocked_clients:1"),
  );
  const wake = vi.spyOn(CommandQueue.prototype, "wake").mockImplementation(() => {});
  onTestFinished(() => wake.mockRestore());
  expect(await client.pipeline(["RPUSH a x", "LPOP a"])).toEqual([":1", "$x"]);
});

test("CLIENT LIST, CLIENT KILL and INFO cover all agents", async () => {
  const { client, connect } = await startRedisServers(2);
  const worker = await connect(1);
  const [, id] = await worker.pipeline([
    "CLIENT SETNAME worker",
    "CLIENT ID",
    "SET a 1 EX 100",
    "SET b 1",
  ]);
  expect(await client.call("CLIENT", "LIST")).toContain(" name=worker ");
  expect(await client.call("INFO")).toMatch(/connected_clients:2.*db0:keys=2,expires=1/s);
  expect(await client.call("CLIENT", "KILL", "ID", id.slice(1))).toBe(":1");
  await worker.closed;
});

test("CONFIG SET turns on keyspace notifications at all agents, and subscribing while they are off logs a warning", async () => {
  const { client, connect, logger } = await startRedisServers(2);
  const listener = await connect(1);
  await listener.pipeline(["SUBSCRIBE __keyspace@0__:a", "PING"]);
  expect(logger.messages).toContainEqual(
    expect.stringContaining("notifications that are turned off"),
  );
  await client.pipeline(["CONFIG SET notify-keyspace-events KA", "SET a 1"]);
  expect((await listener.next()).at(-1)).toBe("$set");
});

test("Redis clients and gossip/pubsub clients get each other's messages, and PUBLISH counts both kinds of subscriber", async () => {
  const { client, connect, peers } = await startRedisServers(2);
  const library = pubSubClient(await startPeer({ seeds: [peers[0].address] }));
  const received = [];
  library.on("message", (_, text) => received.push(text));
  await library.subscribe("news");
  const listener = await connect(1);
  await listener.call("SUBSCRIBE", "news");
  expect([await client.call("PUBLISH", "news", "a"), await library.publish("news", "b")]).toEqual([
    ":2",
    2,
  ]);
  expect([(await listener.next()).at(-1), (await listener.next()).at(-1)].sort()).toEqual([
    "$a",
    "$b",
  ]);
  await eventually(() => expect(received.toSorted()).toEqual(["a", "b"]));
});

test("a connection that is drained during the retry of its BLPOP gets the item and closes, without hanging the agent", async () => {
  const { client, connect } = await startRedisServers(2);
  onTestFinished(() => void vi.restoreAllMocks());
  const [worker, progress] = [await connect(), vi.spyOn(Connection.prototype, "onProgress")];
  worker.write("BLPOP jobs 0\r\n");
  await eventually(async () =>
    expect(await client.call("INFO", "clients")).toContain("blocked_clients:1"),
  );
  const connection = progress.mock.contexts.find(({ address }) =>
    address.endsWith(`:${worker.socket.localPort}`),
  );
  const { take } = CommandQueue.prototype;
  vi.spyOn(CommandQueue.prototype, "take").mockImplementation(function (call) {
    const lane = take.call(this, call);
    if (this.isBlocked && lane !== "") connection.drain();
    return lane;
  });
  await client.call("RPUSH", "jobs", "a");
  expect(await worker.next()).toEqual(["*", "$jobs", "$a"]);
  await worker.closed;
  expect(await client.call("PING")).toBe("+PONG");
});
