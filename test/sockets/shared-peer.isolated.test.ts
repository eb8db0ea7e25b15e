// Tests `sharedPeer`, which returns the same peer each time a module is evaluated, as in a hot reload. In development
// mode, registering a handler, singleton or shards again replaces the earlier registration.

import { once } from "node:events";
import { sharedPeer } from "gossip";
import { runCoordinator } from "gossip/cron";
import { shutDown } from "gossip/http";
import { createAdapter } from "gossip/socket.io";
import { Server } from "socket.io";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { errorCodeOf, startPeer } from "../support/peers.js";

afterEach(() => void vi.restoreAllMocks());

const OPTIONS = { address: "127.0.0.1:0", dev: true };

function newLogger() {
  return { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
}

async function startShared(options = {}) {
  const logger = newLogger();
  const peer = await sharedPeer({ ...OPTIONS, logger, ...options });
  onTestFinished(() => peer.stop());
  return { peer, logger };
}

/**
 * Returns a singleton function that records its start and end in `steps`. After its signal aborts, it ends only when
 * `mayEnd` has resolved.
 */
function job(steps: string[], version: number, mayEnd?: Promise<unknown>) {
  return async ({ signal }: { signal: AbortSignal }) => {
    steps.push(`start ${version}`);
    await once(signal, "abort");
    await mayEnd;
    steps.push(`end ${version}`);
  };
}

test("concurrent sharedPeer calls, and a call through a second copy of the package, return the same peer", async () => {
  const [first, second] = await Promise.all([startShared(), startShared()]);
  vi.resetModules();
  const copy = await import("gossip");
  expect(copy.sharedPeer).not.toBe(sharedPeer);
  expect(second.peer).toBe(first.peer);
  expect(await copy.sharedPeer(OPTIONS)).toBe(first.peer);
  expect(first.logger.warn).not.toHaveBeenCalled();
});

test("calling sharedPeer after a failed start tries again", async () => {
  expect(await errorCodeOf(sharedPeer({ address: "nonsense" }))).toBe("INVALID_ADDRESS");
  expect((await startShared()).peer.members().size).toBe(1);
});

test.each(["stop", "leave"] as const)(
  "calling sharedPeer after %s() starts a new peer in the same data directory",
  async (end) => {
    const options = { dataDir: testFolder() };
    const first = await startShared(options);
    await first.peer.store("carts").set("ada", 1);
    void first.peer[end]();
    const { peer, logger } = await startShared(options);
    expect(peer).not.toBe(first.peer);
    expect(await peer.store("carts").get("ada")).toBe(1);
    expect(logger.warn).not.toHaveBeenCalled();
  },
);

test("a sharedPeer call during a graceful shutdown returns the existing peer instead of starting a new peer", async () => {
  const { peer } = await startShared();
  const late: unknown[] = [];
  await shutDown(peer, { onShutdown: async () => void late.push(await sharedPeer(OPTIONS)) });
  expect(late[0]).toBe(peer);
});

test("calling sharedPeer with changed options logs a warning that names them, but new callback functions do not count as changes", async () => {
  const { logger } = await startShared({ health: { check: () => {} }, cluster: "a" });
  await startShared({ health: { check: () => {} }, cluster: "a" });
  await startShared({ health: { check: () => {} }, cluster: "b", minMembers: 2 });
  expect(logger.warn.mock.calls).toEqual([[{}, expect.stringContaining("(cluster, minMembers)")]]);
});

test("on a sharedPeer in development mode, a new request handler replaces the earlier handler, whose remove function becomes a no-op", async () => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const { peer } = await startShared({ logger: undefined });
  const removeFirst = peer.handle("version", {}, () => 1);
  peer.handle("version", {}, () => 2);
  removeFirst();
  expect(await peer.requestAny("version")).toBe(2);
  expect(write.mock.calls).toEqual([['gossip: replaced the handler of "version"\n']]);
});

test("a sharedPeer in development mode ends a replaced singleton first, and then starts only the latest of several replacements", async () => {
  const { peer } = await startShared();
  const steps: string[] = [];
  const gate = new EventTarget();
  const first = peer.singleton("job", job(steps, 1, once(gate, "open")));
  await eventually(() => expect(first.isRunning).toBe(true));
  const second = peer.singleton("job", job(steps, 2));
  await eventually(() => expect(first.isRunning).toBe(false));
  const third = peer.singleton("job", job(steps, 3));
  await second.stop();
  gate.dispatchEvent(new Event("open"));
  await eventually(() => expect(steps).toEqual(["start 1", "end 1", "start 3"]));
  await Promise.all([first.stop(), second.stop()]);
  expect(third.isRunning).toBe(true);
});

test("on a sharedPeer in development mode, a replaced singleton restarts at the same member, even if another member could run it", async () => {
  const { peer } = await startShared();
  const steps: string[] = [];
  const first = peer.singleton("job", job(steps, 1));
  await eventually(() => expect(first.isRunning).toBe(true));
  const other = await startPeer({ seeds: [peer.address] });
  other.singleton("job", job(steps, 0));
  await other.ready();
  peer.singleton("job", job(steps, 2));
  await eventually(() => expect(steps).toEqual(["start 1", "end 1", "start 2"]));
});

test("on a sharedPeer in development mode, a singleton can be registered again while it is still stopping", async () => {
  const { peer } = await startShared();
  const steps: string[] = [];
  const first = peer.singleton("job", job(steps, 1));
  await eventually(() => expect(first.isRunning).toBe(true));
  void first.stop();
  peer.singleton("job", job(steps, 2));
  await eventually(() => expect(steps).toEqual(["start 1", "end 1", "start 2"]));
});

test("a sharedPeer in development mode eventually starts a replacement singleton even if the old singleton ignores its abort signal", {
  tags: "slow",
}, async () => {
  const { peer, logger } = await startShared();
  const first = peer.singleton("job", () => new Promise(() => {}), { timeoutMs: 2_500 });
  await eventually(() => expect(first.isRunning).toBe(true));
  const second = peer.singleton("job", () => {});
  await eventually(() => expect(second.isRunning).toBe(true));
  expect(String(logger.warn.mock.calls)).toContain("waits for the replaced code");
  expect(String(logger.error.mock.calls)).toContain("did not end after its signal");
});

test("a sharedPeer in development mode does not start a singleton's pending replacement after leave() is called", async () => {
  const { peer } = await startShared();
  const steps: string[] = [];
  const first = peer.singleton("job", job(steps, 1));
  await eventually(() => expect(first.isRunning).toBe(true));
  peer.singleton("job", job(steps, 2));
  await peer.leave();
  expect(steps).toEqual(["start 1", "end 1"]);
});

test.each([0, 1])(
  "on a sharedPeer in development mode, shards that are registered again keep their state (other members: %i)",
  async (others) => {
    const { peer, logger } = await startShared();
    const register = (member: typeof peer, version: number) => {
      const shards = member.shards("counters", {
        count: 32,
        open: (_, bytes) => ({ count: bytes?.[0] ?? 0 }),
        close: ({ count }) => Uint8Array.of(count),
      });
      shards.handle("add", {}, (state) => [version, ++state.count]);
      return shards;
    };
    // Let the other member open the shards first. A shard then moves at most once, to this peer, and stays here.
    const other = others > 0 ? register(await startPeer({ seeds: [peer.address] }), 0) : undefined;
    if (other) await eventually(() => expect(other.holder("key0")).toBeDefined());
    const first = register(peer, 1);
    first.handle("removed", {}, () => {});
    const elsewhere = other ?? first;
    const keys = Array.from({ length: 100 }, (_, index) => `key${index}`);
    const holders = () => new Set(keys.map((key) => elsewhere.holder(key)));
    await eventually(() =>
      expect([holders().size, holders().has(undefined)]).toEqual([others + 1, false]),
    );
    const key = keys.find((each) => elsewhere.holder(each) === peer.address) ?? "";
    const add = async () => (await elsewhere.request(key, "add")) as number[];
    expect((await add())[1]).toBe(1);
    register(peer, 2);
    expect((await add())[1]).toBe(2);
    register(peer, 3);
    register(peer, 4);
    await first.stop();
    expect(await add()).toEqual([4, 3]);
    await expect(first.request(key, "removed")).rejects.toMatchObject({ reason: "no-handler" });
    expect(logger.error).not.toHaveBeenCalled();
  },
);

test("a sharedPeer in development mode reopens a shard with the new `open` callback if the callback is replaced while the shard is opening", async () => {
  const { peer } = await startShared();
  const gate = new EventTarget();
  const open = vi.fn(() => once(gate, "open").then(() => 1));
  peer.shards("versions", { count: 1, open });
  await eventually(() => expect(open).toHaveBeenCalled());
  const shards = peer.shards("versions", { count: 1, open: () => 2 });
  shards.handle("get", {}, (state) => state);
  const answer = shards.request("ada", "get");
  gate.dispatchEvent(new Event("open"));
  expect(await answer).toBe(2);
});

test("on a sharedPeer in development mode, shards that are registered again with a different count start empty, and the lost state is reported", async () => {
  const { peer, logger } = await startShared();
  const register = (count: number) => {
    const open = (_: number, bytes?: Uint8Array) => bytes?.[0] ?? 0;
    const shards = peer.shards("counters", { count, open, close: () => Uint8Array.of(7) });
    shards.handle("get", {}, (state) => state);
    return shards;
  };
  await register(1).request("ada", "get");
  expect(await register(2).request("ada", "get")).toBe(0);
  await eventually(() => expect(String(logger.error.mock.calls)).toContain("state is lost"));
});

test("runCoordinator from a second copy of gossip/cron works on a peer that the first copy already uses", async () => {
  const { peer } = await startShared({ dev: false });
  runCoordinator(peer);
  vi.resetModules();
  const copy = await import("gossip/cron");
  await peer.ready();
  expect(await copy.runCoordinator(peer).shouldRun("job:2026-01-31T03:00:00.000Z")).toBe(true);
});

test("on a sharedPeer in development mode, a new socket.io server stays reachable after the server that it replaced is closed", async () => {
  const { peer } = await startShared();
  const [first, second] = [1, 2].map(() => new Server({ adapter: createAdapter(peer) }));
  second.on("version", (answer) => answer(2));
  await first.sockets.adapter.close();
  const other = await startPeer({ seeds: [peer.address] });
  const asker = new Server({ adapter: createAdapter(other) });
  await eventually(async () => expect(await asker.serverSideEmitWithAck("version")).toEqual([2]));
});

test("a sharedPeer without dev, and an unshared peer with dev, refuse to register the same handler or singleton twice", async () => {
  const peers = [(await startShared({ dev: false })).peer, await startPeer({ dev: true })];
  for (const peer of peers) {
    peer.handle("name", {}, () => {});
    peer.singleton("job", () => {});
    expect(() => peer.handle("name", {}, () => {})).toThrow("already has a handler");
    expect(() => peer.singleton("job", () => {})).toThrow("already runs");
  }
});

test("a second Peer.start with dev: true logs a warning that suggests sharedPeer if the first peer is still running", async () => {
  const logger = newLogger();
  await (await startPeer({ dev: true, logger })).stop();
  await startPeer({ dev: true, logger });
  expect(logger.warn).not.toHaveBeenCalled();
  await startPeer({ dev: true, logger });
  expect(String(logger.warn.mock.calls)).toContain("sharedPeer");
});
