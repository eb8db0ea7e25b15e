// Tests what a peer saves in its data directory, and how it uses that data after a restart.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { writeSnapshot } from "../../src/peer/storage/snapshot-format.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { unusedAddress } from "../support/hosts.js";
import {
  errorOf,
  expectAllSeeAll,
  forEachFailureDetection,
  restartPeer,
  startCluster,
  startPeer,
} from "../support/peers.js";
import { IS_WINDOWS } from "../support/platform.js";
import { RecordingLogger } from "../support/recording-logger.js";
import { testEach } from "../support/test-sets.js";

const MAX_BYTES = 1_048_576;

interface SnapshotContent {
  readonly generation: number;
  readonly savedAt: number;
  readonly members: readonly { readonly address: string }[];
}

function contentIn(dataDir: string): SnapshotContent {
  const text = readFileSync(join(dataDir, "snapshot.json"), "utf8");
  return (JSON.parse(text) as { content: SnapshotContent }).content;
}

function keptIn(dataDir: string): string[] {
  return contentIn(dataDir)
    .members.map(({ address }) => address)
    .sort();
}

forEachFailureDetection(() => {
  test("a restarted peer keeps dialling the members saved in its data directory until they return", async () => {
    const folder = testFolder();
    const dataDir = join(folder, "a");
    // The other peer needs a data directory too, so that it remembers its cluster after the restart. Otherwise it would
    // start a new cluster, and two clusters do not merge merely because one peer has saved the other's address.
    const ofOther = { name: "b", dataDir: join(folder, "b") };
    const other = await startPeer(ofOther);
    const peer = await startPeer({ name: "a", dataDir, seeds: [other.address] });
    await eventually(() => expectAllSeeAll([peer, other]));
    await Promise.all([peer.stop(), other.stop()]);

    const again = await restartPeer(peer.address, { name: "a", dataDir });
    // The peer has tried to reach the other member and failed, and must still have its address saved.
    await eventually(() => {
      const { linksOpened, exchangesFailed } = again.stats();
      expect(linksOpened + exchangesFailed).toBeGreaterThan(0);
    });
    expect(keptIn(dataDir)).toEqual([other.address]);
    expect(again.members().size).toBe(1);
    const otherAgain = await restartPeer(other.address, ofOther);
    await eventually(() => expectAllSeeAll([again, otherAgain]));
  });
});

test("a member that has left is not saved in a peer's snapshot.json", async () => {
  const dataDir = testFolder();
  const [first, second, third] = await startCluster(3);
  const peer = await startPeer({ name: "d", dataDir, seeds: [first.address] });
  await eventually(() => expect(peer.members().size).toBe(4));
  await third?.leave();
  await eventually(() => expect(peer.members().size).toBe(3));
  await peer.stop();
  expect(keptIn(dataDir)).toEqual([first.address, second?.address].sort());
});

describe("a snapshot file that is unusable", () => {
  const owner = { cluster: "", address: "127.0.0.1:1" };
  const good = writeSnapshot(
    { generation: 1, version: 1, savedAt: 1, members: [] },
    owner,
    MAX_BYTES,
  );

  testEach({
    quick: [["torn", good.slice(0, 40)]],
    slow: [
      ["empty", ""],
      ["foreign", "a shopping list"],
      ["from another cluster", good.replace('"cluster":""', '"cluster":"x"')],
      ["newer", good.replace('"version":1', '"version":2')],
    ],
  })(
    "a snapshot.json that is %s is moved aside with a warning, and the peer joins through its seeds",
    async (_, text) => {
      const dataDir = testFolder();
      const file = join(dataDir, "snapshot.json");
      writeFileSync(file, text);
      const other = await startPeer({ name: "b" });
      const logger = new RecordingLogger();
      const peer = await startPeer({ name: "a", dataDir, seeds: [other.address], logger });
      await eventually(() => expectAllSeeAll([peer, other]));
      const [warning, ...more] = logger.lines.filter(({ level }) => level === "warn");
      expect(more).toEqual([]);
      expect(warning?.message).toContain(file);
      expect(warning?.message).toContain(`${file}.aside-1`);
      expect(readFileSync(`${file}.aside-1`, "utf8")).toBe(text);
      expect(peer.stats().snapshotsFailed).toBe(1);
      // The peer writes a valid snapshot in place of the unusable file.
      await eventually(() => expect(keptIn(dataDir)).toEqual([other.address]));
    },
  );
});

describe("a data directory that cannot be written", () => {
  test("a data directory that cannot be written refuses the start, except in development mode", async () => {
    const file = join(testFolder(), "file");
    writeFileSync(file, "");
    const dataDir = join(file, "data");
    await expect(startPeer({ dataDir })).rejects.toThrow(`${dataDir} cannot be written`);
    const peer = await startPeer({ dataDir, dev: true, logger: new RecordingLogger() });
    expect(peer.stats()).toMatchObject({ snapshotsWritten: 0, snapshotAgeMs: undefined });
  });

  test("a peer writes its snapshot again after its deleted data directory is recreated", {
    tags: "slow",
  }, async () => {
    const dataDir = join(testFolder(), "data");
    const logger = new RecordingLogger();
    const peer = await startPeer({ name: "a", dataDir, logger });
    expect(peer.stats().snapshotsWritten).toBe(1);
    rmSync(dataDir, { recursive: true });
    await startPeer({ name: "b", seeds: [peer.address] });
    await eventually(() => expect(peer.stats().snapshotsFailed).toBeGreaterThan(0));
    expect(peer.stats().snapshotAgeMs).toBeGreaterThan(0);
    mkdirSync(dataDir);
    const third = await startPeer({ name: "c", seeds: [peer.address] });
    await eventually(() => expect(keptIn(dataDir)).toContain(third.address));
    // `snapshotsWritten` rises only after the directory has been synced too, so it can lag behind the file.
    await eventually(() => expect(peer.stats().snapshotsWritten).toBeGreaterThan(1));
  });
});

describe("the lock on a data directory", () => {
  test("a peer that fails to listen on its address releases the lock on its data directory", async () => {
    const dataDir = testFolder();
    const address = await unusedAddress();
    await startPeer({ name: "a", address });
    const error = await errorOf(startPeer({ name: "b", address, dataDir }));
    expect(error.code).toBe("ADDRESS_IN_USE");
    await startPeer({ name: "b", dataDir });
  });
});

test("a peer without maps or stores leaves only its snapshot in the data directory after leave()", async () => {
  const dataDir = testFolder();
  const peer = await startPeer({ dataDir });
  expect(existsSync(join(dataDir, "lock"))).toBe(!IS_WINDOWS);
  await peer.leave();
  expect(readdirSync(dataDir)).toEqual(["snapshot.json"]);
});
