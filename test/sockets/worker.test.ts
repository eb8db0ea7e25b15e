// Tests `detector: "worker"`. The `worker` project in vitest.config.ts also runs some other socket tests with this
// option.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { MessagePort } from "node:worker_threads";
import { Peer } from "gossip";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { TestAuthority } from "../support/certificates.js";
import { startNode } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { startPeer } from "../support/peers.js";

const BLOCKED_PEER = fileURLToPath(new URL("blocked-peer.js", import.meta.url));
const BUILT = new URL("../../dist/index.js", import.meta.url);
const detector = "worker";

// Import the built library before the tests start. Vitest transforms it at the first import, which on a busy machine
// would use up much of a test's timeout.
beforeAll(async () => {
  await import(BUILT.href);
}, 180_000);

/** Blocks the thread for 10 ms, without yielding to the event loop. */
function nap(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
}

/**
 * Blocks this thread until the peer's worker thread reports the peer as not serving. The loop is bounded, because the
 * test's timeout cannot fire while the thread is blocked.
 */
function blockUntilNoticed(peer: Peer): void {
  const health = () => peer.detail(peer.address)?.health;
  for (let naps = 0; naps < 2_000 && health() !== "not-serving"; naps += 1) nap();
  expect(health()).toBe("not-serving");
}

test("a peer with the worker detector stays a member while its application thread is blocked, and afterwards receives a message published during the block", async () => {
  const watcher = await startPeer();
  await using child = startNode([BLOCKED_PEER, watcher.address]);
  const other = () => [...watcher.members().values()][1];
  await eventually(() =>
    expect(other()).toMatchObject({ health: "not-serving", reason: "its event loop is blocked" }),
  );
  watcher.topic("meanwhile").publish(Buffer.from("heard"));
  const { probesTimely } = watcher.stats();
  await eventually(() => expect(watcher.stats().probesTimely).toBeGreaterThan(probesTimely + 5));
  child.write("x");
  await eventually(() =>
    expect(other()).toMatchObject({ health: "serving", info: { name: "heard" } }),
  );
  expect(watcher.stats().failuresDeclared).toBe(0);
});

test('with detector: "worker", leave() hands the peer\'s map entries to another member, even if the peer joined while its application thread was blocked', async () => {
  const stayer = await startPeer({ detector });
  const leaver = await startPeer({ detector, seeds: [stayer.address], leaveTimeoutMs: 30_000 });
  leaver.map("flags").set("key", Uint8Array.of(1));
  for (let naps = 0; naps < 2_000 && leaver.stats().liveMembers < 2; naps += 1) nap();
  await leaver.leave();
  expect(stayer.map("flags").keys()).toEqual(["key"]);
});

test('with detector: "worker", a blocked application later receives the topic message of a member that left during the block', {
  tags: "slow",
}, async () => {
  const publisher = await startPeer();
  await using child = startNode([BLOCKED_PEER, publisher.address]);
  await eventually(() => expect([...publisher.members().values()][1]?.health).toBe("not-serving"));
  publisher.topic("meanwhile").publish(Buffer.from("farewell"));
  await publisher.leave();
  child.write("x");
  await eventually(() => expect(child.stdout).toBe("farewell"));
});

test('with detector: "worker", a peer sees its own changes immediately, and its state can be read after it has stopped', async () => {
  const peer = await startPeer({ detector });
  expect(peer.isOwner("key")).toBe(true);
  void peer.cordon();
  expect(peer.owner("key")).toBeUndefined();
  await peer.leave();
  expect(peer.detail(peer.address)?.phase).toBe("cordoned");
  expect([peer.members().size, peer.stats().faults, peer.health().isJoined]).toEqual([1, 0, false]);
});

test('with detector: "worker", an error thrown in the worker thread keeps its code and its cause', async () => {
  const { address } = await startPeer();
  await expect(startPeer({ address, detector })).rejects.toMatchObject({
    code: "ADDRESS_IN_USE",
    cause: { code: "EADDRINUSE", syscall: "listen" },
  });
});

test('with detector: "worker", addSeed rejects an unresolvable host name with SEED_UNREACHABLE and the cause LOOKUP_FAILED', async () => {
  const peer = await startPeer({ detector });
  // Resolvers reject .onion names without querying any server (RFC 7686).
  await expect(peer.addSeed("nobody.onion:1")).rejects.toMatchObject({
    code: "SEED_UNREACHABLE",
    cause: { name: "GossipError", code: "LOOKUP_FAILED" },
  });
});

test('with detector: "worker", an event\'s timestamp is the time at which it happened, not the time at which the blocked application thread resumed', async () => {
  const peer = await startPeer({ detector });
  const events = peer.events();
  blockUntilNoticed(peer);
  const seenAt = Date.now();
  while (Date.now() === seenAt) nap();
  const { value: event } = await events.next();
  expect(event).toMatchObject({ type: "member-updated", member: { health: "not-serving" } });
  expect(event.at).toBeLessThanOrEqual(seenAt);
});

test('with detector: "worker", a lone peer\'s health is "not-serving" while its application thread is blocked, and "serving" afterwards', {
  tags: "slow",
}, async () => {
  const peer = await startPeer({ detector, pingPeriodMs: 1_000 });
  blockUntilNoticed(peer);
  await eventually(() => expect(peer.detail(peer.address)?.health).toBe("serving"));
  await eventually(() => expect(peer.isOwner("key")).toBe(true));
});

test('with detector: "worker", explain() still returns a member\'s history after the peer has stopped', async () => {
  const peer = await startPeer({ detector });
  const other = await startPeer({ seeds: [peer.address] });
  await peer.waitFor(({ size }) => size === 2);
  await other.stop();
  await peer.waitFor(({ size }) => size === 1);
  await peer.stop();
  expect(peer.explain(other.address)).not.toEqual([]);
});

test('with detector: "worker", reloadTls accepts an object with extra properties that cannot be sent to the worker thread', async () => {
  const tls = await (await TestAuthority.make()).issue();
  const peer = await startPeer({ detector, tls });
  const renewed = { ...tls, renew: () => {} };
  await expect(peer.reloadTls(renewed)).resolves.toBeUndefined();
});

test('with detector: "worker", NODE_OPTIONS is not applied to the worker thread, and the process exits after its peer has left', {
  tags: "slow",
}, async () => {
  const program = `const { Peer } = await import(${JSON.stringify(BUILT.href)});
    await (await Peer.start({ address: "127.0.0.1:0", detector: "worker" })).leave();`;
  const env = { NODE_OPTIONS: "--input-type=module" };
  await using child = startNode(["--eval", program], { env });
  expect((await child.ended).code).toBe(0);
});

test("the bundled code of the detector's worker thread requires only Node's built-in modules", () => {
  const code = readFileSync(new URL("peer/worker/worker-main.cjs", BUILT), "utf8");
  expect(code.match(/require\("(?!node:)[^"]*/g)).toBeNull();
});

test('with detector: "worker", stop() resolves if the worker thread dies while the peer is stopping', async () => {
  const [[worker], peer] = await Promise.all([once(process, "worker"), startPeer({ detector })]);
  // Intercept the close request to the worker, and terminate the worker instead. The worker thus dies while the peer is
  // stopping, and the peer cannot notice that beforehand.
  const post = MessagePort.prototype.postMessage;
  const spy = vi.spyOn(MessagePort.prototype, "postMessage");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: MessagePort, order) {
    if (order?.call?.[0] === "close") void worker.terminate();
    else post.call(this, order);
  });
  await expect(peer.stop()).resolves.toBeUndefined();
});

test('with detector: "worker", a peer whose worker thread has died throws an explanatory error, and leave() still resolves', async () => {
  const [[worker], peer] = await Promise.all([once(process, "worker"), startPeer({ detector })]);
  await worker.terminate();
  expect(() => peer.details()).toThrow("start a new peer");
  await peer.leave();
});

test.each([
  [{ allow: () => true }, "allow would run"],
  [{ lookup: async () => [] }, "lookup would run"],
  [{ failureDetection: "immediate" }, "cannot report a blocked thread"],
  // When run from source, there is no built worker file next to the module, just as in an application's bundle.
  [{}, "out of your bundle"],
] as const)(
  'Peer.start rejects detector: "worker" with an explanation if the setup cannot support it: %o',
  async (options, why) => {
    await expect(Peer.start({ address: "127.0.0.1:0", detector, ...options })).rejects.toThrow(why);
  },
);
