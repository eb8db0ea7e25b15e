import { statSync, watch } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startNode } from "../support/child.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { startPeer } from "../support/peers.js";
import { callAll } from "../support/process-cluster.js";
import { runnable } from "../support/runnable.js";
import { Deployment } from "./deployment.js";

test("a replicated map loses no confirmed write during three rolling replacements of all processes, and a crashed process's presence entries are removed", async () => {
  const deployment = new Deployment(new URL("settings-service.ts", import.meta.url));
  let started = 0;
  const missing = (keys) => {
    const held = new Set(keys);
    return deployment.accounts.flat().filter((key) => !held.has(key));
  };
  const add = async () => {
    const service = await deployment.add(`service${started++}`);
    expect(missing(await service.call("atStart"))).toEqual([]);
    await eventually(async () =>
      expect((await service.call("confirmed")).length).toBeGreaterThan(3),
    );
  };

  for (let count = 0; count < 3; count += 1) await add();
  for (let count = 0; count < 9; count += 1) {
    await deployment.remove(deployment.serving[0]);
    await add();
  }
  await eventually(async () =>
    expect(await callAll(deployment.serving, "gateways")).toEqual([3, 3, 3]),
  );

  deployment.accounts.push(await deployment.serving[0].call("confirmed"));
  await deployment.kill([deployment.serving[0]]);
  await eventually(async () =>
    expect(await callAll(deployment.serving, "gateways")).toEqual([2, 2]),
  );
  for (const keys of await callAll(deployment.serving, "keys")) expect(missing(keys)).toEqual([]);
}, 180_000);

test("the file in which a peer saves its replicated maps stays complete and consistent if the process is killed during a save", async () => {
  const dataDir = testFolder();
  const child = startNode(
    runnable(`import { Peer } from "gossip";
      const peer = await Peer.start({ address: "127.0.0.1:0", dataDir: ${JSON.stringify(dataDir)} });
      let round = 0;
      setInterval(() => {
        round += 1;
        for (let key = 0; key < 200; key += 1) peer.map("m").set("k" + key, Buffer.alloc(50_000, round));
      }, 500);`),
  );
  try {
    await eventually(() => statSync(join(dataDir, "maps.bin")));
    await new Promise((resolve) => {
      const watcher = watch(dataDir, (_, name) => {
        if (name?.startsWith("maps.bin.")) resolve(watcher.close());
      });
    });
  } finally {
    await child.stop();
  }
  const peer = await startPeer({ dataDir, listenRetryMs: 10_000 });
  const entries = peer.map("m").entries();
  expect([entries.length, peer.stats().mapFileFaults]).toEqual([200, 0]);
  expect(new Set(entries.map(([, value]) => value[0])).size).toBe(1);
}, 60_000);
