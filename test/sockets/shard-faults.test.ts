// Tests shards and singletons when a process stalls, a callback hangs, or a member leaves.

import type { Peer } from "gossip";
import { expect, onTestFinished, test, vi } from "vitest";
import { Registry } from "../../src/registry/core/registry.js";
import { fork } from "../support/child.js";
import { counters, fault, openAt } from "../support/counters.js";
import { eventually } from "../support/eventually.js";
import { errorOf, startCluster, startPeer } from "../support/peers.js";
import { needsPosix } from "../support/platform.js";

const never = () => new Promise<never>(() => {});

/**
 * Cordons the peer and registers it as a candidate for the test's shards. The peer gets no shard until it is
 * uncordoned.
 */
async function standBy(peer: Peer, options = {}) {
  await peer.cordon();
  const host = counters(peer, { count: 1, ...options });
  await eventually(() => expect(peer.shardStats()[0]?.candidates).toHaveLength(2));
  return host;
}

test("a member that was declared failed during a stall closes its shard when it resumes, without running any handler", {
  tags: "slow",
}, async () => {
  needsPosix("SIGSTOP");
  const [successor] = await startCluster(2, { probeTimeoutMs: 500, whenSplit: "continue" });
  await using holder = fork(new URL("stalling-holder.js", import.meta.url), [successor.address]);
  await holder.lines.next((line) => line === "open");
  const { shards } = await standBy(successor);
  holder.send("stall");
  await eventually(() => expect(successor.members().size).toBe(2));
  successor.uncordon();
  expect(await shards.request("key", "add")).toBe(1);
  // Cordon the new holder (`successor`), so that placement has no reason to take the shard from the old holder. If the
  // old holder still closes the shard when it resumes, its stall is the only possible cause.
  await successor.cordon();
  holder.kill("SIGCONT");
  await holder.messages.next();
  expect(holder.stdout.split("\n").slice(0, 2)).toEqual(["open", "close conflict"]);
});

test("a shard handler that hangs fails its own request, and the shard's state is still handed over to the next holder", async () => {
  const [a, b] = await startCluster(2);
  const { shards, errors } = counters(a, { count: 1, timeoutMs: 1_000 });
  const started = vi.fn(never);
  shards.handle("hang", {}, started);
  await shards.request("key", "add");
  const hanging = errorOf(shards.request("key", "hang", 1, { timeoutMs: 60_000 }));
  await eventually(() => expect(started).toHaveBeenCalled());
  const next = await standBy(b);
  b.uncordon();
  await shards.stop();
  expect(await next.shards.request("key", "add")).toBe(2);
  expect(errors).toEqual([fault("SHARD_FAILED", "a handler did not finish")]);
  expect((await hanging).message).toContain("the shard closed before the handler finished");
  expect(started.mock.calls[0][2].signal.aborted).toBe(true);
});

test("a shutdown that runs out of time hands a shard over without waiting for its hanging handler", async () => {
  const [a, b] = await startCluster(2);
  const { shards } = counters(a, { count: 1, timeoutMs: 600_000 });
  const started = vi.fn(never);
  shards.handle("hang", {}, started);
  await shards.request("key", "add");
  const hanging = errorOf(shards.request("key", "hang", 1, { timeoutMs: 60_000 }));
  await eventually(() => expect(started).toHaveBeenCalled());
  const next = await standBy(b);
  b.uncordon();
  a.runtime.features.shards.abandonHandlers();
  await shards.stop();
  expect(await next.shards.request("key", "add")).toBe(2);
  await Promise.all([a.stop(), hanging]);
});

test.each([
  ["disk is full", () => Promise.reject(new Error("disk is full"))],
  ["it must return a Uint8Array", () => "text"],
])(
  'after a shard\'s close callback fails with "%s", the next holder opens the shard without state',
  async (text, close) => {
    const [a, b] = await startCluster(2);
    const { shards, errors } = counters(a, { count: 1, close: close as never });
    await shards.request("key", "add");
    const next = await standBy(b);
    b.uncordon();
    await a.leave();
    expect(await next.shards.request("key", "add")).toBe(1);
    expect(errors).toEqual([fault("SHARD_FAILED", `nothing is handed over: ${text}`)]);
  },
);

test("peer.stop() reports the lost state of all its shards in a single STATE_LOST error", async () => {
  const peer = await startPeer();
  const { errors } = counters(peer, { count: 2 });
  await openAt(peer, 2);
  await peer.stop();
  expect(errors).toEqual([fault("STATE_LOST", "shard 0, 1: the state is lost")]);
});

test("without onError, a shard error goes to the logger, or becomes a process warning if there is no logger", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const logger = { debug() {}, info() {}, warn() {}, error: vi.fn() };
  for (const options of [{ logger }, { logger: undefined }]) {
    const peer = await startPeer(options);
    counters(peer, { count: 1, onError: undefined });
    await openAt(peer, 1);
    await peer.leave();
  }
  expect(logger.error.mock.calls).toMatchObject([[{ code: "STATE_LOST" }, expect.any(String)]]);
  expect(warn.mock.calls).toEqual([[fault("STATE_LOST", "no other member")]]);
});

test("a shard request's error mentions the cordon if the only member that could hold the shard is cordoned", async () => {
  const peer = await startPeer();
  await peer.cordon();
  const { shards } = counters(peer);
  await eventually(() => expect(peer.shardStats()).toHaveLength(1));
  expect(await errorOf(shards.request("key", "add", 1, { timeoutMs: 10 }))).toEqual(
    fault("NOT_OWNER", "cordoned"),
  );
});

test("a singleton that ignores its abort signal is reported as failed, and does not block peer.leave()", async () => {
  const peer = await startPeer();
  const onError = vi.fn();
  const job = peer.singleton("job", never, { timeoutMs: 200, onError });
  await eventually(() => expect(job.isRunning).toBe(true));
  await peer.leave();
  expect(onError.mock.calls).toEqual([[fault("SHARD_FAILED", "did not end after its signal")]]);
});

test("a member gives up its shards to another member when its registry is too full to record that it holds them", async () => {
  const [a, b] = await startCluster(2);
  const { set } = Registry.prototype;
  const spy = vi.spyOn(Registry.prototype, "set").mockImplementation(function (
    this: Registry,
    table,
    key,
    value,
    now,
  ) {
    // Simulate a full registry: an oversized entry causes the same error as exceeding the total size.
    const isRefused = Buffer.from(value).includes('"open"');
    set.call(this, table, key, isRefused ? new Uint8Array(2 ** 21) : value, now);
  });
  onTestFinished(() => spy.mockRestore());
  const { errors } = counters(a);
  await eventually(() =>
    expect(errors[0]).toEqual(fault("REGISTRY_FULL", "no candidate any more")),
  );
  spy.mockRestore();
  counters(b);
  await openAt(b, 16);
  expect(a.stats().shardsOpen).toBe(0);
});

test("a running request handler can still send requests to key owners and shards while peer.leave() waits for that handler to finish", async () => {
  const [leaver, other] = await startCluster(2);
  for (const peer of [leaver, other]) peer.handle("who", {}, () => peer.address);
  counters(other, { count: 1 });
  const { shards } = await standBy(leaver);
  leaver.uncordon();
  const keys = Array.from({ length: 64 }, (_, index) => `key-${index}`);
  const ownersAt = (peer: Peer) => keys.map((key) => peer.owner(key)?.address);
  await eventually(() => {
    expect(new Set(ownersAt(leaver))).toEqual(new Set([leaver.address, other.address]));
    expect(ownersAt(other)).toEqual(ownersAt(leaver));
  });
  const owners = ownersAt(other);
  leaver.handle("work", {}, async () => {
    void leaver.leave();
    await eventually(() => expect(() => leaver.uncordon()).toThrow("leaving"));
    const answers = await Promise.all(keys.map((key) => leaver.requestOwner(key, "who")));
    return [answers, await shards.request("key", "add")];
  });
  expect(await other.request(leaver.address, "work")).toEqual([owners, 1]);
  await leaver.leave();
  expect((await errorOf(leaver.requestOwner("key", "who"))).code).toBe("STOPPED");
});
