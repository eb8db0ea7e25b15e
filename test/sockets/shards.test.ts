// Tests shards and singletons over real gRPC on loopback.

import type { Peer, StoredLease } from "gossip";
import { expect, test } from "vitest";
import { counters, fault, openAt } from "../support/counters.js";
import { eventually } from "../support/eventually.js";
import { memoryLease } from "../support/memory-lease.js";
import { errorOf, startCluster, startPeer } from "../support/peers.js";

const KEYS = Array.from({ length: 64 }, (_, index) => `key-${index}`);

test("no shard request is lost or applied twice while members join, are cordoned and leave", async () => {
  const [client, a, b, c] = (await startCluster(4)) as [Peer, Peer, Peer, Peer];
  const sender = client.shards("counters", { count: 16 });
  const hosts = [counters(a)];
  let isDone = false;
  const load = KEYS.map(async (key) => {
    for (let sent = 1; !isDone; sent += 1) expect(await sender.request(key, "add")).toBe(sent);
  });
  await openAt(a, 16);
  hosts.push(counters(b), counters(c));
  await eventually(() => expect(a.stats().shardsOpen).toBeLessThan(16));
  await a.cordon();
  expect(a.stats().shardsOpen).toBe(0);
  await b.leave();
  await openAt(c, 16);
  isDone = true;
  await Promise.all(load);
  expect(hosts.flatMap(({ errors }) => errors)).toEqual([]);
  await eventually(() =>
    expect(client.shardStats()[0]?.holders.map(({ address }) => address)).toEqual(
      Array(16).fill(c.address),
    ),
  );
  expect(client.shardStats()[0]?.moves).toBeGreaterThanOrEqual(16);
});

test("after its holder crashes, a shard is opened without state", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  const { shards } = counters(a, { count: 1 });
  await shards.request("key", "add");
  const other = counters(b, { count: 1 }).shards;
  await b.cordon();
  await eventually(() => expect(other.holder("key")).toBe(a.address));
  await other.request("key", "add");
  await a.stop();
  b.uncordon();
  expect(await other.request("key", "add", undefined, { idempotent: true })).toBe(1);
});

test("a shard's state of 1 MB is handed over intact, and state above 64 MiB is reported as an error and not handed over", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  const state = Buffer.alloc(1_000_003, "abcdefg");
  const [got, errors]: [unknown[], unknown[]] = [[], []];
  const close = (_: unknown, shard: number) =>
    shard === 0 ? state : new Uint8Array(64 * 2 ** 20 + 1);
  const first = a.shards("big", {
    count: 2,
    open: () => 0,
    close,
    onError: (error) => errors.push(error),
  });
  await openAt(a, 2);
  b.shards("big", {
    count: 2,
    onError: (error) => errors.push(error),
    open: (shard, bytes) => (got[shard] = bytes && state.equals(bytes)),
  });
  await eventually(() => expect(a.shardStats()[0]?.candidates).toHaveLength(2));
  await first.stop();
  await openAt(b, 2);
  expect(got).toEqual([true, undefined]);
  expect(errors).toEqual([
    fault(
      "SHARD_FAILED",
      "shard 1: close failed, so nothing is handed over: it returned 67108865 bytes",
    ),
  ]);
});

test("the last holder of shards reports STATE_LOST when it leaves with no other member to hand the state to", async () => {
  const peer = await startPeer();
  const { errors } = counters(peer, { count: 2 });
  await openAt(peer, 2);
  await peer.cordon();
  expect(peer.stats().shardsOpen).toBe(2);
  await peer.leave();
  expect(errors).toEqual([
    fault("STATE_LOST", "shard 0, 1: the state is lost, because no other member"),
  ]);
});

test.each([
  ["no database", () => Promise.reject(new Error("no database"))],
  ["longer than 20 ms", () => new Promise<never>(() => {})],
])(
  "a member reports and retries a shard's open callback that fails, and includes the failure in callers' errors (failure: %s)",
  async (text, broken) => {
    const peer = await startPeer();
    let isBroken = true;
    const { shards, errors } = counters(peer, {
      count: 1,
      timeoutMs: 20,
      open: () => (isBroken ? broken() : {}),
    });
    await eventually(() => expect(errors[0]).toEqual(fault("SHARD_FAILED", text)));
    expect(await errorOf(shards.request("key", "add", 1, { timeoutMs: 10 }))).toEqual(
      fault("NOT_OWNER", text),
    );
    isBroken = false;
    expect(await shards.request("key", "add")).toBe(1);
  },
);

test("a shard's close callback that hangs is reported, and does not block peer.leave()", async () => {
  const peer = await startPeer();
  const { errors } = counters(peer, {
    count: 1,
    timeoutMs: 200,
    close: () => new Promise(() => {}),
  });
  await openAt(peer, 1);
  await peer.leave();
  expect(errors).toEqual([fault("SHARD_FAILED", "close failed")]);
});

test("a member that opens shards with a different count reports the mismatch, and gets the shards after the other member has left", async () => {
  const [a, b] = (await startCluster(2)) as [Peer, Peer];
  counters(a);
  await openAt(a, 16);
  const { shards, errors } = counters(b, { count: 8 });
  await eventually(() =>
    expect(errors[0]).toEqual(fault("INVALID_OPTION", "count is 8 here and 16")),
  );
  expect(await errorOf(shards.request("key", "add"))).toEqual(
    fault("INVALID_OPTION", "use one count"),
  );
  await a.leave();
  await openAt(b, 8);
});

test("invalid uses of shards and singletons are refused with an explanation", async () => {
  const peer = await startPeer();
  const client = peer.shards("none", { count: 4 });
  expect(await errorOf(client.request("key", "add", 1, { timeoutMs: 10 }))).toEqual(
    fault("NOT_OWNER", "no candidate"),
  );
  expect(() => client.handle("add", {}, () => {})).toThrow("pass open");
  expect(() => peer.shards("none", { count: 0 })).toThrow("count is 0");
  expect(() => peer.shards("", { count: 1 })).toThrow("the name");
  expect(() => peer.singleton("job", () => {}, { lease: {} as never })).toThrow("read and write");
  peer.singleton("job", () => {});
  expect(() => peer.singleton("job", () => {})).toThrow("already runs");
});

test("a singleton does not move when more members register it, and ends at its old member before it starts at a new member", async () => {
  const peers = await startCluster(3);
  const log: string[] = [];
  const start = (peer: Peer) =>
    peer.singleton("job", async ({ signal }) => {
      log.push(`start ${peer === peers[0]}`);
      await new Promise((resolve) =>
        signal.addEventListener("abort", () => setTimeout(resolve, 20)),
      );
      log.push("end");
    });
  const job = start(peers[0]);
  await eventually(() => expect(job.isRunning).toBe(true));
  for (const peer of peers.slice(1)) start(peer);
  await eventually(() => expect(peers[0].shardStats()[0]?.candidates).toHaveLength(3));
  await job.stop();
  await eventually(() => expect(log).toEqual(["start true", "end", "start false"]));
});

test("a singleton that throws is reported, and restarts with a higher fencing token", async () => {
  const peer = await startPeer();
  const [tokens, errors]: [number[], unknown[]] = [[], []];
  const options = {
    lease: memoryLease(new Map()),
    onError: (error: unknown) => errors.push(error),
  };
  peer.singleton(
    "job",
    ({ token }) => (tokens.push(token) < 3 ? Promise.reject(new Error("boom")) : 0),
    options,
  );
  await eventually(() => expect(tokens.slice(0, 3)).toEqual([1, 2, 3]));
  expect(errors[0]).toEqual(fault("SHARD_FAILED", "boom"));
});

test("a member aborts its singleton when its lease renewal hangs, and does so before a member of another cluster takes over the lease", async () => {
  const [a, b] = [await startPeer(), await startPeer()];
  const records = new Map<string, StoredLease>();
  const [log, errors]: [string[], unknown[]] = [[], []];
  let isHanging = false;
  const start = (peer: Peer, gate?: () => unknown) =>
    peer.singleton(
      "job",
      ({ signal, token }) => {
        log.push(`start ${token}`);
        signal.addEventListener("abort", () => log.push(`abort ${token}`));
      },
      { lease: memoryLease(records, gate), onError: (error) => errors.push(error) },
    );
  start(a, () => isHanging && new Promise(() => {}));
  await eventually(() => expect(log).toEqual(["start 1"]));
  isHanging = true;
  start(b);
  await eventually(() => expect(log.slice(0, 3)).toEqual(["start 1", "abort 1", "start 2"]));
  await eventually(() =>
    expect(errors).toContainEqual(fault("LEASE_FAILED", "could not be renewed in time")),
  );
});
