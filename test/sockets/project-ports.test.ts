// Tests how the processes of one project find each other in development mode. Each process records its address in its
// data folder, and that address is used as a seed only while a running process holds the folder's lock.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ProjectPorts } from "../../src/peer/project-ports.js";
import { lockDataDir } from "../../src/peer/storage/data-dir-lock.js";
import { testFolder } from "../support/folder.js";

const LISTEN = "127.0.0.1:7000";

/**
 * Returns helpers that simulate the processes of one project. The ports in these tests are only numbers: nothing
 * listens on them or dials them.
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

test("in development mode, the recorded address of a crashed process is not used as a seed, and its port may be reused", async () => {
  const { crashIn, startIn } = project();
  crashIn("w1", "127.0.0.1:7001");
  const { ports } = await startIn(".");
  expect([ports.addresses, await ports.occupy(7_000)]).toEqual([[LISTEN], []]);
});

test("in development mode, a running process of the same project is used as a seed until it crashes", async () => {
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

test("in development mode, a crashed process's stale address is not used as a seed even if a new process reuses its data folder", async () => {
  const { crashIn, startIn } = project();
  crashIn("w1", "127.0.0.1:7001");
  await startIn("w1");
  const { ports } = await startIn(".");
  expect(await ports.occupy(7_000)).toEqual([]);
});

test("in development mode, if two processes of a project start together, at least one uses the other as a seed", async () => {
  const { startIn } = project();
  const both = [await startIn("."), await startIn("w1")];
  const sources = await Promise.all(both.map(({ ports }, index) => ports.occupy(7_000 + index)));
  expect(sources.flat()).not.toEqual([]);
});
