// Tests peers in overlapping worker threads. In development, Nitro runs the server in a worker thread, and starts the
// next thread before the previous one has exited.

import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test } from "vitest";
import { testFolder } from "../support/folder.js";

/**
 * The worker thread's program. It posts "waiting" or "started", and then answers each message with an incremented
 * counter and the number of members.
 */
const SERVER = `
  import { parentPort, workerData } from "node:worker_threads";
  import { sharedPeer } from ${JSON.stringify(new URL("../../dist/index.js", import.meta.url))};
  const nothing = () => {};
  const info = (_, message) => message.startsWith("waiting up to") && parentPort.postMessage("waiting");
  const logger = { debug: nothing, info, warn: nothing, error: nothing };
  const peer = await sharedPeer({ address: "127.0.0.1:0", dev: true, dataDir: workerData, logger });
  parentPort.postMessage("started");
  parentPort.on("message", async () => {
    const { value } = await peer.store("visits").increment("home");
    parentPort.postMessage({ count: value, members: peer.members().size });
  });`;

function newProject(server = SERVER) {
  const folder = testFolder();
  const [program, dataDir] = [join(folder, "server.mjs"), join(folder, "data")];
  writeFileSync(program, server);
  const startThread = () => {
    const thread = new Worker(program, { workerData: dataDir, execArgv: [] });
    onTestFinished(async () => void (await thread.terminate()));
    const visit = () =>
      new Promise((resolve, reject) => {
        thread.on("error", reject).on("message", (message) => message.count && resolve(message));
        thread.postMessage("visit");
      });
    return { thread, visit };
  };
  return { dataDir, startThread };
}

test("in development mode, a peer in a new worker thread recovers the previous thread's store, even if the two threads briefly overlap", {
  tags: "slow",
}, async () => {
  const { dataDir, startThread } = newProject();
  let earlier = startThread();
  await earlier.visit();
  for (const count of [2, 3]) {
    const next = startThread();
    await once(next.thread, "message");
    await earlier.thread.terminate();
    expect(await next.visit()).toEqual({ count, members: 1 });
    earlier = next;
  }
  expect(existsSync(join(dataDir, "w1"))).toBe(false);
});

test("unlike `sharedPeer`, `Peer.start` in a worker thread does not wait for another thread to release the development data directory", {
  tags: "slow",
}, async () => {
  const server = SERVER.replace("{ sharedPeer }", "{ Peer }").replace("sharedPeer(", "Peer.start(");
  const { startThread } = newProject(server);
  await startThread().visit();
  expect(await once(startThread().thread, "message")).toEqual(["started"]);
});

test("in development mode, a peer in a new worker thread forms a cluster with the peer of an earlier thread that keeps running", {
  tags: "slow",
}, async () => {
  const { startThread } = newProject();
  await startThread().visit();
  expect(await startThread().visit()).toEqual({ count: 2, members: 2 });
});
