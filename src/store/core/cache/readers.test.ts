import { describe, expect, test } from "vitest";
import { Timers } from "../model/timers.js";
import { LEASE_WAIT_MS } from "./leases.js";
import { Readers } from "./readers.js";

/** Two keys of shard 0, and one of shard 1. */
const [KEY, NEIGHBOUR, DISTANT] = [2, 4, 1];

/** A link to a reader. `frames` has the revocations that it was sent. */
function link(isOwn = false) {
  const frames = [];
  return { isOwn, frames, send: (frame) => frames.push(frame) };
}

/** A holder of two shards. `revoked` has a shard's number for each key whose revocation has ended. */
function holder(isAtomic = false) {
  const context = {
    directory: { claimsOf: () => new Set(["self"]), hasShortTimeout: false },
    shardCount: 2,
    guard: { isHeapShort: false },
    timers: new Timers(),
    usage: { isAtomic },
  };
  const revoked = [];
  const readers = new Readers(context, (shard) => revoked.push(shard));
  /** Returns the link to a new reader, which gets a lease and the keys at time 0. */
  const readerOf = (...hashes) => {
    const channel = link();
    readers.renew(channel, 0);
    for (const hash of hashes) readers.grant(channel, hash, 0);
    return channel;
  };
  const runUntil = (endMs) => {
    const { timers } = context;
    while (timers.nextAtMs <= endMs) timers.fire(timers.nextAtMs);
  };
  const acknowledge = (channel) => readers.onRevoked(channel, channel.frames.at(-1).id);
  return { context, readers, revoked, readerOf, runUntil, acknowledge };
}

describe("a grant", () => {
  test("counts once for each reader and key, in the key's shard", () => {
    const { readers, readerOf } = holder();
    const reader = readerOf(KEY);
    expect([readers.grant(reader, KEY, 0), readers.grant(link(), KEY, 0)]).toEqual([true, true]);
    expect([readers.countIn(0), readers.countIn(1)]).toEqual([2, 0]);
    expect([readers.hasAny(0), readers.hasAny(1)]).toEqual([true, false]);
  });

  test.each([
    ["the heap is short", ({ guard }) => Object.assign(guard, { isHeapShort: true })],
    [
      "a failure timeout is short",
      ({ directory }) => Object.assign(directory, { hasShortTimeout: true }),
    ],
    [
      "two members claim the shard",
      ({ directory }) => Object.assign(directory, { claimsOf: () => new Set("ab") }),
    ],
  ])("is refused while %s", (_, change) => {
    const { readers, context } = holder();
    change(context);
    expect([readers.grant(link(), KEY, 0), readers.countIn(0)]).toEqual([false, 0]);
  });

  test("is refused for a written key until the second sweep", () => {
    const { readers, readerOf } = holder();
    const reader = readerOf(KEY);
    readers.revoke(KEY, 0);
    const grantAndSweep = () => {
      const isGranted = readers.grant(reader, KEY, 0);
      readers.sweep();
      return isGranted;
    };
    expect([grantAndSweep(), grantAndSweep(), grantAndSweep()]).toEqual([false, false, true]);
  });

  test("beyond 4,096 in a shard revokes the older half", () => {
    const { readers, readerOf } = holder();
    const hashes = Array.from({ length: 4_096 }, (_, index) => 2 * index);
    const reader = readerOf(...hashes);
    expect(readers.countIn(0)).toBe(4_096);
    readers.grant(reader, 2 * 4_096, 0);
    expect(hashes.filter((hash) => readers.isRevoking(hash))).toEqual(hashes.slice(0, 2_048));
  });

  test("beyond 131,072 in an atomic store revokes half of them", () => {
    const { readers } = holder(true);
    const reader = link();
    for (let index = 0; index <= 131_072; index += 1) readers.grant(reader, 2 * index, 0);
    expect(readers.countIn(0)).toBe(65_537);
  });
});

describe("a revocation", () => {
  test("does not begin for a key that nobody has cached", () => {
    const { readers, readerOf } = holder();
    readerOf(KEY);
    readers.revokeShard(1, 0);
    expect([readers.revoke(NEIGHBOUR, 0), readers.revoke(DISTANT, 0)]).toEqual([false, false]);
    expect([readers.isRevoking(NEIGHBOUR), readers.isRevoking(DISTANT)]).toEqual([false, false]);
    expect([readers.isRevokingIn(0), readers.isRevokingIn(1)]).toEqual([false, false]);
  });

  test("is pending until each reader has acknowledged it", () => {
    const { readers, readerOf, acknowledge, revoked } = holder();
    const [first, second] = [readerOf(KEY), readerOf(KEY)];
    expect([readers.revoke(KEY, 0), readers.revoke(KEY, 0)]).toEqual([true, false]);
    readers.flush();
    acknowledge(first);
    expect([readers.isRevoking(KEY), readers.isRevokingIn(0), readers.hasAny(0)]).toEqual([
      true,
      true,
      true,
    ]);
    acknowledge(second);
    expect([readers.isRevoking(KEY), readers.hasAny(0), revoked]).toEqual([false, false, [0, 0]]);
  });

  test("ignores an acknowledgement from another link, and a repeated one", () => {
    const { readers, readerOf, acknowledge, revoked } = holder();
    const reader = readerOf(KEY);
    readers.revoke(KEY, 0);
    readers.flush();
    readers.onRevoked(link(), reader.frames[0].id);
    expect(readers.isRevoking(KEY)).toBe(true);
    acknowledge(reader);
    acknowledge(reader);
    expect(revoked).toEqual([0]);
  });

  test("ends with the lease of a reader that does not answer", () => {
    const { readers, readerOf, runUntil } = holder();
    const reader = readerOf(KEY);
    readers.revoke(KEY, 1);
    runUntil(LEASE_WAIT_MS - 1);
    expect([readers.isRevoking(KEY), reader.frames.length]).toEqual([true, 1]);
    runUntil(LEASE_WAIT_MS);
    expect(readers.isRevoking(KEY)).toBe(false);
  });

  test("awaits the holder's own cache, which has no lease", () => {
    const { readers } = holder();
    readers.grant(link(true), KEY, 0);
    readers.revoke(KEY, 60_000);
    expect(readers.isRevoking(KEY)).toBe(true);
  });

  test("skips the writer", () => {
    const { readers, readerOf } = holder();
    const writer = readerOf(KEY);
    readers.revoke(KEY, 0, writer);
    readers.flush();
    expect([readers.hasAny(0), writer.frames]).toEqual([false, []]);
  });

  test("of a shard sends one frame with all its keys, and a later revocation gets a new id", () => {
    const { readers, readerOf } = holder();
    const reader = readerOf(KEY, NEIGHBOUR, DISTANT);
    for (const shard of [0, 1]) {
      readers.revokeShard(shard, 0);
      readers.flush();
    }
    expect(reader.frames).toEqual([
      { kind: "revoke", id: 1, hashes: [KEY, NEIGHBOUR] },
      { kind: "revoke", id: 2, hashes: [DISTANT] },
    ]);
  });

  test("does not await a reader whose lease has ended, but precedes that reader's next lease", () => {
    const { readers, readerOf } = holder();
    const reader = readerOf(KEY);
    readers.revoke(KEY, LEASE_WAIT_MS);
    readers.flush();
    expect([readers.isRevoking(KEY), reader.frames]).toEqual([false, []]);
    expect(readers.renew(reader, 1_000)).toBe(true);
    expect(reader.frames).toEqual([{ kind: "revoke", id: 0, hashes: [KEY] }]);
  });

  test("is sent to a reader without a lease once 1,024 keys are queued", () => {
    const { readers } = holder();
    const reader = link();
    for (let hash = 0; hash < 1_025; hash += 1) {
      readers.grant(reader, hash, 0);
      readers.revoke(hash, 0);
    }
    expect(reader.frames.map(({ id, hashes }) => [id, hashes.length])).toEqual([[0, 1_024]]);
  });
});

describe("a function that waits for revocations", () => {
  /** Revokes one key at each of three readers, with the ids 1 to 3. */
  function revoking() {
    const rig = holder();
    const hashes = [KEY, NEIGHBOUR, DISTANT];
    const links = hashes.map((hash) => rig.readerOf(hash));
    for (const hash of hashes) rig.readers.revoke(hash, 0);
    rig.readers.flush();
    const ran = [];
    const runAfter = (lastId) => rig.readers.afterRevocations(lastId, () => ran.push(lastId));
    return { ...rig, links, ran, runAfter };
  }

  test("runs once all revocations up to its id have ended", () => {
    const { readers, links, ran, runAfter, acknowledge } = revoking();
    for (const lastId of [0, 2, readers.lastRevocation]) runAfter(lastId);
    expect(ran).toEqual([0]);
    acknowledge(links[0]);
    expect(ran).toEqual([0]);
    acknowledge(links[1]);
    expect(ran).toEqual([0, 2]);
    acknowledge(links[2]);
    expect(ran).toEqual([0, 2, 3]);
  });

  test("does not overtake an earlier function", () => {
    const { links, ran, runAfter, acknowledge } = revoking();
    for (const lastId of [1, 0]) runAfter(lastId);
    acknowledge(links[0]);
    expect(ran).toEqual([1, 0]);
  });
});

describe("a reader that acknowledges late", () => {
  /** Whether the reader gets another lease after it has left a revocation unanswered for this long. */
  function isRenewedAfter(delayMs, { readers, readerOf, runUntil }, beforeDelay = () => {}) {
    const reader = readerOf(KEY);
    readers.revoke(KEY, 0);
    beforeDelay();
    runUntil(delayMs);
    return readers.renew(reader, delayMs);
  }

  test("gets no lease once its delays exceed 150 ms, not counting the first tick", () => {
    expect([isRenewedAfter(155, holder()), isRenewedAfter(160, holder())]).toEqual([true, false]);
  });

  test("delays an atomic store only while a commit waits for it", () => {
    const [idle, committing] = [holder(true), holder(true)];
    const commit = () => committing.readers.afterRevocations(1, () => {});
    expect(isRenewedAfter(200, idle)).toBe(true);
    expect(isRenewedAfter(200, committing, commit)).toBe(false);
  });
});
