// `detector: "worker"`. The project `worker` of vitest.config.ts runs the other scenarios with it.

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

// Vitest transforms the built library at its first import, which on a busy machine takes much of a test's time.
beforeAll(async () => {
  await import(BUILT.href);
}, 180_000);

/** Does not give way to the event loop. */
function nap(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
}

/** Blocks this thread until the worker has noticed; no timeout of the test could end that. */
function blockUntilNoticed(peer: Peer): void {
  const health = () => peer.detail(peer.address)?.health;
  for (let naps = 0; naps < 2_000 && health() !== "not-serving"; naps += 1) nap();
  expect(health()).toBe("not-serving");
}

test("a blocked application stays listed, does not serve, and misses no message", async () => {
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

test("leave() hands over the maps if the worker joined while the application was busy", async () => {
  const stayer = await startPeer({ detector });
  const leaver = await startPeer({ detector, seeds: [stayer.address], leaveTimeoutMs: 30_000 });
  leaver.map("flags").set("key", Uint8Array.of(1));
  for (let naps = 0; naps < 2_000 && leaver.stats().liveMembers < 2; naps += 1) nap();
  await leaver.leave();
  expect(stayer.map("flags").keys()).toEqual(["key"]);
});

test("a blocked application gets the message of a member that has left meanwhile", async () => {
  const publisher = await startPeer();
  await using child = startNode([BLOCKED_PEER, publisher.address]);
  await eventually(() => expect([...publisher.members().values()][1]?.health).toBe("not-serving"));
  publisher.topic("meanwhile").publish(Buffer.from("farewell"));
  await publisher.leave();
  child.write("x");
  await eventually(() => expect(child.stdout).toBe("farewell"));
});

test("a peer reads its own writes at once, and can be read after it has stopped", async () => {
  const peer = await startPeer({ detector });
  expect(peer.isOwner("key")).toBe(true);
  void peer.cordon();
  expect(peer.owner("key")).toBeUndefined();
  await peer.leave();
  expect(peer.detail(peer.address)?.phase).toBe("cordoned");
  expect([peer.members().size, peer.stats().faults, peer.health().isJoined]).toEqual([1, 0, false]);
});

test("an error of the worker keeps its code and its cause", async () => {
  const { address } = await startPeer();
  await expect(startPeer({ address, detector })).rejects.toMatchObject({
    code: "ADDRESS_IN_USE",
    cause: { code: "EADDRINUSE", syscall: "listen" },
  });
});

test("a seed that cannot be looked up is told of as without a worker", async () => {
  const peer = await startPeer({ detector });
  // No server is asked for such a name (RFC 7686).
  await expect(peer.addSeed("nobody.onion:1")).rejects.toMatchObject({
    code: "SEED_UNREACHABLE",
    cause: { name: "GossipError", code: "LOOKUP_FAILED" },
  });
});

test("an event has the time at which it happened, not that at which a block ended", async () => {
  const peer = await startPeer({ detector });
  const events = peer.events();
  blockUntilNoticed(peer);
  const seenAt = Date.now();
  while (Date.now() === seenAt) nap();
  const { value: event } = await events.next();
  expect(event).toMatchObject({ type: "member-updated", member: { health: "not-serving" } });
  expect(event.at).toBeLessThanOrEqual(seenAt);
});

test("a peer that is alone is not-serving while it is blocked, and serves afterwards", async () => {
  const peer = await startPeer({ detector, pingPeriodMs: 1_000 });
  blockUntilNoticed(peer);
  await eventually(() => expect(peer.detail(peer.address)?.health).toBe("serving"));
  await eventually(() => expect(peer.isOwner("key")).toBe(true));
});

test("a peer that has stopped still explains what became of a member", async () => {
  const peer = await startPeer({ detector });
  const other = await startPeer({ seeds: [peer.address] });
  await peer.waitFor(({ size }) => size === 2);
  await other.stop();
  await peer.waitFor(({ size }) => size === 1);
  await peer.stop();
  expect(peer.explain(other.address)).not.toEqual([]);
});

test("certificates may come in an object that holds more", async () => {
  const tls = await (await TestAuthority.make()).issue();
  const peer = await startPeer({ detector, tls });
  const renewed = { ...tls, renew: () => {} };
  await expect(peer.reloadTls(renewed)).resolves.toBeUndefined();
});

test("NODE_OPTIONS are not for the worker, and a process ends once its peer has left", async () => {
  const program = `const { Peer } = await import(${JSON.stringify(BUILT.href)});
    await (await Peer.start({ address: "127.0.0.1:0", detector: "worker" })).leave();`;
  const env = { NODE_OPTIONS: "--input-type=module" };
  await using child = startNode(["--eval", program], { env });
  expect((await child.ended).code).toBe(0);
});

test("the worker loads nothing but Node's own modules", () => {
  const code = readFileSync(new URL("peer/worker/worker-main.cjs", BUILT), "utf8");
  expect(code.match(/require\("(?!node:)[^"]*/g)).toBeNull();
});

test("a peer whose worker dies while it stops has stopped", async () => {
  const [[worker], peer] = await Promise.all([once(process, "worker"), startPeer({ detector })]);
  // The worker has ended by the time it is told to close, and nobody knows yet.
  const post = MessagePort.prototype.postMessage;
  const spy = vi.spyOn(MessagePort.prototype, "postMessage");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: MessagePort, order) {
    if (order?.call?.[0] === "close") void worker.terminate();
    else post.call(this, order);
  });
  await expect(peer.stop()).resolves.toBeUndefined();
});

test("a peer whose worker has died says so, and can be left", async () => {
  const [[worker], peer] = await Promise.all([once(process, "worker"), startPeer({ detector })]);
  await worker.terminate();
  expect(() => peer.details()).toThrow("start a new peer");
  await peer.leave();
});

test.each([
  [{ allow: () => true }, "allow would run"],
  [{ lookup: async () => [] }, "lookup would run"],
  [{ failureDetection: "immediate" }, "cannot report a blocked thread"],
  // The sources have no built file for the worker beside them, as a bundle has none.
  [{}, "out of your bundle"],
] as const)("what cannot work says why: %o", async (options, why) => {
  await expect(Peer.start({ address: "127.0.0.1:0", detector, ...options })).rejects.toThrow(why);
});
