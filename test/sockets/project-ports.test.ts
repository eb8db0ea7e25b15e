// Checks that in development an address is used as a seed only if a running process holds the lock of the folder that
// records it.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ProjectPorts } from "../../src/peer/project-ports.js";
import { lockDataDir } from "../../src/peer/storage/data-dir-lock.js";
import { testFolder } from "../support/folder.js";

const LISTEN = "127.0.0.1:7000";

/**
 * Returns helpers that simulate the processes of one project. Nothing listens on the ports that they use, and nothing
 * dials them.
 */
function project() {
  const sharedDir = testFolder();
  /** Creates a folder as a crashed process leaves it: with an address file, and without a lock. */
  const crashIn = (name: string, address: string) => {
    mkdirSync(join(sharedDir, name), { recursive: true });
    writeFileSync(join(sharedDir, name, "address"), address);
  };
  const startIn = async (name: string) => {
    const dataDir = join(sharedDir, name);
    mkdirSync(dataDir, { recursive: true });
    const lock = await lockDataDir(dataDir);
    let released: Promise<void> | undefined;
    const crash = () => (released ??= lock.release());
    onTestFinished(crash);
    return { ports: await ProjectPorts.of({ address: LISTEN, dataDir }, sharedDir), crash };
  };
  return { crashIn, startIn };
}

test("the address of a crashed process is not used as a seed, and its port may be reused", async () => {
  const { crashIn, startIn } = project();
  crashIn("w1", "127.0.0.1:7001");
  const { ports } = await startIn(".");
  expect([ports.addresses, await ports.occupy(7_000)]).toEqual([[LISTEN], []]);
});

test("a running process is a seed until it crashes", async () => {
  const { startIn } = project();
  const first = await startIn(".");
  await first.ports.occupy(7_000);
  const { ports } = await startIn("w1");
  const [source] = await ports.occupy(7_001);
  expect(ports.addresses).toEqual([LISTEN, "127.0.0.1:0"]);
  await expect(source(new AbortController().signal)).resolves.toEqual([LISTEN]);
  await first.crash();
  await expect(source(new AbortController().signal)).resolves.toEqual([]);
});

test("a process that reuses the folder of a crashed process does not make the stale address in it a seed", async () => {
  const { crashIn, startIn } = project();
  crashIn("w1", "127.0.0.1:7001");
  await startIn("w1");
  const { ports } = await startIn(".");
  expect(await ports.occupy(7_000)).toEqual([]);
});

test("of two processes that start together, at least one finds the other", async () => {
  const { startIn } = project();
  const both = [await startIn("."), await startIn("w1")];
  const sources = await Promise.all(both.map(({ ports }, index) => ports.occupy(7_000 + index)));
  expect(sources.flat()).not.toEqual([]);
});
