import { expect, test, vi } from "vitest";
import { RecordingLogger } from "../../support/recording-logger.js";
import { testEach } from "../../support/test-sets.js";
import { range, startAgents } from "./agents.js";

const otherThan = (sim, member) => sim.running.filter((each) => each !== member);

test.each(range(6))(
  "a transaction of many frames takes effect once, if the primary crashes %i ms after it was sent",
  async (delayMs) => {
    const { sim, run, connect, primary } = await startAgents(3);
    const holder = primary();
    const client = connect(otherThan(sim, holder)[0]);
    const pushes = range(20).map((index) => ["RPUSH", `list${index}`, "x".repeat(100_000)]);
    const replies = client.call("MULTI", ...pushes, "EXEC");
    await sim.runForAsync(1 + 2 * delayMs);
    sim.crash(holder);
    expect((await run(replies)).at(-1)).toEqual(["*", ...pushes.map(() => ":1")]);
    expect(await run(client.call("LLEN list0", "LLEN list19"))).toEqual([":1", ":1"]);
  },
);

test("a long transaction pauses, and takes effect once if the primary crashes during the pause", async () => {
  const { sim, run, connect, primary, servicesOf } = await startAgents(3);
  const holder = primary();
  const client = connect(otherThan(sim, holder)[0]);
  // The primary's simulated clock advances by a microsecond at each reading, so this many commands fill a turn.
  const count = 30_000;
  let [ran, ranAtCrash] = [0, 0];
  const crash = () => {
    ranAtCrash = ran;
    sim.crash(holder);
  };
  vi.spyOn(servicesOf(holder).traffic, "of").mockImplementation(() => {
    if (++ran === 1) holder.peer.environment.setTimer(crash, 0);
    return {};
  });
  const replies = client.call("MULTI", ...range(count).map(() => "INCR a"), "EXEC", "GET a");
  expect((await run(replies)).at(-1)).toBe(`$${count}`);
  expect(ranAtCrash).toBeLessThan(count);
});

test("a reply of several megabytes to a write is repeated whole after a failover", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const holder = primary();
  const caller =
    otherThan(sim, holder).find(({ peer }) => peer.storeStats()[0].own.bytes === 0) ??
    otherThan(sim, holder)[0];
  const client = connect(caller);
  const value = range(300_000).join("_");
  await run(client.call(["SET", "large", value + value]));
  const reply = client.call("GETDEL large");
  const isDeleted = () => holder.peer.storeStats()[0].own.bytes < 1_000;
  while (!isDeleted()) await sim.runForAsync(0.1);
  sim.crash(holder);
  expect((await run(reply))[0] === `$${value}${value}`).toBe(true);
});

test("blocked clients are served in their order of arrival, across agents and after a failover", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const holder = primary();
  const [first, second] = otherThan(sim, holder);
  const popped = [];
  for (const member of [first, second, first]) {
    popped.push(connect(member).call("BLPOP jobs 0"));
    await sim.runForAsync(50);
  }
  await run(connect(holder).call("RPUSH jobs a b"));
  expect((await run(Promise.all(popped.slice(0, 2)))).map(([reply]) => reply[2])).toEqual([
    "$a",
    "$b",
  ]);
  sim.crash(holder);
  await run(connect(second).call("RPUSH jobs c"));
  expect(await run(popped[2], 500)).toEqual([["*", "$jobs", "$c"]]);
});

test("a transaction pops its own item, although another client is blocked on the list", async () => {
  const { sim, run, connect } = await startAgents(1);
  void connect().call("BLPOP jobs 0");
  await sim.runForAsync(50);
  const replies = await run(connect().call("MULTI", "RPUSH jobs a", "BLPOP jobs 0", "EXEC"));
  expect(replies.at(-1)).toEqual(["*", ":1", ["*", "$jobs", "$a"]]);
});

test("nothing is popped for a client whose agent has died, and the next client gets the item", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const [dying, staying] = otherThan(sim, primary());
  void connect(dying).call("BRPOP jobs 0");
  await sim.runForAsync(50);
  const popped = connect(staying).call("BRPOP jobs 0");
  await sim.runForAsync(50);
  sim.killHost(dying);
  await run(connect(staying).call("LPUSH jobs a"));
  expect(await run(popped, 1_000)).toEqual([["*", "$jobs", "$a"]]);
});

test("INFO names the primary at every agent", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  for (const member of sim.running)
    expect(await run(connect(member).call("INFO server"))).toEqual([
      expect.stringContaining(`gossip_primary:${primary().address}\r`),
    ]);
});

test("the clients that send INFO at once share their requests to the other agents", async () => {
  const { sim, run, connect, servicesOf } = await startAgents(3);
  const ask = vi.spyOn(servicesOf(sim.peer(0)).roster, "ask");
  const replies = await run(Promise.all(range(100).map(() => connect().call("INFO"))));
  expect(replies.filter(([text]) => text.includes("connected_clients:100"))).toHaveLength(100);
  expect(ask.mock.calls.length).toBeLessThan(10);
});

test("a blocked client sends nothing while it waits, and gets a null at its timeout", async () => {
  const { sim, run, connect } = await startAgents(2);
  const callCount = () => sim.peer(1).peer.storeStats()[0].calls.durations.count;
  const waits = range(20).map(() => connect(sim.peer(1)).call("BZPOPMIN jobs 10"));
  await sim.runForAsync(100);
  const before = callCount();
  await sim.runForAsync(9_000);
  expect(callCount() - before).toBeLessThan(5);
  expect(await run(Promise.all(waits), 1_000)).toEqual(waits.map(() => ["_*"]));
});

test.each(["crash", "leave", "pause"])(
  "subscribers get every message in one order, and stay connected, through a %s of the primary",
  async (incident) => {
    const { sim, run, connect, primary } = await startAgents(3);
    const holder = primary();
    const others = otherThan(sim, holder);
    const subscribers = others.map((member) => connect(member));
    await run(Promise.all(subscribers.map((each) => each.call("SUBSCRIBE news"))));
    const publishers = others.map((member) => connect(member));
    const published = [];
    for (const index of range(30)) {
      published.push(...publishers.map((each, at) => each.call(`PUBLISH news ${at}:${index}`)));
      await sim.runForAsync(2);
      if (index === 10) sim[incident](holder);
    }
    await run(Promise.all(published));
    await sim.runForAsync(1_000);
    expect(new Set(subscribers[0].pushed).size).toBe(60);
    expect(subscribers[1].pushed).toEqual(subscribers[0].pushed);
    expect(subscribers.map(({ pushed, isClosed }) => [pushed.length, isClosed])).toEqual([
      [60, false],
      [60, false],
    ]);
  },
);

test.each([
  [5_000, ["news 1"], false],
  [60_000, [], true],
])(
  "after a cut of %i ms, a subscriber gets the messages %j, or is closed (%s)",
  async (cutMs, messages, isClosed) => {
    const { sim, run, connect, primary } = await startAgents(3);
    const [member] = otherThan(sim, primary());
    const subscriber = connect(member);
    await run(subscriber.call("SUBSCRIBE news"));
    sim.partition([member], otherThan(sim, member));
    await run(connect(primary()).call("PUBLISH news 1"));
    await sim.runForAsync(cutMs);
    sim.heal();
    await sim.runForAsync(30_000);
    expect([subscriber.pushed, subscriber.isClosed]).toEqual([messages, isClosed]);
  },
);

test("a subscriber that was cut off for 22 s gets a message from the last seconds of the cut", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const [member] = otherThan(sim, primary());
  const subscriber = connect(member);
  await run(subscriber.call("SUBSCRIBE news"));
  sim.partition([member], otherThan(sim, member));
  await sim.runForAsync(22_000);
  await run(connect(primary()).call("PUBLISH news 1"));
  sim.heal();
  await sim.runForAsync(30_000);
  expect([subscriber.pushed, subscriber.isClosed]).toEqual([["news 1"], false]);
});

test("sharded and ordinary channels of one name keep their messages apart", async () => {
  const { sim, run, connect } = await startAgents(1);
  const subscribers = [connect(), connect(), connect()];
  for (const [index, command] of ["SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE news"].entries())
    await run(subscribers[index].call(command));
  await run(connect().call("SPUBLISH news sharded", "PUBLISH news ordinary"));
  await sim.runForAsync(50);
  expect(subscribers.map(({ pushed }) => pushed)).toEqual([
    ["news ordinary"],
    ["n* news ordinary"],
    ["news sharded"],
  ]);
});

test("the primary frees the messages that all subscribers have", async () => {
  const { sim, run, connect, primary, bytes } = await startAgents(3);
  const subscribers = sim.peers.map((member) => connect(member));
  await run(Promise.all(subscribers.map((each) => each.call("SUBSCRIBE news"))));
  const publisher = connect(primary());
  for (const _ of range(100)) await run(publisher.call(["PUBLISH", "news", "m".repeat(40_000)]));
  await sim.runForAsync(10);
  expect(subscribers.map(({ pushed }) => pushed.length)).toEqual([100, 100, 100]);
  expect(bytes()).toBeLessThan(1_000_000);
});

test.each([false, true])(
  "the primary keeps the messages of a subscriber that is cut off (after a failover: %s)",
  async (hasFailover) => {
    const { sim, run, connect, primary } = await startAgents(5);
    const member = sim.peers.find(
      ({ peer }) => peer.storeStats()[0].own.bytes === 0 && peer !== primary().peer,
    );
    const subscriber = connect(member);
    await run(subscriber.call("SUBSCRIBE news"));
    sim.partition([member], otherThan(sim, member));
    if (hasFailover) sim.crash(primary());
    const publisher = connect(sim.running.find((each) => each !== member));
    for (const _ of range(20)) await run(publisher.call(["PUBLISH", "news", "m".repeat(40_000)]));
    await sim.runForAsync(3_000);
    sim.heal();
    await sim.runForAsync(10_000);
    expect([subscriber.pushed.length, subscriber.isClosed]).toEqual([20, false]);
  },
);

test("an unconfirmed SUBSCRIBE receives a message that another client publishes in response to a later command", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const [member] = otherThan(sim, primary());
  const [listener, producer, worker] = [connect(member), connect(member), connect(primary())];
  const changes = range(100).flatMap((task) => [`SUBSCRIBE ${task}`, `UNSUBSCRIBE ${task - 1}`]);
  const confirmed = listener.call(...changes, "PING");
  await run(producer.call("LPUSH tasks 99").then(() => worker.call("PUBLISH 99 done")));
  const replies = await run(confirmed);
  expect(replies.slice(-2)).toEqual([
    ["*", "$unsubscribe", "$98", ":1"],
    ["*", "$pong", "$"],
  ]);
  await sim.runForAsync(100);
  expect(listener.pushed).toEqual(["99 done"]);
});

test("a key's expiry is announced once and on time, also by the next primary", async () => {
  const { sim, run, connect, primary } = await startAgents(3, { notifications: "Ex" });
  const holder = primary();
  const listener = connect(otherThan(sim, holder)[0]);
  await run(listener.call("SUBSCRIBE __keyevent@0__:expired"));
  await run(connect(holder).call("SET soon 1 PX 500", "SET late 1 EX 100"));
  await sim.runForAsync(600);
  expect(listener.pushed).toEqual(["__keyevent@0__:expired soon"]);
  sim.crash(holder);
  await sim.runForAsync(99_000);
  expect(listener.pushed).toHaveLength(1);
  await sim.runForAsync(500);
  expect(listener.pushed.slice(1)).toEqual(["__keyevent@0__:expired late"]);
});

test("a script's digest and a watch of an existing key survive a failover", async () => {
  const { sim, run, connect, primary } = await startAgents(3);
  const holder = primary();
  const client = connect(otherThan(sim, holder)[0]);
  const [sha] = await run(connect(holder).call(["SCRIPT", "LOAD", "return 7"], "SET a 1"));
  await run(client.call("WATCH a"));
  sim.crash(holder);
  expect((await run(client.call("MULTI", `EVALSHA ${sha.slice(1)} 0`, "EXEC"))).at(-1)).toEqual([
    "*",
    ":7",
  ]);
});

test("deleted, expired and flushed keys leave no record behind", async () => {
  const { sim, run, connect, bytes } = await startAgents(2);
  const client = connect();
  const members = range(3_000);
  await run(
    client.call(
      ["SADD", "deleted", ...members],
      ["RPUSH", "expiring", ...members],
      "PEXPIRE expiring 10",
      "DEL deleted",
    ),
  );
  await sim.runForAsync(100);
  // Only the receipt of the last batch is left.
  expect(bytes()).toBeLessThan(150);
  await run(
    client.call(
      ["MSET", ...range(25_000).flatMap((key) => [key, 1])],
      "SELECT 1",
      "SET kept 1",
      "SELECT 0",
    ),
  );
  expect(await run(client.call("FLUSHDB", "DBSIZE", "SET new 1", "DBSIZE"))).toEqual([
    "+OK",
    ":0",
    "+OK",
    ":1",
  ]);
  expect(bytes()).toBeLessThan(1_000);
});

testEach({ quick: [10], slow: [1] })(
  "a truncated journal restores only whole transactions (steps of %i bytes)",
  async (step) => {
    const { sim, run, connect, restart } = await startAgents(1, {
      peerOptions: { dataDir: "disk" },
    });
    const member = sim.peer(0);
    const journalOf = (disk) => [...disk.files].findLast(([name]) => name.endsWith(".journal"))[1];
    await run(connect().call("MSET a 0 b 0"));
    const start = Buffer.concat(journalOf(member.files).chunks).length;
    for (const _ of range(2)) await run(connect().call("MULTI", "INCR a", "DECR b", "EXEC"));
    sim.crash(member);
    const full = member.files.clone();
    const whole = Buffer.concat(journalOf(full).chunks);
    const seen = new Set();
    for (let length = start; length < whole.length + step; length += step) {
      member.files = full.clone();
      journalOf(member.files).chunks.splice(0, Infinity, whole.subarray(0, length));
      await run(restart(member));
      seen.add(String(await run(connect().call("MGET a b"))));
      sim.crash(member);
    }
    expect([...seen]).toEqual(["*,$0,$0", "*,$1,$-1", "*,$2,$-2"]);
  },
);

test("the last agent's warning counts the lost keys as Redis does, and not their pages", async () => {
  const logger = new RecordingLogger();
  const { sim, run, connect } = await startAgents(1, { peerOptions: { logger } });
  await run(connect().call("SET a b", ["RPUSH", "list", ...range(2_000)]));
  await run(sim.peer(0).peer.leave());
  expect(logger.messages).toContainEqual(expect.stringMatching(/: 2 keys are lost.*the store\.$/));
});
