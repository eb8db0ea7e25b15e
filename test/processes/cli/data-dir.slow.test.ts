// Tests the data directory with real processes that compete for it, or that are killed while they write to it.

import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";
import { DataDir } from "../../../src/peer/storage/data-dir.js";
import { readSnapshot } from "../../../src/peer/storage/snapshot-format.js";
import { startAgent } from "../../support/agent.js";
import { LOADER, startNode } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { leaveSocket, testFolder } from "../../support/folder.js";
import { seededRandom } from "../../support/seeded-random.js";

const WRITER = fileURLToPath(new URL("snapshot-writer.js", import.meta.url));
const SHARERS_SCRIPT = fileURLToPath(new URL("data-dir-sharers.js", import.meta.url));
/**
 * The number of peers that compete for the data directory: the four that data-dir-sharers.js spawns, plus one in that
 * script's own process.
 */
const SHARERS = 5;
const PERMITTED_PEER = fileURLToPath(new URL("permitted-peer.js", import.meta.url));
/**
 * The flags that this version of Node accepts. `PERMISSION` picks the flags that enable the permission model without
 * restricting the network.
 */
const FLAGS = process.allowedNodeEnvironmentFlags;
const PERMISSION = [
  FLAGS.has("--permission") ? "--permission" : "--experimental-permission",
  ...(FLAGS.has("--allow-net") ? ["--allow-net"] : []),
];
const KILLS = 12;
const MAX_BYTES = 1_048_576;
const run = promisify(execFile);

test("a second agent that uses the same data directory exits with a one-line error", async () => {
  const folder = testFolder();
  await using agent = await startAgent(["--data-dir", folder]);
  expect(agent.address).toMatch(/^127\.0\.0\.1:/);
  const flags = ["--listen", "127.0.0.1:0", "--admin", "none", "--data-dir", folder];
  const { code, stderr } = await gossip(["agent", ...flags]);
  expect(code).toBe(1);
  expect(stderr.trim().split("\n")).toHaveLength(1);
  expect(stderr).toContain(folder);
  expect(stderr).toContain("another running peer");
});

describe.each(["cluster", "processes", "threads"])(
  "several peers that compete for one data directory (run as: %s)",
  (way) => {
    const allButOne = [...Array<string>(SHARERS - 1).fill("DATA_DIR_IN_USE"), "started"].join(" ");

    async function outcomesIn(folder: string): Promise<string> {
      const { stdout } = await run(process.execPath, [SHARERS_SCRIPT, way, folder]);
      return stdout.trim();
    }

    test("exactly one of five competing peers acquires a data directory whose previous owner was killed", async () => {
      const folder = testFolder();
      await leaveSocket(join(folder, "lock"));
      expect(await outcomesIn(folder)).toBe(allButOne);
      // Run the script again. The peer that won the first time also exited without releasing the lock.
      expect(await outcomesIn(folder)).toBe(allButOne);
    });
  },
);

test("under Node's permission model, a peer writes its state snapshot and locks its data directory", async () => {
  const dataDir = testFolder();
  const { stdout } = await run(process.execPath, [
    ...PERMISSION,
    "--allow-fs-read=*",
    `--allow-fs-write=${dataDir}`,
    PERMITTED_PEER,
    dataDir,
  ]);
  expect(JSON.parse(stdout)).toEqual({
    said: [],
    second: "DATA_DIR_IN_USE",
    snapshotsWritten: 2,
    snapshotsFailed: 0,
  });
});

test("a process that is killed while it writes its state snapshot leaves a complete snapshot file, and its data directory can be reopened", async () => {
  const folder = testFolder();
  const random = seededRandom(7);
  let lastGeneration = 0;
  for (let kill = 0; kill < KILLS; kill += 1) {
    const writer = startNode([...LOADER, WRITER, folder, String(lastGeneration)]);
    // After its first line of output, the writer writes snapshots continuously.
    await writer.lines.next();
    await waitEventLoopIterations(Math.floor(random() * 2_000));
    await writer.stop();

    const dir = new DataDir(folder, MAX_BYTES);
    await dir.open();
    const found = await dir.read();
    const reading = readSnapshot(found.type === "text" ? found.text : "", "");
    if (reading.type === "fault") expect.fail(`kill ${kill}: the snapshot ${reading.fault}`);
    expect(reading.snapshot.generation).toBeGreaterThan(lastGeneration);
    lastGeneration = reading.snapshot.generation;
    // Opening the directory must delete the temporary file that the killed process left, so that such files do not
    // accumulate.
    expect(readdirSync(folder).sort()).toEqual(["lock", "snapshot.json"]);
    await dir.close();
  }
  await using agent = await startAgent(["--data-dir", folder]);
  expect(agent.log.filter(({ level }) => level === 40)).toEqual([]);
});

/** Waits for `count` event-loop iterations, a finer delay than a timer can give. */
async function waitEventLoopIterations(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}
