// An agent answers repeated reads itself, and never with a stale value.

import { expect, test, vi } from "vitest";
import { Keyspace } from "../../../src/redis/core/data/keyspace.js";
import { range, startAgents } from "./agents.js";

/** A reader at an agent without a copy of the keys, and a writer at the primary. */
async function readerAndWriter(options?) {
  const agents = await startAgents(3, options);
  const member = await agents.withoutCopy();
  const [reader, writer] = [agents.connect(member), agents.connect(agents.primary())];
  /** Returns the reply if the agent answers at once. */
  const cached = async (command, client = reader) => {
    const replies = client.call(command);
    const isAnswered = client.unansweredCount === 0;
    const [reply] = isAnswered ? await replies : await agents.run(replies);
    return isAnswered ? reply : undefined;
  };
  /** Reads until the agent has the reply. */
  const warm = async (command, client = reader) => {
    await cached(command, client);
    expect(await cached(command, client)).toBeDefined();
  };
  const write = (...commands) => agents.run(writer.call(...commands));
  return { ...agents, member, reader, writer, cached, warm, write };
}

test("reads of every type are answered by the agent until a write changes their key", async () => {
  const { run, reader, cached, warm, write } = await readerAndWriter();
  const large = range(3_000).map((index) => `item${index}`);
  await write("SET s a", "HSET h f a", ["RPUSH", "l", ...large], "SADD m a", "ZADD z 1 a");
  await write("XADD x 1-1 f a", "SET old a", "SET gone a", "SET short a EX 100");
  for (const [read, change, after] of [
    ["GET s", "APPEND s b", "$ab"],
    ["GET absent", "SET absent a", "$a"],
    ["HGET h f", "HSET h f b", "$b"],
    ["LINDEX l 1500", "LSET l 1500 item----", "$item----"],
    ["SISMEMBER m b", "SADD m b", ":1"],
    ["ZSCORE z a", "ZINCRBY z 1 a", "$2"],
    ["XLEN x", "XADD x 1-2 f a", ":2"],
    ["EXISTS new", "RENAME old new", ":1"],
    ["TYPE gone", "MOVE gone 1", "+none"],
    ["MGET short", "PEXPIRE short 1", ["*", "_$"]],
  ]) {
    await warm(read);
    expect(await cached(read)).not.toEqual(after);
    await write(change);
    expect(await run(reader.call(read))).toEqual([after]);
  }
});

test("the primary's own agent answers repeated reads at once too", async () => {
  const { run, reader, writer, warm } = await readerAndWriter();
  await warm("GET k", writer);
  await run(reader.call("SET k a"));
  expect(await run(writer.call("GET k"))).toEqual(["$a"]);
});

test("the database and the protocol keep cached replies apart, and no reply that depends on the time is kept", async () => {
  const { run, reader, cached, warm, write } = await readerAndWriter();
  await write("HSET k f a", "EXPIRE k 100");
  await warm("HGETALL k");
  for (const read of ["TTL k", "PEXPIRETIME k", "HRANDFIELD k", "MGET k j", "GET k", "TOUCH k"])
    expect([await cached(read), await cached(read)]).toEqual([undefined, undefined]);
  expect((await run(reader.call("HELLO 3", "HGETALL k")))[1]).toEqual(["%", "$f", "$a"]);
  expect(await run(reader.call("SELECT 1", "HGETALL k"))).toEqual(["+OK", ["%"]]);
});

test("a read behind its connection's write sees that write, and not a later one", async () => {
  const { run, reader, warm, write } = await readerAndWriter();
  await write("MSET a 1 b 1");
  await warm("GET a");
  await warm("GET b");
  const replies = await run(reader.call("MSET c 1 a 2", "GET a", "GET b", "INCR b", "GET b"));
  expect(replies).toEqual(["+OK", "$2", "$1", ":2", "$2"]);
});

test("a cached read between two other reads is not sent to the primary", async () => {
  const { run, reader, warm } = await readerAndWriter();
  await warm("GET b");
  const lookups = vi.spyOn(Keyspace.prototype, "inspect");
  expect(await run(reader.call("GET a", "GET b", "GET c"))).toEqual(["_$", "_$", "_$"]);
  expect(lookups.mock.calls.map(([, key]) => key)).toEqual(["a", "c"]);
});

test("a read that was left out is repeated with the later ones, if its key changes meanwhile", async () => {
  const { run, reader, writer, warm } = await readerAndWriter();
  await warm("GET b");
  void writer.call("MSET a 1 b 1 c 1");
  expect(await run(reader.call("GET a", "GET b", "GET c"))).toEqual(["$1", "$1", "$1"]);
});

test("after a pause, a page's first write renews the lease for the reads that follow it", async () => {
  const { sim, run, reader, cached, warm } = await readerAndWriter();
  await warm("GET k");
  for (const _ of range(6)) {
    await sim.runForAsync(400);
    await run(reader.call("INCR hits"));
    expect(await cached("GET k")).toBe("_$");
    await run(reader.call("EXPIRE k 100"));
  }
});

test("a cached read does not overtake a write that another connection has sent to the same agent", async () => {
  const { sim, run, member, connect, reader, warm } = await readerAndWriter();
  await warm("GET k");
  void connect(member).call("SET k a");
  await sim.runForAsync(0.05);
  expect(await run(reader.call("GET k"))).toEqual(["$a"]);
});

test("a value that exists only within a batch is not kept", async () => {
  const { run, reader } = await readerAndWriter();
  expect(await run(reader.call("SET k a", "GET k", "DEL k"))).toEqual(["+OK", "$a", ":1"]);
  expect(await run(reader.call("GET k"))).toEqual(["_$"]);
});

test("a longer lifetime revokes nothing, unless the value changes with it", async () => {
  const { cached, warm, write } = await readerAndWriter();
  await write("SET k a EX 100");
  await warm("GET k");
  await write("EXPIRE k 200", "PERSIST k");
  expect(await cached("GET k")).toBe("$a");
  await write("SET j a EX 100");
  await warm("GET j");
  await write("APPEND j b", "EXPIRE j 200");
  expect(await cached("GET j")).toBeUndefined();
});

test.each([
  ["SET k a PX 200", "GET k"],
  ["HSETEX k PX 200 FIELDS 1 f a", "HGET k f"],
])(
  "what %s has written is not read after its lifetime, although no revocation arrives",
  async (command, read) => {
    const { sim, member, primary, reader, warm, write } = await readerAndWriter();
    await write(command);
    await warm(read);
    await sim.runForAsync(100);
    await warm(read);
    sim.cut([primary()], [member]);
    await sim.runForAsync(45);
    void reader.call(read);
    expect(reader.unansweredCount).toBe(1);
  },
);

test("when a step of the primary's clock has expired one key, no agent has another such key", async () => {
  const { sim, run, primary, reader, warm, write } = await readerAndWriter();
  await write("SET a 1 EX 100", "SET b 1 EX 200");
  await warm("GET a");
  sim.jumpClock(primary(), 300_000);
  expect(await write("GET b")).toEqual(["_$"]);
  expect(await run(reader.call("GET a"))).toEqual(["_$"]);
});

test("a flush that takes several batches revokes all keys before its reply", async () => {
  const { run, member, connect, reader, warm, write } = await readerAndWriter();
  await write(["MSET", ...range(12_000).flatMap((key) => [key, 1])]);
  const reads = range(40).map((key) => `GET ${key}`);
  await run(reader.call(...reads));
  await warm("GET 0");
  const seen = Promise.withResolvers();
  reader.onReply = () => seen.resolve(Promise.all(reads.map((read) => connect(member).call(read))));
  void reader.call("FLUSHALL");
  expect(await run(seen.promise)).toEqual(reads.map(() => ["_$"]));
});

test("a primary that has been replaced does not answer from its own cache", async () => {
  const { sim, run, primary, reader, writer, warm } = await readerAndWriter();
  const replaced = primary();
  await warm("GET k", writer);
  sim.pause(replaced);
  await run(reader.call("SET k a"));
  const replies = writer.call("GET k");
  sim.resume(replaced);
  expect(await run(replies)).toEqual(["$a"]);
});

test.each(["pause", "sleep"])(
  "a write waits for the lease of an agent in a %s, which then reads the new value",
  async (fault) => {
    const { sim, run, member, reader, writer, warm } = await readerAndWriter();
    await warm("GET k");
    sim[fault](member);
    void writer.call("SET k a");
    await sim.runForAsync(100);
    expect(writer.unansweredCount).toBe(1);
    await sim.runForAsync(200);
    expect(writer.unansweredCount).toBe(0);
    sim[fault === "pause" ? "resume" : "wake"](member);
    expect(await run(reader.call("GET k"))).toEqual(["$a"]);
  },
);

test("a key that is written often is not cached, until the writes end", async () => {
  const { sim, cached, warm, write } = await readerAndWriter();
  await warm("GET k");
  await write("INCR k");
  expect([await cached("GET k"), await cached("GET k")]).toEqual([undefined, undefined]);
  await sim.runForAsync(2_000);
  await warm("GET k");
});

test("the agent's own answers count as hits and misses, and keep a key from being evicted", async () => {
  const store = { maxBytes: 100_000, whenFull: "evict" };
  const { member, servicesOf, cached, warm, write } = await readerAndWriter({ store });
  await write("SET hot a");
  await warm("GET hot");
  await warm("GET absent");
  expect(servicesOf(member).traffic).toMatchObject({ hits: 1, misses: 1 });
  for (const key of range(30)) {
    await write(["SET", key, "x".repeat(10_000)]);
    expect(await cached("GET hot")).toBe("$a");
  }
  expect(await write("EXISTS hot", "EXISTS 0")).toEqual([":1", ":0"]);
});

test("the cache keeps to its size, and keeps the keys that are read again", async () => {
  const { member, servicesOf, run, reader, cached, warm, write } = await readerAndWriter();
  const { cache, limits } = servicesOf(member);
  limits.cacheBytes = 100_000;
  await write(["MSET", ...range(40).flatMap((key) => [key, "x".repeat(10_000)])]);
  await warm("GET 0");
  for (const key of range(40)) {
    await run(reader.call(`GET ${key}`));
    expect(await cached("GET 0")).toBeDefined();
    expect(cache.bytes).toBeLessThanOrEqual(100_000);
  }
});
