// Tests the files that persist maps under disk faults, wrong clocks and operator mistakes.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const HOUR_MS = 3_600_000;
const EXPIRING = { expireAfterMs: HOUR_MS };

/**
 * Starts peers whose map has two saved keys: "folded" is in the map's snapshot file (maps.bin), and "journaled" is only
 * in the journal. Returns helpers for the first peer.
 */
async function saved(peers = 1, mapOptions = {}) {
  const sim = new Simulator({ seed: 1, peers, options: { dataDir: "disk" } });
  const peer = sim.peer(0);
  const map = (at = peer) => at.peer.map("flags", mapOptions);
  const set = async (key, waitMs = 1_500) => {
    map().set(key, Uint8Array.of(1));
    await sim.runForAsync(waitMs);
  };
  /** Restarts a peer, and returns the keys of its map shortly after the start. */
  const restart = async (at = peer) => {
    sim.restart(at);
    await sim.runForAsync(100);
    return map(at).keys();
  };
  const stop = async () => {
    void peer.peer.stop();
    await sim.runForAsync(100);
  };
  const read = (name) => Buffer.concat(peer.files.files.get(name).chunks);
  const write = (name, bytes) => peer.files.files.set(name, { chunks: [bytes], syncedChunks: 1 });
  const asides = () => [...peer.files.files.keys()].filter((name) => /aside/.test(name)).map(read);
  const faults = () => peer.peer.stats().mapFileFaults;
  await sim.runForAsync(1_000);
  await set("folded");
  await set("journaled");
  return { sim, peer, map, set, restart, stop, read, write, asides, faults };
}

test("saved map keys survive repeated power cuts", async () => {
  const { sim, peer, set, restart } = await saved();
  for (let round = 1; round <= 8; round += 1) {
    sim.cutPower(peer);
    expect(await restart()).toHaveLength(2 * round);
    await set(`folded-${round}`);
    await set(`journaled-${round}`);
  }
});

test("a confirmed write survives a crash of all members", async () => {
  const { sim, map, restart } = await saved(2);
  const written = map().set("confirmed", Uint8Array.of(1), { seenBy: "all" });
  await sim.runForAsync(100);
  await written;
  for (const peer of sim.peers) sim.crash(peer);
  expect(await restart()).toContain("confirmed");
});

test("`stop` waits for a slow disk, and leaves all map keys in maps.bin with no journal file", async () => {
  const { sim, peer, set, stop, restart } = await saved();
  sim.slowDisk(peer, 1_000);
  await set("under way");
  await set("waiting", 0);
  await stop();
  expect([...peer.files.files.keys()]).toEqual(["maps.bin"]);
  expect(await restart()).toHaveLength(4);
});

test("a failure to save a map on a full disk is counted in mapFileFaults, and the pending changes are saved when space is freed", async () => {
  const { sim, peer, set, restart, faults } = await saved();
  sim.fillDisk(peer);
  await set("late");
  expect(faults()).toBeGreaterThan(0);
  sim.fillDisk(peer, false);
  await sim.runForAsync(1_500);
  expect(await restart()).toEqual(["folded", "journaled", "late"]);
});

test.each(["maps.bin", "maps.journal"])(
  "an idle peer saves its maps again after %s is deleted",
  async (name) => {
    const { sim, peer, restart, faults } = await saved();
    peer.files.files.delete(name);
    await sim.runForAsync(6_000);
    expect(faults()).toBe(1);
    expect(await restart()).toEqual(["folded", "journaled"]);
  },
);

test("a running peer loses no map key when an old journal is copied over its own, and sets the old journal aside under another name", async () => {
  const { set, restart, read, write, asides } = await saved();
  const backup = read("maps.journal");
  await set("later");
  write("maps.journal", backup);
  await set("latest");
  expect(await restart()).toHaveLength(4);
  expect(asides()).toEqual([backup]);
});

test("a peer whose maps.bin is missing loads its map journal, counts a file fault, and later gets the remaining keys from another member", async () => {
  const { sim, peer, map, restart, stop, faults } = await saved(2);
  for (const each of sim.peers) sim.crash(each);
  peer.files.files.delete("maps.bin");
  expect([await restart(), faults()]).toEqual([["journaled"], 1]);
  await stop();
  for (const each of sim.peers) await restart(each);
  await sim.runForAsync(3_000);
  expect(map().keys()).toEqual(["folded", "journaled"]);
});

test("a leftover map journal whose changes are already in maps.bin is not counted in mapFileFaults", async () => {
  const { stop, restart, read, write, faults } = await saved();
  const journal = read("maps.journal");
  await stop();
  write("maps.journal", journal);
  expect([await restart(), faults()]).toEqual([["folded", "journaled"], 0]);
});

test("a map journal with a corrupt length field is renamed and kept for inspection, even on a full disk", async () => {
  const { sim, peer, set, restart, read, write, asides } = await saved();
  const journal = read("maps.journal");
  journal[journal.indexOf("GOSSIPMAPS") - 1] = 1;
  write("maps.journal", journal);
  sim.fillDisk(peer);
  await restart();
  sim.fillDisk(peer, false);
  await set("late");
  expect([await restart(), asides()]).toEqual([["folded", "late"], [journal]]);
});

test("a peer sets each corrupt maps.bin aside under a unique name, even if two starts have the same wall-clock time", async () => {
  const { sim, peer, stop, restart, write, asides } = await saved();
  for (const text of ["first", "second"]) {
    await stop();
    write("maps.bin", Buffer.from(text));
    sim.jumpClock(peer, -200);
    await restart();
  }
  expect(asides().map(String)).toEqual(["first", "second"]);
});

test.each([500, 150_000])(
  "a member restores and saves map keys that expired early while its clock was two hours fast (for %i ms after a restart)",
  async (wrongMs) => {
    const { sim, peer, map, set, restart } = await saved(2, EXPIRING);
    sim.fillDisk(peer);
    await set("missed");
    for (const each of sim.peers) sim.crash(each);
    sim.fillDisk(peer, false);
    sim.jumpClock(peer, 2 * HOUR_MS);
    for (const each of sim.peers) await restart(each);
    await sim.runForAsync(wrongMs);
    sim.jumpClock(peer, -2 * HOUR_MS);
    await sim.runForAsync(5_000);
    expect(map().keys()).toEqual(["folded", "journaled", "missed"]);
    sim.crash(sim.peer(1));
    expect(await restart()).toEqual(["folded", "journaled", "missed"]);
  },
);

test("a lone peer restores and saves map keys that expired too early, once its fast clock is corrected", async () => {
  const { sim, peer, stop, restart } = await saved(1, EXPIRING);
  sim.jumpClock(peer, 2 * HOUR_MS);
  await restart();
  sim.jumpClock(peer, -2 * HOUR_MS);
  await sim.runForAsync(6_000);
  await stop();
  expect(await restart()).toEqual(["folded", "journaled"]);
});

test("a member that starts with its clock behind does not revive expired map keys from its files", async () => {
  const { sim, peer, map, restart } = await saved(2, { expireAfterMs: 60_000 });
  sim.crash(peer);
  await sim.runForAsync(500_000);
  map(sim.peer(1)).set("new", Uint8Array.of(1));
  sim.jumpClock(peer, -HOUR_MS);
  await restart();
  await sim.runForAsync(2_000);
  sim.jumpClock(peer, HOUR_MS);
  await sim.runForAsync(15_000);
  expect(sim.peers.map((each) => map(each).keys())).toEqual([["new"], ["new"]]);
});

test("a member drops an expired map key that it fetched while its clock was behind, once the clock is corrected", async () => {
  const { sim, peer, map, set, restart } = await saved(2, EXPIRING);
  const other = sim.peer(1);
  sim.crash(other);
  await sim.runForAsync(60_000);
  await set("missed");
  sim.crash(peer);
  await sim.runForAsync(2 * HOUR_MS);
  const errorMs = 3 * HOUR_MS;
  for (const each of sim.peers) sim.jumpClock(each, -errorMs);
  for (const each of sim.peers) await restart(each);
  await sim.runForAsync(5_000);
  expect(map(other).has("missed")).toBe(true);
  for (const each of sim.peers) sim.jumpClock(each, errorMs);
  await sim.runForAsync(15_000);
  expect(sim.peers.map((each) => map(each).keys())).toEqual([[], []]);
});

test("a fetched write from a fast clock does not prevent the correction of a member's own clock", async () => {
  const { sim, peer, map, restart } = await saved(2, EXPIRING);
  const fast = sim.peer(1);
  sim.crash(peer);
  await sim.runForAsync(2 * HOUR_MS);
  sim.jumpClock(fast, 120_000);
  map(fast).set("new", Uint8Array.of(1));
  await sim.runForAsync(1_500);
  sim.jumpClock(peer, -3 * HOUR_MS);
  for (const each of [fast, peer]) await restart(each);
  await sim.runForAsync(5_000);
  sim.jumpClock(peer, 3 * HOUR_MS);
  await sim.runForAsync(15_000);
  expect(sim.peers.map((each) => map(each).keys())).toEqual([["new"], ["new"]]);
});

test("maps that finish loading from disk only after the peer has joined still replicate to other members", async () => {
  const { sim, peer, map } = await saved(2);
  sim.restart(peer);
  sim.restart(sim.peer(1), { disk: "lost" });
  sim.runFor(10_000);
  await sim.runForAsync(1_000);
  expect(map(sim.peer(1)).keys()).toEqual(["folded", "journaled"]);
});
