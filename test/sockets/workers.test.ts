// Tests peers that act as PM2 workers, which are configured with the same port and data directory.

import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../support/folder.js";
import { freePorts } from "../support/hosts.js";
import { startPeer } from "../support/peers.js";
import { needsPosix, pretendPlatform } from "../support/platform.js";
import { testEach } from "../support/test-sets.js";

async function workerOptions() {
  vi.stubEnv("pm_id", "0");
  onTestFinished(() => void vi.unstubAllEnvs());
  const [port] = await freePorts(4);
  return { address: `127.0.0.1:${port}`, cluster: "shop" };
}

testEach({ quick: ["main"], slow: ["worker"] })(
  "replicated maps keep their data through a rolling reload of PM2 workers that share a port and a data directory (failure detector thread: %s)",
  async (detector) => {
    const options = { ...(await workerOptions()), detector, dataDir: testFolder() };
    let old = await startPeer(options);
    expect(old.seeds()).toEqual([]);
    for (const release of [1, 2, 3]) {
      const next = await startPeer(options);
      await next.ready();
      expect(next.members().size).toBe(2);
      await next.map("config").set("release", Uint8Array.of(release));
      await old.leave();
      old = next;
    }
    await old.leave();
    const config = (await startPeer(options)).map("config");
    await config.ready();
    expect(config.get("release")?.[0]).toBe(3);
  },
);

test("a PM2 worker on the configured port finds a worker that fell back to another port, even on a system without /proc", {
  tags: "slow",
}, async () => {
  needsPosix("sockets in a directory");
  pretendPlatform("darwin");
  const options = await workerOptions();
  const first = await startPeer(options);
  expect(first.seeds()).toEqual([]);
  await (await startPeer(options)).ready();
  await first.leave();
  const next = await startPeer(options);
  await next.ready();
  expect(next.members().size).toBe(2);
});

test.each([{ cluster: "" }, { listenRetryMs: 0 }, { advertiseAddress: "127.0.0.1:1" }])(
  "a second PM2 worker with the options %j fails with ADDRESS_IN_USE instead of moving to another port",
  async (more) => {
    const options = { ...(await workerOptions()), ...more };
    await startPeer(options);
    await expect(startPeer(options)).rejects.toMatchObject({ code: "ADDRESS_IN_USE" });
  },
);
