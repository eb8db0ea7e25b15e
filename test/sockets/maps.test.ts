// Tests replicated maps over real gRPC on loopback. The tests in src/maps/core cover their replication under faults.

import { copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { expect, test } from "vitest";
import { json } from "../../src/index.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { unusedAddress } from "../support/hosts.js";
import { errorCodeOf, errorOf, startCluster, startPeer } from "../support/peers.js";
import { RecordingLogger } from "../support/recording-logger.js";

const ALL = { seenBy: "all" } as const;
const SAMPLE = new URL("../released/maps-1.bin", import.meta.url);
const flags = (peer, options = {}) => peer.map("flags", { schema: v.string(), ...options });
const code = (expected) => expect.objectContaining({ code: expected });

test("a map write is readable locally at once, and with seenBy: all it is readable at every member when its promise resolves", async () => {
  const [a, b, c] = await startCluster(3);
  flags(a).set("__proto__", "1");
  expect(flags(a).get("__proto__")).toBe("1");
  await flags(a).set("größe", "zwölf", ALL);
  for (const peer of [b, c]) {
    expect(flags(peer).entries()).toEqual([
      ["__proto__", "1"],
      ["größe", "zwölf"],
    ]);
  }
  await flags(b).delete("__proto__", ALL);
  expect([flags(c).size, flags(c).has("__proto__")]).toEqual([1, false]);
  expect(c.stateStats()).toMatchObject([{ kind: "map", name: "flags", size: 1, tombstones: 1 }]);
});

test('thousands of concurrent map writes with seenBy "all" reach the other member, and a new member receives a map of 12 MB', {
  tags: "slow",
}, async () => {
  const [a, b] = await startCluster(2);
  await Promise.all(Array.from({ length: 3_000 }, (_, at) => flags(a).set(`k${at}`, "v", ALL)));
  expect(flags(b).size).toBe(3_000);
  const blobs = a.map("blobs");
  for (let at = 0; at < 200; at += 1) blobs.set(`k${at}`, new Uint8Array(60_000).fill(at));
  const newcomer = (await startPeer({ seeds: [b.address] })).map("blobs");
  await newcomer.ready();
  expect(newcomer.size).toBe(200);
  expect(new Set(newcomer.get("k199"))).toEqual(new Set([199]));
  expect(Object.values(a.stats().rejected).filter(Boolean)).toEqual([]);
});

test("map.watch() yields the existing keys, and then later changes and expiries", async () => {
  const [a, b] = await startCluster(2);
  await flags(a).set("one", "1", ALL);
  const events = flags(b).watch();
  expect((await events.next()).value).toEqual({ type: "set", key: "one", value: "1" });
  flags(a).delete("one");
  expect((await events.next()).value).toEqual({ type: "delete", key: "one" });

  const sessions = a.map("sessions", { expireAfterMs: 100 });
  const expiries = sessions.watch();
  sessions.set("s", Uint8Array.of(1));
  expect((await expiries.next()).value).toMatchObject({ type: "set" });
  expect((await expiries.next()).value).toEqual({ type: "delete", key: "s" });
  await eventually(() => expect(b.stats().mapKeys + a.stats().mapKeys).toBe(0));
});

test("leave() sends unreplicated map writes to another member, even if it is called before the peer has joined", async () => {
  const stayer = await startPeer();
  const leaver = await startPeer({ seeds: [stayer.address], leaveTimeoutMs: 30_000 });
  const map = flags(leaver);
  for (let at = 0; at < 5_000; at += 1) map.set(`k${at}`, "v".repeat(100));
  await leaver.leave();
  expect(flags(stayer).size).toBe(5_000);
  expect(() => map.set("late", "")).toThrow(code("STOPPED"));
});

test("a member stores and replicates a map value that fails its own schema, but reports the value as invalid", async () => {
  const logger = new RecordingLogger();
  const [newer, older] = await startCluster(2, { logger });
  await flags(newer, { schema: v.number() }).set("k", 2, ALL);
  await newer.leave();
  expect([flags(older).get("k"), flags(older).has("k")]).toEqual([undefined, true]);
  expect(logger.messages).toContainEqual(
    expect.stringContaining('a value in the map "flags" is kept'),
  );
  expect((await flags(older).watch().next()).value).toMatchObject({ type: "invalid", key: "k" });
  const next = flags(await startPeer({ seeds: [older.address] }), { schema: v.number() });
  await next.ready();
  expect(next.get("k")).toBe(2);
});

test("map values written with the json() codec can be read through a schema, and a schema that throws or is not a Standard Schema gives a clear error", async () => {
  const peer = await startPeer();
  const typed = peer.map("flags", { codec: json<string>() });
  typed.set("k", "on");
  expect([typed.get("k"), flags(peer).get("k")]).toEqual(["on", "on"]);
  const schema = v.pipe(v.string(), v.transform(JSON.parse));
  expect(() => flags(peer, { schema }).set("k", "{")).toThrow("the schema threw");
  expect(() => peer.topic("t", { schema }).publish("{")).toThrow(code("INVALID_VALUE"));
  expect(() => peer.topic("t", { schema: {} })).toThrow("must be a Standard Schema");
});

test("opening a map again with a different expireAfterMs throws on the same peer, and logs a warning on another peer", async () => {
  const logger = new RecordingLogger();
  const [a, b] = await startCluster(2, { logger });
  await flags(a).set("k", "kept", ALL);
  expect(() => flags(a, { expireAfterMs: 60_000 })).toThrow(code("INVALID_OPTION"));
  await flags(b, { expireAfterMs: 60_000 }).set("k", "other", ALL);
  expect(logger.messages).toContainEqual(expect.stringContaining("These are two maps"));
  expect(flags(a).get("k")).toBe("kept");
});

test("a full map refuses new keys, and still accepts overwrites and deletes", async () => {
  const map = flags(await startPeer({ limits: { maxMapBytes: 2 * (128 + 1 + 4) } }));
  map.set("a", "1");
  map.set("b", "1");
  expect(() => map.set("c", "1")).toThrow(code("MAP_FULL"));
  map.set("a", "longer");
  map.delete("b");
  map.delete("unknown");
  expect(() => map.set("c", "1")).toThrow(/raise limits.maxMapBytes of all peers, or use a new/);
  expect(map.entries()).toEqual([["a", "longer"]]);
});

test("a map rejects invalid keys, values and options, and stays unchanged", async () => {
  const peer = await startPeer();
  const map = flags(peer);
  for (const key of ["", "k".repeat(1_025), "\ud800", 1]) {
    expect(() => map.set(key, "")).toThrow(code("INVALID_OPTION"));
  }
  for (const value of [1, undefined, "v".repeat(70_000)]) {
    expect(() => map.set("k", value)).toThrow(code("INVALID_VALUE"));
  }
  expect(() => peer.map("bytes").set("k", "text" as never)).toThrow(code("INVALID_VALUE"));
  expect(() => peer.map("m", { expireAfterMs: 0 })).toThrow(code("INVALID_OPTION"));
  expect(() => map.entries("k")).toThrow(code("INVALID_OPTION"));
  expect(await errorCodeOf(map.set("k", "", { seenBy: 2 }))).toBe("INVALID_OPTION");
  expect(peer.stateStats()).toEqual([]);
});

test("a map write with seenBy fails with NOT_READY before the peer has joined, but is still applied locally", async () => {
  const gone = await unusedAddress();
  const map = flags(await startPeer({ seeds: [gone] }));
  const error = await errorOf(map.set("k", "v", { ...ALL, timeoutMs: 100 }));
  expect(error).toMatchObject({ code: "NOT_READY", message: expect.stringContaining("joined") });
  expect(map.get("k")).toBe("v");
  await eventually(async () => {
    expect((await errorOf(map.ready({ timeoutMs: 0 }))).message).toContain(gone);
  });
});

test("a cluster that was stopped completely restores its maps from disk, and deleted keys stay deleted", async () => {
  const [stale, fresh] = [testFolder(), testFolder()];
  const a = await startPeer({ dataDir: stale });
  const b = await startPeer({ dataDir: fresh, seeds: [a.address] });
  flags(b).set("kept", "1");
  await flags(b).set("deleted", "1", ALL);
  await a.stop();
  flags(b).delete("deleted");
  await b.stop();

  const first = await startPeer({ dataDir: stale });
  expect(flags(first).keys()).toEqual(["deleted", "kept"]);
  await startPeer({ dataDir: fresh, seeds: [first.address] });
  await eventually(() => expect(flags(first).entries()).toEqual([["kept", "1"]]));
});

test("after a restart without seeds, map.ready() waits until the peer has synced with a member whose address was saved on disk", async () => {
  const dataDir = testFolder();
  const first = await startPeer({ dataDir });
  const other = await startPeer({ seeds: [first.address] });
  await flags(other).set("k", "old", ALL);
  await first.leave();
  await flags(other).set("k", "new", ALL);
  const restarted = flags(await startPeer({ dataDir }));
  await restarted.ready();
  expect(restarted.get("k")).toBe("new");
});

test("a peer that never had other members leaves without waiting or warning about its map writes", async () => {
  const logger = new RecordingLogger();
  const peer = await startPeer({ logger, leaveTimeoutMs: 600_000 });
  flags(peer).set("k", "v");
  await peer.leave();
  expect(logger.lines.filter(({ level }) => level === "warn")).toEqual([]);
});

test("a peer loads all entries and tombstones from a maps.bin file of format version 1", async () => {
  const dataDir = testFolder();
  copyFileSync(SAMPLE, join(dataDir, "maps.bin"));
  const peer = await startPeer({ dataDir, cluster: "sample" });
  expect(flags(peer).entries()).toEqual([
    ["checkout", "new"],
    ["größe", "zwölf"],
  ]);
  expect([...peer.map("bytes", { expireAfterMs: 2 ** 50 }).get("all")]).toEqual([0, 127, 128, 255]);
  expect(peer.stateStats().map(({ tombstones }) => tombstones)).toEqual([0, 1]);
});

test.each([
  ["is truncated", (bytes) => bytes.subarray(0, bytes.length / 2), "checksum"],
  ["has a changed byte", (bytes) => bytes.fill(0, 60, 61), "checksum"],
  ["is empty", (bytes) => bytes.subarray(0, 0), "not a map file"],
  ["has a later format version", (bytes) => bytes.fill(2, 10, 11), "has format 2"],
  ["belongs to another cluster", (bytes) => bytes, 'the cluster "sample"'],
])(
  "a peer moves its maps.bin file aside and reports the problem if the file %s",
  async (_, damage, fault) => {
    const [dataDir, logger] = [testFolder(), new RecordingLogger()];
    const bytes = damage(readFileSync(SAMPLE));
    writeFileSync(join(dataDir, "maps.bin"), bytes);
    const peer = await startPeer({ dataDir, logger });
    expect(peer.stats()).toMatchObject({ mapKeys: 0, mapFileFaults: 1 });
    expect(logger.messages).toContainEqual(expect.stringContaining(fault));
    const aside = readdirSync(dataDir).find((name) => name.startsWith("maps.bin.aside-"));
    expect(readFileSync(join(dataDir, aside))).toEqual(bytes);
  },
);

test("a data directory with another cluster's data refuses the start, and stays usable under the right name", async () => {
  const dataDir = testFolder();
  const peer = await startPeer({ dataDir, cluster: "right" });
  flags(peer).set("right", "1");
  await peer.stop();
  await expect(startPeer({ dataDir, cluster: "wrong" })).rejects.toThrow(
    /cluster with the name "right"/,
  );
  expect(flags(await startPeer({ dataDir, cluster: "right" })).keys()).toEqual(["right"]);
});

test("a peer replays its map journal up to the first torn or damaged record, and merges the journal into maps.bin when it stops", async () => {
  const dataDir = testFolder();
  copyFileSync(SAMPLE, join(dataDir, "maps.bin"));
  const map = flags(await startPeer({ dataDir, cluster: "sample" }));
  const journal = () => readFileSync(join(dataDir, "maps.journal"));
  for (const key of ["new-1", "new-2"]) {
    map.set(key, "1");
    await eventually(() =>
      expect(journal().toString("latin1")).toMatch(RegExp(`${key}.{36,}\\0{4}$`, "s")),
    );
  }
  expect(readFileSync(join(dataDir, "maps.bin"))).toEqual(readFileSync(SAMPLE));
  for (const [bytes, keys, mapFileFaults] of [
    [journal(), ["new-1", "new-2"], 0],
    [journal().subarray(0, -20), ["new-1"], 0],
    [journal().fill(9, journal().indexOf("new-2"), journal().indexOf("new-2") + 1), ["new-1"], 1],
    [journal().fill(2, 10, 11), [], 1],
  ]) {
    const options = { dataDir: testFolder(), cluster: "sample" };
    copyFileSync(SAMPLE, join(options.dataDir, "maps.bin"));
    writeFileSync(join(options.dataDir, "maps.journal"), bytes);
    const crashed = await startPeer(options);
    expect(crashed.stats()).toMatchObject({ mapFileFaults });
    await crashed.stop();
    expect(readdirSync(options.dataDir)).not.toContain("maps.journal");
    expect(flags(await startPeer(options)).keys()).toEqual(["checkout", "größe", ...keys]);
  }
});
