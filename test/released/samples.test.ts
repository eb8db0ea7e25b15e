// Opens the files that the releases wrote. samples.ts records them.

import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Simulator } from "gossip/simulator";
import { expect, test } from "vitest";
import { readSnapshot } from "../../src/peer/storage/snapshot-format.js";
import { testFolder } from "../support/folder.js";
import { startPeer } from "../support/peers.js";
import { readFiles, samplesOf } from "./sample-files.js";
import { FAILED_JOURNAL, OLD_COPIES, RESTORED_BACKUP } from "./store/disks.js";

const INCIDENTS = {
  "old-copies": OLD_COPIES,
  "failed-journal": FAILED_JOURNAL,
  "restored-backup": RESTORED_BACKUP,
};

function startOn(folder: string) {
  const dataDir = testFolder();
  cpSync(folder, dataDir, { recursive: true });
  return startPeer({ dataDir, cluster: "sample" });
}

test.each(samplesOf("snapshot"))("the snapshot of $release is read whole", ({ folder }) => {
  const text = readFileSync(join(folder, "snapshot.json"), "utf8");
  expect(readSnapshot(text, "sample")).toMatchObject({ snapshot: JSON.parse(text).content });
});

test.each(samplesOf("stopped-map", "crashed-map"))(
  "the $kind of $release opens with all its entries",
  async ({ folder }) => {
    const peer = await startOn(folder);
    const map = peer.map("flags");
    expect(Object.fromEntries(map.keys().map((key) => [key, [...map.get(key)]]))).toEqual({
      größe: [0, 255],
      replaced: [1],
    });
    expect(peer.stats().mapFileFaults).toBe(0);
  },
);

test.each(samplesOf("stopped-store", "crashed-store"))(
  "the $kind of $release opens with all its keys and expiry times",
  async ({ folder }) => {
    const errors = [];
    const store = (await startOn(folder)).store("sessions", {
      onError: (error) => errors.push(error),
    });
    const contents = {};
    for await (const key of store.keys()) contents[key] = await store.get(key);
    expect(contents).toEqual({
      json: { text: "é" },
      bytes: Uint8Array.of(0, 255),
      count: 2,
      expiring: 1,
    });
    expect((await store.entry("expiring")).expiresAt).toBeGreaterThan(Date.UTC(2125));
    expect(errors).toEqual([]);
  },
);

test.each(samplesOf(...Object.keys(INCIDENTS)))(
  "a store recovers its keys from the $kind of $release, and reports the incident",
  async ({ kind, folder }) => {
    await INCIDENTS[kind].open(Simulator, readFiles(folder));
  },
);
