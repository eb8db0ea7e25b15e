// `detector: "worker"`. The project `worker` of vitest.config.ts runs the other scenarios with it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { Peer } from "gossip";
import { expect, onTestFinished, test } from "vitest";
import { eventually } from "../support/eventually.js";
import { startPeer } from "../support/peers.js";

const BLOCKED_PEER = fileURLToPath(new URL("blocked-peer.js", import.meta.url));
const detector = "worker";

test("a blocked application stays listed, does not serve, and misses no message", async () => {
  const watcher = await startPeer();
  const child = spawn(process.execPath, [BLOCKED_PEER, watcher.address]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const other = () => [...watcher.members().values()][1];
  await eventually(() =>
    expect(other()).toMatchObject({ health: "not-serving", reason: "its event loop is blocked" }),
  );
  watcher.topic("meanwhile").publish(Buffer.from("heard"));
  const { probesTimely } = watcher.stats();
  await eventually(() => expect(watcher.stats().probesTimely).toBeGreaterThan(probesTimely + 5));
  child.stdin.write("x");
  await eventually(() =>
    expect(other()).toMatchObject({ health: "serving", info: { name: "heard" } }),
  );
  expect(watcher.stats().failuresDeclared).toBe(0);
});

test("a blocked application gets the message of a member that has left meanwhile", async () => {
  const publisher = await startPeer();
  const child = spawn(process.execPath, [BLOCKED_PEER, publisher.address]);
  onTestFinished(() => void child.kill("SIGKILL"));
  await eventually(() => expect([...publisher.members().values()][1]?.health).toBe("not-serving"));
  publisher.topic("meanwhile").publish(Buffer.from("farewell"));
  await publisher.leave();
  child.stdin.write("x");
  expect(String(await once(child.stdout, "data"))).toBe("farewell");
});

test("a peer reads its own writes at once, and can be read after it has stopped", async () => {
  const peer = await startPeer({ detector });
  expect(peer.isOwner("key")).toBe(true);
  peer.cordon();
  expect(peer.owner("key")).toBeUndefined();
  await peer.leave();
  expect(peer.detail(peer.address)?.phase).toBe("cordoned");
  expect([peer.members().size, peer.stats().faults, peer.health().isJoined]).toEqual([1, 0, false]);
});

test("an error of the worker keeps its code and its cause", async () => {
  const { address } = await startPeer();
  await expect(startPeer({ address, detector })).rejects.toMatchObject({
    code: "ADDRESS_IN_USE",
    cause: { code: "EADDRINUSE" },
  });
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
  [{ failureDetection: "immediate" }, "cannot tell of a blocked thread"],
  // The sources have no built file for the worker beside them, as a bundle has none.
  [{}, "out of your bundle"],
] as const)("what cannot work says why: %o", async (options, why) => {
  await expect(Peer.start({ address: "127.0.0.1:0", detector, ...options })).rejects.toThrow(why);
});
