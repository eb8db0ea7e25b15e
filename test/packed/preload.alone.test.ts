// Tests in which processes and threads the module of docs/guides/any-framework.md starts a peer.

import { copyFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { type Child, startNode } from "../support/child.js";
import { freePorts } from "../support/hosts.js";
import { projectOf } from "./guide-driver.js";
import { PM2_PACKAGE, startPm2 } from "./pm2.js";
import { npmInstall, PINNED } from "./projects.js";
import { PATIENCE } from "./replicas.js";

const FOLDER = projectOf(["docs/guides/any-framework.md"], {
  "task.mjs": `
    import { peer } from "./cluster.mjs";
    process.exitCode = peer === undefined ? 0 : 1;
    await peer?.stop();`,
  "server.mjs": `
    import { fork } from "node:child_process";
    import { once } from "node:events";
    import { Worker } from "node:worker_threads";
    import { peer as bundledPeer } from "./bundled.mjs";
    import { peer } from "./cluster.mjs";
    const [forkPeers] = await once(fork("task.mjs"), "exit");
    const [threadPeers] = await once(new Worker("./task.mjs"), "exit");
    const report = { address: peer.address, isShared: peer === bundledPeer, forkPeers, threadPeers };
    console.log("report " + JSON.stringify(report));`,
  "late-import.mjs": `
    import { peer } from "./cluster.mjs";
    await peer.cordon("maintenance");
    await import("./bundled.mjs");
    console.log("loaded");`,
  "primary.mjs": `
    import cluster from "node:cluster";
    cluster.setupPrimary({ exec: "server.mjs" });
    cluster.fork();
    cluster.fork();`,
});

beforeAll(async () => {
  copyFileSync(join(FOLDER, "cluster.mjs"), join(FOLDER, "bundled.mjs"));
  await npmInstall(FOLDER, "--ignore-scripts", PINNED, await packBuilt(ROOT, FOLDER), PM2_PACKAGE);
});
afterAll(() => rmSync(FOLDER, { recursive: true, maxRetries: 5 }));

/** Returns the variables that `count` servers share, and the addresses that their peers should take. */
async function settingsFor(count: number) {
  const addresses = (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
  const env = { GOSSIP_LISTEN: addresses[0], GOSSIP_SEEDS: addresses[0], GOSSIP_CLUSTER: "test" };
  return { addresses, env };
}

async function expectPeersOnlyAt(addresses: string[], child: Child): Promise<void> {
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.error(child.stdout, child.stderr);
    // After a SIGKILL, PM2 would leave the workers of its fork mode running.
    child.kill("SIGTERM");
    await child.ended;
  });
  const reports = () => child.stdout.match(/(?<=report )\{.*\}/g) ?? [];
  await expect.poll(reports, PATIENCE).toHaveLength(addresses.length);
  expect(new Set(reports().map((text) => JSON.parse(text)))).toEqual(
    new Set(
      addresses.map((address) => ({ address, isShared: true, forkPeers: 0, threadPeers: 0 })),
    ),
  );
}

test("a server shares one peer with a bundled copy of the module, and its fork and worker thread start no peer", async () => {
  const { addresses, env } = await settingsFor(1);
  const server = startNode(["--import", "./cluster.mjs", "server.mjs"], { cwd: FOLDER, env });
  await expectPeersOnlyAt(addresses, server);
});

test("each worker of node:cluster starts a peer, and a primary with PEER_PID=none does not", async () => {
  const { addresses, env } = await settingsFor(2);
  const options = { cwd: FOLDER, env: { ...env, PEER_PID: "none" } };
  const primary = startNode(["--import", "./cluster.mjs", "primary.mjs"], options);
  await expectPeersOnlyAt(addresses, primary);
});

test.each(["cluster", "fork"])(
  "each worker of PM2's %s mode starts a peer with the variables of the ecosystem file",
  async (mode) => {
    const { addresses, env } = await settingsFor(2);
    const app = {
      name: mode,
      script: "server.mjs",
      node_args: `--import ${join(FOLDER, "cluster.mjs")}`,
      exec_mode: mode,
      instances: 2,
      env,
    };
    writeFileSync(join(FOLDER, "ecosystem.json"), JSON.stringify({ apps: [app] }));
    await expectPeersOnlyAt(addresses, startPm2(FOLDER, "start ecosystem.json --no-daemon"));
  },
);

test("a bundled copy of the module loads even if the peer is no longer ready", async () => {
  const { env } = await settingsFor(1);
  await using server = startNode(["late-import.mjs"], { cwd: FOLDER, env });
  await expect.poll(() => server.stdout, PATIENCE).toContain("loaded");
});
