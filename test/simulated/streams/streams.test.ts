// Tests `gossip/streams` in the simulator.

import { GossipError } from "gossip";
import { resumableStreams } from "gossip/streams";
import { expect, test, vi } from "vitest";
import { pack, READ, unpack } from "../../../src/adapters/streams/messages.js";
import { readAll, start, tokens } from "./cluster.js";

const MIB = 2 ** 20;
const NEVER = new Promise(() => {});

async function* of(...chunks) {
  yield* chunks;
}

async function* thenSilent(...chunks) {
  yield* chunks;
  await NEVER;
}

test("every member reads a stream from any position, while it runs and until ttlMs after its end", async () => {
  const { sim, all, run, counting } = await start({ optionsOf: (index) => ({ hold: index < 2 }) });
  const readers = () => Promise.all(all.map((each, after) => readAll(each.read("a", { after }))));
  const expected = [0, 1, 2].map((after) => ({ chunks: tokens(after, 30) }));
  expect(await run(all[2].start("a", counting(30)))).toBe(true);
  expect(await run(all[0].start("a", counting(1)))).toBe(false);
  expect(await run(readers())).toEqual(expected);
  expect(await run(all[0].start("a", counting(1)))).toBe(false);
  expect(await run(readers())).toEqual(expected);
  await sim.runForAsync(300_000);
  expect(await run(readers())).toEqual([undefined, undefined, undefined]);
});

test("a chunk may be larger than a message and than a value of the store", async () => {
  const { all, run } = await start();
  const chunks = ["a", "é".repeat(MIB), "z"];
  await run(all[0].start("a", () => thenSilent(...chunks)));
  const live = readAll(all[1].read("a"));
  await run(all[2].stop("a"));
  expect(await run(live)).toEqual({ chunks });
  expect(await run(readAll(all[2].read("a")))).toEqual({ chunks });
});

test("an idle stream outlives ttlMs and its claim, and ends normally when another member stops it", async () => {
  const { sim, all, run } = await start({ optionsOf: () => ({ ttlMs: 1_000 }) });
  const [cancel, onAbort] = [vi.fn(), vi.fn()];
  const produce = ({ signal }) => {
    signal.addEventListener("abort", onAbort);
    return new ReadableStream({ start: (controller) => controller.enqueue("first"), cancel });
  };
  await run(all[0].start("a", produce));
  const read = readAll(all[1].read("a"));
  await sim.runForAsync(90_000);
  expect(await run(all[2].stop("a"))).toBe(true);
  expect(await run(read)).toEqual({ chunks: ["first"] });
  expect([cancel, onAbort].map(({ mock }) => mock.calls.length)).toEqual([1, 1]);
  expect(await run(all[2].stop("a"))).toBe(false);
});

test.each([
  ["throws", /handler-failed.*no model/, () => Promise.reject(new Error("no model"))],
  ["yields an object", /handler-failed.*string or a Uint8Array/, () => ({})],
  ["exceeds its limit", /refused.*maxStreamBytes/, () => "1234567"],
])("if a producer %s, readers get an error after the chunks so far", async (_, error, last) => {
  const { all, run, logger } = await start({ optionsOf: () => ({ maxStreamBytes: 10 }) });
  let signal: AbortSignal;
  const produce = async function* (context) {
    ({ signal } = context);
    yield* ["one", "2", last()];
  };
  await run(all[0].start("a", produce));
  const failure = expect.stringMatching(error);
  for (const streams of all)
    expect(await run(readAll(streams.read("a")))).toEqual({ chunks: ["one", "2"], failure });
  expect(signal.aborted).toBe(true);
  expect(logger.messages.join()).toContain('a stream of "streams" failed');
});

test("the running streams of a peer share one memory limit, and release their bytes when they end", async () => {
  const { sim, all, run } = await start();
  const { usage } = sim.peer(0).peer.runtime[Symbol.for("gossip.streams")].own;
  const others = 256 * MIB - 100;
  usage.bytes = others;
  await run(all[0].start("a", () => thenSilent("x".repeat(60))));
  await run(all[0].start("b", () => of("x".repeat(60))));
  expect((await run(readAll(all[1].read("b")))).failure).toMatch(/refused.*add replicas/);
  await run(all[0].stop("a"));
  await run(readAll(all[0].read("a")));
  expect(usage.bytes).toBe(others);
});

test.each([
  ["crashes", "member-failed", true, (sim) => sim.crash(sim.peer(0))],
  ["leaves", "member-left", false, (sim) => void sim.peer(0).peer.leave()],
])(
  "if a producer's member %s, readers get %s, and the id is free: %s",
  async (_, reason, isFree, end) => {
    const { sim, all, run } = await start();
    await run(all[0].start("a", () => thenSilent("one")));
    const read = readAll(all[1].read("a"));
    await sim.runForAsync(100);
    end(sim);
    const failure = expect.stringContaining(`REQUEST_FAILED ${reason}`);
    expect(await run(read)).toEqual({ chunks: ["one"], failure });
    await sim.runForAsync(70_000);
    expect(await run(readAll(all[2].read("a")))).toEqual({
      chunks: isFree ? [] : ["one"],
      failure,
    });
    expect(await run(all[2].start("a", () => of("anew")))).toBe(isFree);
  },
);

test("a slow reader of a crashed producer fails, and does not continue with the stream that has taken the id", async () => {
  const { sim, all, run } = await start();
  await run(all[0].start("a", () => thenSilent("old")));
  const stream = await run(all[1].read("a"));
  const reader = stream.getReader();
  expect(await run(reader.read())).toMatchObject({ value: "old" });
  reader.releaseLock();
  sim.crash(sim.peer(0));
  await sim.runForAsync(10_000);
  await run(all[2].start("a", () => of("new", "answer")));
  expect(await run(readAll(all[2].read("a")))).toEqual({ chunks: ["new", "answer"] });
  const failure = expect.stringContaining("member-failed");
  expect(await run(readAll(stream))).toEqual({ chunks: [], failure });
});

test("resuming a specific run fails once a newer run has taken the stream's id", async () => {
  const { sim, all, run } = await start();
  await run(all[0].start("a", () => thenSilent("old")));
  const old = await run(all[1].read("a"));
  sim.crash(sim.peer(0));
  await run(all[2].start("a", () => of("new", "answer")));
  const current = await run(all[2].read("a"));
  const resume = (stream) => run(readAll(all[1].read("a", { after: 1, run: stream.run })));
  const failure = expect.stringContaining("REQUEST_FAILED member-failed");
  expect(await resume(old)).toEqual({ chunks: [], failure });
  expect(await resume(current)).toEqual({ chunks: ["answer"] });
});

test("a cancelled reader stops waiting for a silent producer", async () => {
  const { sim, all, run } = await start({ peers: 1 });
  await run(all[0].start("a", () => thenSilent()));
  const { own } = sim.peer(0).peer.runtime[Symbol.for("gossip.streams")];
  const { onNews } = own.find(JSON.stringify(["streams", "a"]));
  const reader = (await run(all[0].read("a"))).getReader();
  void reader.read();
  await sim.runForAsync(20);
  expect(onNews.size).toBe(1);
  await run(reader.cancel());
  expect(onNews.size).toBe(0);
});

test("two differently named stream sets of one peer can each run a stream with the same id", async () => {
  const { sim, all, run } = await start({ peers: 1 });
  const other = resumableStreams(sim.peer(0).peer, { name: "other" });
  await run(all[0].start("a", () => thenSilent("first")));
  expect(await run(other.read("a"))).toBeUndefined();
  expect(await run(other.start("a", () => of("second")))).toBe(true);
  expect(await run(readAll(other.read("a")))).toEqual({ chunks: ["second"] });
});

test("a paused producer that returns does not overwrite the stream that has taken its id", async () => {
  const { sim, all, run, counting } = await start();
  await run(all[0].start("a", counting(100)));
  sim.pause(sim.peer(0));
  await sim.runForAsync(15_000);
  expect(await run(all[1].start("a", () => of("anew")))).toBe(true);
  sim.resume(sim.peer(0));
  await sim.runForAsync(15_000);
  for (const streams of all)
    expect(await run(readAll(streams.read("a")))).toEqual({ chunks: ["anew"] });
});

test.each([
  ["two members", 2],
  ["the producer alone", 1],
])(
  "streams that end while a split cuts off %s can be read in full after the split heals",
  async (_, sideSize) => {
    const { sim, all, run } = await start({ peers: 4 });
    const ids = tokens(0, 20);
    await sim.runForAsync(15_000);
    await run(Promise.all(ids.map((id) => all[0].start(id, () => thenSilent(id)))));
    sim.partition(sim.peers.slice(0, sideSize), sim.peers.slice(sideSize));
    await sim.runForAsync(12_000);
    for (const id of ids) void all[0].stop(id);
    // The writes of a member that is alone time out meanwhile.
    await sim.runForAsync(28_000);
    sim.heal();
    await sim.runForAsync(15_000);
    sim.crash(sim.peer(0));
    const reads = await run(Promise.all(ids.map((id) => readAll(all[3].read(id)))));
    expect(reads).toEqual(ids.map((id) => ({ chunks: [id] })));
  },
);

test("a stream's final write is retried for as long as its store is unavailable", async () => {
  const { sim, all, run } = await start();
  await run(all[0].start("a", () => thenSilent("whole")));
  const prototype = Object.getPrototypeOf(sim.peer(0).peer.store("other"));
  const unavailable = new GossipError("NOT_OWNER", "the shard is closed");
  const writes = vi.spyOn(prototype, "set").mockRejectedValue(unavailable);
  await run(all[0].stop("a"));
  await sim.runForAsync(7_000);
  writes.mockRestore();
  await sim.runForAsync(3_000);
  sim.crash(sim.peer(0));
  await sim.runForAsync(3_000);
  expect(await run(readAll(all[2].read("a")))).toEqual({ chunks: ["whole"] });
});

test("a stream's final write does not overwrite a new stream that has just taken its id", async () => {
  const { sim, all, run } = await start();
  await run(all[0].start("a", () => thenSilent("old")));
  const prototype = Object.getPrototypeOf(sim.peer(0).peer.store("other"));
  const { set } = prototype;
  using _writes = vi.spyOn(prototype, "set").mockImplementationOnce(async function (...call) {
    // The claim has vanished, and another member takes the id.
    await this.delete(call[0]);
    await all[1].start("a", () => of("anew"));
    await readAll(all[1].read("a"));
    return await set.apply(this, call);
  });
  await run(all[0].stop("a"));
  await sim.runForAsync(1_000);
  expect(await run(readAll(all[2].read("a")))).toEqual({ chunks: ["anew"] });
});

test("a full store evicts the oldest streams but not a running stream, and truncated reads fail", async () => {
  const { sim, all, run } = await start({ optionsOf: () => ({ maxBytes: 8 * MIB }) });
  const chunks = tokens(0, 3, "x".repeat(200_000));
  await run(all[0].start("running", () => thenSilent("one")));
  for (const id of tokens(0, 30)) {
    await run(all[1].start(id, () => of(...chunks)));
    await sim.runForAsync(500);
  }
  const reads = await run(Promise.all(tokens(0, 30).map((id) => readAll(all[2].read(id)))));
  const isWhole = reads.map((read) => read?.chunks.length === chunks.length);
  expect([isWhole[0], isWhole.at(-1)]).toEqual([false, true]);
  expect(reads.filter((read, index) => read && !isWhole[index] && !read.failure)).toEqual([]);
  expect(await run(all[2].stop("running"))).toBe(true);
});

test("a live reader gets all of a stream that its store cannot keep", async () => {
  const { all, run } = await start({ optionsOf: () => ({ maxBytes: MIB }) });
  const chunks = tokens(0, 10, "x".repeat(100_000));
  const { readable, writable } = new TransformStream();
  await run(all[0].start("a", () => readable));
  const read = readAll(await run(all[1].read("a")));
  await run(ReadableStream.from(chunks).pipeTo(writable));
  const { chunks: got, failure } = await run(read);
  expect([got.length, failure]).toEqual([chunks.length, undefined]);
});

test("a second resumableStreams call, even with a promise of the peer, shares the running streams", async () => {
  const { sim, all, run } = await start();
  await run(all[0].start("a", () => thenSilent("one")));
  const reloaded = resumableStreams(Promise.resolve(sim.peer(0).peer));
  expect(await run(reloaded.stop("a"))).toBe(true);
  expect(await run(readAll(reloaded.read("a")))).toEqual({ chunks: ["one"] });
});

test("reads of many streams at one member are batched into requests that fit the payload limit", async () => {
  const { sim, all, run, counting } = await start({ limits: { maxPayloadBytes: 1_024 } });
  const ids = tokens(0, 50);
  await run(Promise.all(ids.map((id) => all[0].start(id, counting(20)))));
  using requests = vi.spyOn(sim.peer(1).peer, "request");
  const reads = await run(Promise.all(ids.map((id) => readAll(all[1].read(id)))));
  expect(reads).toEqual(ids.map(() => ({ chunks: tokens(0, 20) })));
  expect(requests.mock.calls.length).toBeLessThan(100);
});

test("a large chunk travels without pauses between its pieces", async () => {
  const { sim, all, run } = await start({ peers: 2 });
  await run(all[0].start("a", () => thenSilent("x".repeat(MIB))));
  const reader = (await run(all[1].read("a"))).getReader();
  const onChunk = vi.fn();
  void reader.read().then(onChunk);
  // One piece in each period of 60 ms would take two seconds.
  for (let step = 0; step < 1_000; step += 1) await sim.runForAsync(1);
  expect(onChunk).toHaveBeenCalled();
});

test("readers get equal shares of a poll's response, and unused space goes to large backlogs", async () => {
  const { sim, all, run } = await start({ peers: 2, limits: { maxPayloadBytes: 2_000 } });
  const positions = [];
  for (const [id, size] of Object.entries({ a: 5_000, b: 5_000, c: 96 })) {
    await run(all[0].start(id, () => thenSilent("x".repeat(size))));
    positions.push([Number((await run(all[0].read(id))).run), 0]);
  }
  const answer = await run(sim.peer(1).peer.request(sim.peer(0).address, READ, pack(positions)));
  expect(unpack(answer).header).toEqual([[450], [450], [100]]);
});

test("bad ids, producers, positions and limits are refused", async () => {
  const { sim, all } = await start({ peers: 1 });
  const [streams] = all;
  const calls = [
    ...["", 7, "\ud83d", "x".repeat(1_001)].map((id) => streams.start(id, of)),
    ...[-1, 1.5, Number.NaN, "3"].map((after) => streams.read("a", { after })),
    streams.read("a", 3),
    streams.start("a", of()),
    streams.stop(undefined),
    (async () => resumableStreams(sim.peer(0).peer, { maxStreamBytes: 0 }))(),
  ];
  await Promise.all(
    calls.map((call) => expect(call).rejects.toMatchObject({ code: "INVALID_OPTION" })),
  );
});

test("a reader of another member's stream gets member-left when its own peer stops", async () => {
  const { sim, all, run, counting } = await start();
  await run(all[0].start("a", counting(1_000)));
  const read = readAll(await run(all[1].read("a")));
  await run(sim.peer(1).peer.stop());
  expect((await run(read)).failure).toContain("REQUEST_FAILED member-left");
});
