// Smoke tests of a new user's first steps with the built package. They use only Node.js, so that they are
// easy to run on another platform.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Peer } from "gossip";

const MAIN = "dist/cli/main.js";
const ANY_PORT = "127.0.0.1:0";
const KEYS = 900;
const PATIENCE_MS = 120_000;
const folder = mkdtempSync(join(tmpdir(), "gossip-"));
const cleanUps = [];

afterEach(() => Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp())));
after(() => rmSync(folder, { recursive: true, maxRetries: 5 }));

async function startPeer(options) {
  const peer = await Peer.start({ address: ANY_PORT, ...options });
  cleanUps.push(() => peer.stop());
  return peer;
}

async function freeAddress() {
  const peer = await startPeer();
  await peer.stop();
  return peer.address;
}

/**
 * Starts a Node process with an IPC channel. A peer checks whether it runs in a node:cluster worker only if its process
 * has such a channel, so this also tests that check.
 */
function startNode(...args) {
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit", "ipc"] });
  const ended = once(child, "exit");
  let unread = "";
  child.stdout.on("data", (text) => {
    unread += text;
  });
  const kill = async () => {
    child.kill("SIGKILL");
    await ended;
  };
  const prints = async (pattern) => {
    const endAtMs = Date.now() + PATIENCE_MS;
    while (!pattern.test(unread) && child.exitCode === null && Date.now() < endAtMs)
      await sleep(20);
    assert.match(unread, pattern);
    const match = pattern.exec(unread);
    unread = unread.slice(match.index + match[0].length);
    return match[1];
  };
  cleanUps.push(kill);
  return { ended, kill, prints };
}

function startProgram(code, ...args) {
  return startNode("--input-type=module", "--eval", code, "app.mjs", ...args);
}

async function gossip(...args) {
  const env = { ...process.env, GOSSIP_TIMEOUT: `${PATIENCE_MS}ms` };
  const options = { env, timeout: PATIENCE_MS };
  return (await promisify(execFile)(process.execPath, [MAIN, ...args], options)).stdout;
}

test("every entry point of the package loads, by import and by require", async () => {
  const { exports } = JSON.parse(readFileSync("package.json", "utf8"));
  for (const path of Object.keys(exports).filter((each) => !/\*|\.json$/.test(each))) {
    const name = path.replace(".", "gossip");
    await import(name);
    createRequire(import.meta.url)(name);
  }
});

test("`gossip demo` completes successfully", async () => {
  assert.match(await gossip("demo"), /All went as it should/);
});

test("the README's first program sees a member join and fail", async () => {
  const [, code] = /```js\n(.*?)```/s.exec(readFileSync("README.md", "utf8"));
  const seed = await freeAddress();
  const first = startProgram(code, "ada", seed);
  await first.prints(/ada listens/);
  const second = startProgram(code, "bob", ANY_PORT, seed);
  await second.prints(/member-joined ada/);
  await first.kill();
  await second.prints(/member-failed ada/);
});

test("a running peer locks its dataDir against a second peer, and the store in that directory survives a kill and a graceful stop", async () => {
  const options = { address: await freeAddress(), dataDir: join(folder, "Zoë's data".repeat(12)) };
  const writer = startProgram(`
    import { Peer } from "gossip";
    const store = (await Peer.start(${JSON.stringify(options)})).store("carts");
    for (let key = 0; key < ${KEYS}; key++) await store.set(String(key), key);
    console.log("written");
  `);
  await writer.prints(/written/);
  await assert.rejects(startPeer({ dataDir: options.dataDir }), { code: "DATA_DIR_IN_USE" });
  await writer.kill();
  assert.ok(existsSync(join(options.dataDir, "snapshot.json")));
  for (const detector of ["main", "worker"]) {
    const peer = await startPeer({ ...options, detector });
    const store = peer.store("carts");
    for (let key = 0; key < KEYS; key++) assert.equal(await store.get(String(key)), key);
    await peer.leave();
  }
});

test("an agent runs a health check, times out a hanging handler program, serves its dashboard, and leaves on request", async () => {
  const [address, admin] = [await freeAddress(), await freeAddress()];
  const hanging = join(folder, "hanging.js");
  writeFileSync(hanging, "setInterval(() => {}, 1000)");
  const agent = startNode(
    ...[MAIN, "agent", "--listen", address, "--admin", admin],
    ...["--check-command", "exit 0", "--check-interval", "1s"],
    ...["--handle", `hang=${process.execPath} ${hanging}`, "--handle-timeout", "200ms"],
  );
  await agent.prints(/passes its check/);
  const peer = await startPeer({ seeds: [address] });
  await peer.ready();
  const request = peer.request(address, "hang", undefined, { timeoutMs: PATIENCE_MS });
  await assert.rejects(request, { handlerCode: "TIMED_OUT" });
  assert.match(await gossip("members", "--admin", admin), /health=passing/);
  // Use `http.get`, because `fetch` cannot connect under Wine 8.
  const [page] = await once(get(`http://${admin}/`), "response");
  assert.match((await page.toArray()).join(""), /assets\/index-/);
  await gossip("leave", "--admin", admin);
  assert.deepEqual(await agent.ended, [0, null]);
});
