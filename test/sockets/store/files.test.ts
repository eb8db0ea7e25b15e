// Tests the file that a store without a journal saves in the data directory, and how an unusable file is handled.

import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Peer } from "gossip";
import { expect, onTestFinished, test } from "vitest";
import { testFolder } from "../../support/folder.js";

async function open(dataDir: string, options = {}, storeOptions = {}) {
  const peer = await Peer.start({ address: "127.0.0.1:0", dataDir, ...options });
  const errors = [];
  onTestFinished(() => peer.stop());
  return {
    peer,
    errors,
    store: peer.store("sessions", {
      journal: false,
      ...storeOptions,
      onError: (error) => errors.push(error),
    }),
  };
}

const filesIn = (dataDir: string) =>
  readdirSync(dataDir).filter((name) => name.startsWith("store-"));

async function saved(): Promise<[string, string]> {
  const dataDir = testFolder();
  const { peer, store } = await open(dataDir);
  await Promise.all([store.set("a", "é"), store.set("b", 1, { ttlMs: 3_600_000 })]);
  await peer.leave();
  return [dataDir, join(dataDir, filesIn(dataDir)[0])];
}

test("a store without a journal saves its keys and expiry times to a file when the peer leaves, and a later start loads and removes that file", async () => {
  const [dataDir] = await saved();
  const { store } = await open(dataDir);
  expect(await store.get("a")).toBe("é");
  expect((await store.entry("b")).expiresAt - Date.now()).toBeGreaterThan(3_000_000);
  await expect.poll(() => filesIn(dataDir)).toEqual([]);
});

test("a store loads all keys from a saved file of format version 1", async () => {
  const [dataDir, file] = await saved();
  copyFileSync(new URL("../../released/store-1.bin", import.meta.url), file);
  const { store } = await open(dataDir);
  const keys = ["json", "bytes", "count", "deleted", "expired"];
  expect(await Promise.all(keys.map((key) => store.get(key)))).toEqual([
    { text: "é" },
    Uint8Array.of(0, 255),
    2,
    undefined,
    undefined,
  ]);
});

test.each([
  ["is cut short", (bytes) => bytes.subarray(0, -1), /checksum does not match/],
  ["has a later format version", (bytes) => bytes.fill(2, 11, 12), /has format 2/],
  ["is empty", () => "", /is not a store file/],
])("a store's saved file that %s is reported and moved aside", async (_, damage, message) => {
  const [dataDir, file] = await saved();
  writeFileSync(file, damage(readFileSync(file)));
  const { store, errors } = await open(dataDir);
  expect(await store.get("a")).toBeUndefined();
  expect(errors).toMatchObject([{ code: "STATE_LOST", message: expect.stringMatching(message) }]);
  expect(filesIn(dataDir)).toEqual([expect.stringContaining(".aside-")]);
});

test("a store loads its saved file completely even if the file is larger than a lowered maxBytes", async () => {
  const dataDir = testFolder();
  const first = await open(dataDir);
  for (let key = 0; key < 24; key += 1) await first.store.set(`${key}`, new Uint8Array(500_000));
  const { keys } = first.peer.storeStats()[0].own;
  await first.peer.leave();
  const { peer, store } = await open(dataDir, {}, { maxBytes: 100_000 });
  await store.ready();
  expect(peer.storeStats()[0].own.keys).toBe(keys);
});
