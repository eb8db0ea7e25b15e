// Tests planned moves of shards, their request handlers, and failures of the application's `open`, `close` and handler
// functions.

import { describe, expect, test } from "vitest";
import { settle } from "../support/settle.js";
import { fail, never, startScene, textOf } from "./scene.js";

test.each([
  ["a preferred member joining", (scene) => scene.hold([0]), 0],
  ["cordoning the holder", (scene) => void scene.peer(1).peer.cordon(), 2],
  ["the holder failing its health check", (scene) => scene.peer(1).peer.setHealth("sick"), 2],
  ["the holder leaving", (scene) => void scene.peer(1).peer.leave(), 2],
  ["the holder calling `stop` on its shards", (scene) => void scene.sets[1].stop(), 2],
])(
  "a shard move caused by %s lets running requests finish, and queues new requests for the next holder",
  async (_, move, next) => {
    const scene = await startScene(3);
    await scene.hold([1, 2]);
    const running = scene.send(2, "a", { takesMs: 1_000 });
    await scene.runForAsync(10);
    await move(scene);
    await scene.runForAsync(100);
    expect([await scene.append(2, "b"), await settle(scene, running)]).toEqual(["ab", "a"]);
    expect(scene.happened).toEqual([
      "1 opens empty",
      "1 appends a",
      "1 closes: move",
      `${next} opens a`,
      `${next} appends b`,
    ]);
    expect(scene.errors).toEqual([]);
  },
);

test("a cordoned holder keeps a shard that no other member can take, until it leaves", async () => {
  const scene = await startScene(2);
  await scene.hold([0]);
  await settle(scene, scene.peer(0).peer.cordon());
  expect(await scene.append(1, "a")).toBe("a");
  await settle(scene, scene.peer(0).peer.leave());
  expect([scene.happened.at(-1), scene.codes]).toEqual(["0 closes: stop", ["STATE_LOST"]]);
  expect(await scene.append(1, "b")).toBe("NOT_OWNER");
});

test("when a member calls `stop` on its shards, the abort signal passed to a shard's `open` aborts after the shard's `close` has finished", async () => {
  const scene = await startScene(1);
  const seen = {};
  await scene.hold([0], {
    open: (_shard, _bytes, { signal }) => Object.assign(seen, { signal }),
    async close() {
      await scene.delay(100);
      seen.wasAborted = seen.signal.aborted;
    },
  });
  await settle(scene, scene.sets[0].stop());
  expect([seen.wasAborted, seen.signal.aborted, scene.errors]).toEqual([false, true, []]);
});

test("a member opens up to 64 shards concurrently, and opens a further shard at once if a request is waiting for it", async () => {
  const scene = await startScene(1);
  const opened = [];
  await scene.hold([0], { count: 200, open: (shard) => opened.push(shard) && never() });
  expect(opened).toHaveLength(64);
  const key = [..."abcdefgh"].find((each) => !opened.includes(scene.sets[0].shardOf(each)));
  void scene.send(0, "a", { key });
  await scene.runForAsync(100);
  expect(opened.slice(64)).toEqual([scene.sets[0].shardOf(key)]);
});

test("`peer.shards` accepts at most 65,536 shards, and a shard request's key can have at most 4,096 characters", async () => {
  const scene = await startScene(1);
  const { peer } = scene.peer(0);
  expect(peer.shards("most", { count: 65_536 }).count).toBe(65_536);
  expect(() => peer.shards("more", { count: 65_537 })).toThrow("count is 65537");
  await scene.hold([0]);
  expect(await scene.append(0, "a", { key: "k".repeat(4_096) })).toBe("a");
  expect(await scene.append(0, "b", { key: "k".repeat(4_097) })).toBe("INVALID_OPTION");
});

describe("oneAtATime", () => {
  test.each([
    [undefined, "cba"],
    ["key", "cab"],
    ["shard", "abc"],
  ])(
    "with oneAtATime: %s, three overlapping shard requests finish in the order %s (a and b are slow and share a key, c is fast and has another key)",
    async (oneAtATime, order) => {
      const scene = await startScene(1);
      await scene.hold([0], { oneAtATime });
      void scene.send(0, "a", { takesMs: 30 });
      void scene.send(0, "b", { takesMs: 20 });
      void scene.send(0, "c", { takesMs: 10, key: "other" });
      await scene.runForAsync(100);
      expect(await scene.append(0, "")).toBe(order);
    },
  );

  test("with oneAtATime, a shard does not run a queued request whose caller has timed out", async () => {
    const scene = await startScene(1);
    await scene.hold([0], { oneAtATime: "key" });
    void scene.send(0, "a", { takesMs: 1_000 });
    expect(await scene.append(0, "b", { timeoutMs: 100 })).toBe("timed-out");
    expect(await scene.append(0, "c")).toBe("ac");
  });

  test("with oneAtATime, requests that are queued when a shard moves are forwarded to the next holder in order", async () => {
    const scene = await startScene(3);
    await scene.hold([1], { oneAtATime: "key" });
    void scene.send(2, "a", { takesMs: 1_000 });
    void scene.send(2, "b");
    await scene.hold([0]);
    expect(await scene.append(2, "c")).toBe("abc");
    expect(scene.happened).toContain("0 opens a");
  });
});

describe("failures during a shard's move", () => {
  test("a shard's failed `open` is retried with the same handed-over state, with increasing backoff", async () => {
    const scene = await startScene(2);
    await scene.hold([1]);
    await scene.append(1, "a");
    const timesMs = [];
    await scene.hold([0], {
      open(_shard, bytes) {
        const text = textOf(bytes);
        bytes.fill(0);
        return timesMs.push(scene.nowMs) < 4 ? fail() : { text };
      },
    });
    expect([await scene.append(1, "b"), scene.codes]).toEqual(["ab", ["SHARD_FAILED"]]);
    expect(timesMs[3] - timesMs[2]).toBeGreaterThan(2 * (timesMs[1] - timesMs[0]));
  });

  test("a shard's hanging `close` is abandoned after 30 s, and the next holder opens the shard without state", async () => {
    const scene = await startScene(2);
    await scene.hold([1], { close: never });
    await scene.hold([0]);
    expect(await scene.timeUntil("0 opens empty")).toBeCloseTo(30_000, -3);
    await scene.runForAsync(100);
    expect(scene.codes).toEqual(["SHARD_FAILED"]);
  });

  test("a shard handler that exceeds timeoutMs during a move fails its request, and the shard moves without that handler's change", async () => {
    const scene = await startScene(2);
    await scene.hold([1], { timeoutMs: 500 });
    await scene.append(1, "a");
    const late = scene.send(1, "b", { takesMs: 1_000 });
    await scene.hold([0]);
    expect(await settle(scene, late)).toBe("handler-failed");
    expect(await scene.append(1, "c")).toBe("ac");
  });

  test("if the holder crashes while a shard is moving, the next holder opens the shard without state and counts a state loss", async () => {
    const scene = await startScene(2);
    await scene.hold([1], { close: never });
    await scene.hold([0]);
    scene.crash(scene.peer(1));
    await scene.runForAsync(2_000);
    expect(scene.happened.at(-1)).toBe("0 opens empty");
    expect(scene.peer(0).peer.stats()).toMatchObject({ shardFaults: 1, stateLosses: 1 });
  });

  test("a holder reopens a moving shard with its own state if the next holder crashes before receiving the state", async () => {
    const scene = await startScene(2);
    await scene.hold([1]);
    void scene.send(1, "a", { takesMs: 1_000 });
    await scene.hold([0]);
    scene.crash(scene.peer(0));
    expect([await scene.append(1, "b"), scene.errors]).toEqual(["ab", []]);
  });

  test("a member holds no shard and receives no state if it opens existing shards with a lower `count` than the current holder's", async () => {
    const scene = await startScene(2);
    await scene.hold([1], { count: 2 });
    await scene.hold([0]);
    expect([scene.openCounts, await scene.append(0, "a")]).toEqual([[0, 2], "INVALID_OPTION"]);
    await scene.append(1, "b");
    await settle(scene, scene.sets[1].stop());
    expect(await scene.append(0, "c")).toBe("c");
  });
});

describe("a member whose `open` keeps failing", () => {
  test("a member whose `open` keeps failing passes the shard's state to another member after 3 s, and is offered the shard again 30 s later", async () => {
    const scene = await startScene(2);
    await scene.hold([1]);
    await scene.append(1, "a");
    await scene.hold([0], { open: fail });
    const [holder] = scene.peer(1).peer.shardStats()[0].holders;
    expect(holder).toMatchObject({ state: "failed", fault: "no database" });
    expect(await scene.timeUntil("1 opens a")).toBeCloseTo(3_000, -3);
    expect(await scene.timeUntil("1 closes")).toBeCloseTo(30_000, -3);
  });

  test("a member whose `open` keeps failing for one shard keeps the other shards that it opened successfully", async () => {
    const scene = await startScene(2);
    await scene.hold([0], { count: 4, open: (shard) => (shard === 0 ? fail() : { text: "" }) });
    await scene.hold([1], { count: 4 });
    await scene.runForAsync(10_000);
    expect(scene.openCounts).toEqual([3, 1]);
  });

  test("a shard whose `open` fails at every member is retried until it opens", async () => {
    const scene = await startScene(2);
    let isBroken = true;
    await scene.hold([0, 1], { open: () => (isBroken ? fail() : { text: "" }) });
    await scene.runForAsync(8_000);
    const [{ address }] = scene.peer(0).peer.shardStats()[0].holders;
    scene.crash(scene.peerAt(address));
    isBroken = false;
    await scene.runForAsync(3_000);
    expect(scene.openCounts).toEqual([1]);
  });
});

test("`shardStats` shows the holders and the latest 64 moves even at a member that never called `peer.shards`, and omits the shards of stores", {
  tags: "slow",
}, async () => {
  const scene = await startScene(3);
  for (const index of [1, 0]) {
    scene.peer(index).peer.store("cache");
    await scene.hold([index], { count: 70 });
  }
  await settle(scene, scene.peer(1).peer.cordon());
  await scene.runForAsync(100);
  const [to, from, observer] = scene.peers.map(({ peer }) => peer);
  const holders = Array(70).fill({ address: to.address, state: "open" });
  const recentMoves = Array(64).fill({ from: from.address, to: to.address });
  expect(observer.shardStats()).toMatchObject([{ name: "notes", holders, moves: 70, recentMoves }]);
  expect(to.stats()).toMatchObject({ shardsOpen: 70, shardMoves: 70 });
});
