// Tests a store's journal on a real disk, and how a start handles an unusable journal.

import {
  cpSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { Peer } from "gossip";
import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../support/folder.js";
import { IS_WINDOWS } from "../../support/platform.js";

const ID_FILE = "snapshot.json.directory-id";

async function open(dataDir, options = {}, seeds = []) {
  const peer = await Peer.start({ address: "127.0.0.1:0", dataDir, seeds });
  const errors = [];
  onTestFinished(() => peer.stop());
  const store = peer.store("sessions", {
    ...options,
    onError: ({ message }) => errors.push(message),
  });
  const read = (keys = ["a", "b", "c"]) => Promise.all(keys.map((key) => store.get(key)));
  return { peer, store, errors, read };
}

const filesIn = (dataDir, pattern) => readdirSync(dataDir).filter((name) => pattern.test(name));

/**
 * Writes three keys, and returns a copy of the data directory as a crash right after the third acknowledged write would
 * leave it.
 */
async function crashed() {
  const [running, dataDir] = [testFolder(), testFolder()];
  const { store } = await open(running);
  await store.ready();
  for (const key of ["a", "b", "c"]) await store.set(key, `value-${key}`);
  const [journal] = filesIn(running, /journal$/);
  for (const name of [journal, ID_FILE]) cpSync(join(running, name), join(dataDir, name));
  return { dataDir, file: join(dataDir, journal) };
}

test.each([
  ["is intact", (bytes) => bytes, "value-c"],
  ["ends in zeros", (bytes) => Buffer.concat([bytes, Buffer.alloc(99)]), "value-c"],
  ["ends in a partly written record", (bytes) => bytes.subarray(0, -3), undefined],
])(
  "a store's journal that %s is loaded without errors, and can be appended to",
  async (_, change, last) => {
    const { dataDir, file } = await crashed();
    if (!IS_WINDOWS) expect(statSync(file).mode & 0o777).toBe(0o600);
    writeFileSync(file, change(readFileSync(file)));
    const first = await open(dataDir);
    await first.store.delete("a");
    await first.peer.stop();
    rmSync(join(dataDir, filesIn(dataDir, /bin$/)[0]));
    const { read, errors } = await open(dataDir);
    expect([await read(), first.errors, errors]).toEqual([[undefined, "value-b", last], [], []]);
  },
);

test.each([
  ["is damaged", (bytes) => bytes.indexOf("value-b"), /is damaged after byte/, "value-a"],
  ["has a later format version", () => 13, /has format 2/, undefined],
])("a store's journal that %s is reported and moved aside", async (_, placeIn, message, first) => {
  const { dataDir, file } = await crashed();
  const bytes = readFileSync(file);
  writeFileSync(file, bytes.fill(2, placeIn(bytes), placeIn(bytes) + 1));
  const { read, errors, store } = await open(dataDir);
  await store.acceptOldCopies();
  expect(await read()).toEqual([first, undefined, undefined]);
  expect(errors[0]).toMatch(message);
  expect(readFileSync(join(dataDir, filesIn(dataDir, /aside/)[0]))).toEqual(bytes);
});

test("a store moves its journal aside if the data directory's ID file is missing, as it is after an earlier release has used the directory", async () => {
  const { dataDir } = await crashed();
  rmSync(join(dataDir, ID_FILE));
  expect(await (await open(dataDir)).read(["a"])).toEqual([undefined]);
  expect(filesIn(dataDir, /aside/)).toHaveLength(1);
});

test("a store that restarts with journaling newly enabled loads its snapshot file, and deletes that file before the first write completes", async () => {
  const dataDir = testFolder();
  const first = await open(dataDir, { journal: false });
  await first.store.set("a", 1);
  await first.peer.leave();
  const second = await open(dataDir);
  await second.store.set("b", 2);
  expect(filesIn(dataDir, /bin$/)).toEqual([]);
  await second.peer.stop();
  rmSync(join(dataDir, filesIn(dataDir, /bin$/)[0]));
  expect(await (await open(dataDir)).read(["a", "b"])).toEqual([1, 2]);
});

test("a store opened with journal: false loads an existing journal, and then removes it", async () => {
  const { dataDir } = await crashed();
  expect(await (await open(dataDir, { journal: false })).read(["c"])).toEqual(["value-c"]);
  await expect.poll(() => filesIn(dataDir, /journal/)).toEqual([]);
});

test("a store's journal keeps working while the process is out of file descriptors", async () => {
  const { peer, store, errors } = await open(testFolder());
  await store.ready();
  const { disk } = peer.runtime.setup.storeFolder;
  let failures = 0;
  disk.sync = () => {
    failures += 1;
    return Promise.reject(Object.assign(new Error("too many open files"), { code: "EMFILE" }));
  };
  await store.set("a", 1);
  await expect.poll(() => failures).toBeGreaterThan(1);
  expect([peer.storeStats()[0].own.journal, errors]).toEqual(["working", []]);
});

test("a restarted pm2 worker recovers store data from a stopped worker's folder, and a worker that starts later can still use that folder", {
  tags: "slow",
  timeout: 60_000,
}, async () => {
  vi.stubEnv("pm_id", "0");
  onTestFinished(() => void vi.unstubAllEnvs());
  const dataDir = testFolder();
  const options = { recoveryMs: 60_000 };
  const first = await open(dataDir);
  const second = await open(dataDir, {}, [first.peer.address]);
  await second.store.ready();
  await first.peer.leave();
  await second.store.set("a", 1);
  await second.peer.leave();
  // Make the folder with the newest data look old, so that the restarted worker picks the other, outdated folder.
  utimesSync(join(dataDir, "w1", "snapshot.json"), 1, 1);
  const lone = await open(dataDir, options);
  expect([await lone.read(["a"]), lone.errors]).toEqual([[1], []]);
  await lone.store.delete("a");
  const late = await open(dataDir, options, [lone.peer.address]);
  await late.store.ready();
  expect([await late.read(["a"]), filesIn(dataDir, /^w/)]).toEqual([[undefined], ["w1"]]);
});

test("a store loads all keys from a journal of format version 1", async () => {
  const { dataDir, file } = await crashed();
  cpSync(new URL("../../released/store-journal-1.bin", import.meta.url), file);
  writeFileSync(join(dataDir, ID_FILE), "1\n");
  const { read, errors } = await open(dataDir);
  expect(await read(["json", "bytes", "count"])).toEqual([{ text: "é" }, Uint8Array.of(0, 255), 2]);
  expect(await read(["deleted", "expired", "cleared"])).toEqual([undefined, undefined, undefined]);
  expect(errors).toEqual([]);
});
