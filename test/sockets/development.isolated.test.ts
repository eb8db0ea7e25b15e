// Tests that with GOSSIP_DEV the processes of a project keep their data inside the project folder, and discover each
// other.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { optionsFromEnv, type PeerOptions } from "gossip";
import { shutDown } from "gossip/http";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { startPeer } from "../support/peers.js";

// A peer in development logs to stderr.
beforeEach(() => void vi.spyOn(process.stderr, "write").mockReturnValue(true));
afterEach(() => void vi.restoreAllMocks());

function optionsIn(folder: string, variables = {}): PeerOptions {
  const cwd = vi.spyOn(process, "cwd").mockReturnValue(folder);
  const options = optionsFromEnv({ GOSSIP_DEV: "true", ...variables });
  cwd.mockRestore();
  return options;
}

function newProject(): string {
  const project = testFolder();
  writeFileSync(join(project, "package.json"), "{}");
  mkdirSync(join(project, "scripts"));
  return project;
}

test("with GOSSIP_DEV, a lone peer keeps its data in a git-ignored folder across a restart, shuts down without a delay, and does not wait for other members", async () => {
  const options = optionsIn(newProject());
  const first = await startPeer(options);
  await first.store("sessions").set("ada", 1);
  await shutDown(first);
  expect(first.runtime.noticeMs).toBe(0);
  const next = await eventually(() => startPeer({ ...options, address: first.address }));
  expect(next.health().stage).toBe("alone");
  expect(await next.store("sessions").get("ada")).toBe(1);
  expect(readFileSync(`${options.dataDir}/.gitignore`, "utf8")).toBe("*\n");
});

test.each([
  ["skips its delay and logs no warning if the only other member owns no keys", "never", 0, 0],
  [
    "waits one second and warns that it has a store's last copies if the only other member is an ordinary peer",
    "auto",
    1_000,
    1,
  ],
])("with GOSSIP_DEV, shutDown() %s", async (_, ownsKeys, noticeMs, warnings) => {
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const server = await startPeer({ ...optionsIn(newProject()), logger });
  await server.store("sessions").set("ada", 1);
  const other = await startPeer({ seeds: [server.address], ownsKeys });
  await eventually(() => expect(server.members().has(other.address)).toBe(true));
  await shutDown(server);
  expect(server.runtime.noticeMs).toBe(noticeMs);
  expect(logger.warn.mock.calls).toHaveLength(warnings);
});

test("with GOSSIP_DEV, peers of one project folder that start together form a cluster, and a peer of another project stays separate", async () => {
  const options = optionsIn(newProject());
  const peers = await Promise.all([options, options, optionsIn(newProject())].map(startPeer));
  await eventually(() => expect(peers.map((peer) => peer.members().size)).toEqual([2, 2, 1]));
});

test("with GOSSIP_DEV, a script joins a running server that has the script's listen address, and the server only logs the script's crash", async () => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const project = newProject();
  const server = await startPeer(optionsIn(project));
  await server.store("sessions").set("ada", 1);
  const script = await startPeer(
    optionsIn(join(project, "scripts"), { GOSSIP_LISTEN: server.address }),
  );
  expect(await script.store("sessions", { hold: false }).get("ada")).toBe(1);
  await script.stop();
  await eventually(() => expect(String(write.mock.calls)).toContain(script.address));
  await server.ready();
});

test("with GOSSIP_DEV, a restarted server recovers its stores even if another program of the project stopped last", async () => {
  const options = optionsIn(newProject());
  const server = await startPeer(options);
  await server.store("sessions").set("ada", 1);
  const { argv } = process;
  process.argv = ["node", "script.js"];
  const script = await startPeer(options).finally(() => (process.argv = argv));
  await server.stop();
  await script.leave();
  expect(await (await startPeer(options)).store("sessions").get("ada")).toBe(1);
});

test("with GOSSIP_DEV, a peer deletes its address file when it stops, and uses no former member as a seed after a restart", async () => {
  const options = optionsIn(newProject());
  const [first, second] = [await startPeer(options), await startPeer(options)];
  await eventually(() => expect(first.members().size).toBe(2));
  await Promise.all([first.stop(), second.stop()]);
  expect(existsSync(`${options.dataDir}/address`)).toBe(false);
  const next = await startPeer(options);
  expect([next.seeds(), next.health().stage]).toEqual([[], "alone"]);
});

test("other environment variables override the defaults of GOSSIP_DEV, and GOSSIP_DEV causes a warning in production", () => {
  const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  const variables = { GOSSIP_DATA_DIR: "data", GOSSIP_ALONE_AFTER: "2s", NODE_ENV: "production" };
  expect(optionsIn(newProject(), variables)).toMatchObject({
    dataDir: "data",
    aloneAfterMs: 2_000,
  });
  expect(optionsFromEnv({ GOSSIP_DEV: "false", NODE_ENV: "production" })).toEqual(
    optionsFromEnv({}),
  );
  expect(emit.mock.calls).toEqual([[expect.stringContaining("NODE_ENV"), "GossipWarning"]]);
});
