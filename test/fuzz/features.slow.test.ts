// Fuzzes the frames and files of the registry, maps, shards and stores. The inputs are mutations of frames captured
// from a working cluster. Purely random frames would be ignored, because they would never carry the ID that a shard's
// current holder uses.

import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { RejectionCounter } from "../../src/base/core/rejection.js";
import { sealed } from "../../src/base/system/sealed-file.js";
import { readJournal, readMaps, writeRecord } from "../../src/maps/map-format.js";
import { MessageCodec } from "../../src/mesh/message-codec.js";
import { Simulator } from "../../src/simulator/index.js";
import { MAX_TIMEOUT_MS } from "../../src/store/core/copy/receipts.js";
import { pagesIn } from "../../src/store/disk/store-file.js";
import { settle } from "../simulated/support/settle.js";
import { limitMemory } from "../support/limited-memory.js";
import { encodeMessage } from "../support/mesh-core.js";
import { damaged, drawnDamage } from "./drawn-frames.js";
import { checkProperty, checkSlowProperty, FUZZ_BOUND_MS } from "./fuzz-run.js";

const SHARDS = 4;
const KEYS = [..."abcdefgh"];
const NUMBERS = [0, 1, 2, 3, SHARDS, 65_536, 2 ** 32 - 1, 2 ** 42, 2 ** 51, 2 ** 53 - 1];

/**
 * Starts three simulated members that use a store, shards and a map. Returns the members, and the frames that they
 * sent, grouped by kind.
 */
async function cluster() {
  const write = vi.spyOn(MessageCodec.prototype, "write");
  const sim = new Simulator({ seed: 1, peers: 3 });
  const onError = () => {};
  const members = sim.peers.map(({ peer }) => ({
    peer,
    store: peer.runtime.features.stores.open("s", { onError, maxBytes: 100_000 }, SHARDS),
    shards: peer.shards("s", { count: SHARDS, open: () => 0, onError }),
    map: peer.map("m", { expireAfterMs: 600_000 }),
  }));
  const use = async ({ store, map }, key) => {
    map.set(key, Uint8Array.of(1));
    await Promise.all([store.delete(key), store.increment(key), store.touch(key, 9_000)]);
    expect(await store.get(key)).toBe(1);
  };
  // Move the shards after each batch of calls, so that the captured frames include those that transfer and release
  // shard copies.
  for (const move of ["cordon", "uncordon"]) {
    await settle(sim, Promise.all(KEYS.map((key, index) => use(members[index % 3], key))));
    members[2].peer[move]();
    await sim.runForAsync(300);
  }
  const [codec] = write.mock.contexts;
  const byKind = new Map();
  for (const [, frame] of write.mock.calls) {
    const kind = frame.kind ?? frame.type;
    byKind.set(kind, [...(byKind.get(kind) ?? []), frame]);
  }
  write.mockRestore();
  return { sim, members, use, codec, frames: [...byKind.values()] };
}

const { codec, frames } = await cluster();
// The cluster sent no `pull`, `page` or `refusal` frames, because a member does not fetch a shard copy that is
// identical to its own. Derive such frames from the captured `resync` frames.
const pages = frames.flat().filter(({ kind }) => kind === "resync");
for (const kind of ["pull", "page", "refusal"])
  frames.push(pages.map((page) => ({ ...page, kind })));
const drawnFrame = fc.oneof(...frames.map((ofKind) => fc.constantFrom(...ofKind)));
const drawnNumber = fc.constantFrom(...NUMBERS, ...Array(30).fill(null));
const drawnNumbers = fc.array(drawnNumber, { minLength: 5 });

/**
 * Replaces each number in `value` with the next element of `numbers`, including numbers inside a registry entry's JSON.
 * A null element keeps the original number.
 */
function changed(value, numbers, turn = { count: 0 }) {
  const next = (old) => numbers[turn.count++ % numbers.length] ?? old;
  if (typeof value === "number") return next(value);
  if (typeof value === "string" && value.startsWith("[")) return value.replace(/\d+/g, next);
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  if (Array.isArray(value)) return value.map((each) => changed(each, numbers, turn));
  return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, changed(v, numbers, turn)]));
}

vi.setConfig({ testTimeout: FUZZ_BOUND_MS });

test("a corrupted frame of the registry, a map or a store is either counted as rejected, or decodes to a frame that can be encoded again", async () => {
  await checkProperty(3_000, fc.tuple(drawnFrame, drawnDamage), ([frame, damages]) => {
    const rejections = new RejectionCounter();
    const read = codec.decode(damaged(encodeMessage(frame, codec), damages), rejections);
    if (read === undefined) expect(rejections.take()).not.toEqual([]);
    else expect(codec.decode(encodeMessage(read, codec).slice(), rejections)?.type).toBe(read.type);
  });
});

test("a store or map file with a valid checksum but corrupt content is either read or rejected with a reason", async () => {
  const pages = (type) =>
    fc.array(fc.constantFrom(...frames.flat().filter((f) => f.type === type)));
  const ofStores = fc.tuple(pages("store"), drawnNumbers).map(([all, n]) => changed(all, n));
  const drawn = fc.tuple(ofStores, pages("map-push"), drawnDamage);
  await checkProperty(1_000, drawn, ([ofStore, ofMaps, damages]) => {
    const content = (some) =>
      damaged(Buffer.concat(some.map((f) => encodeMessage(f, codec).slice())), damages);
    try {
      for (const { shard } of pagesIn(content(ofStore), SHARDS)) expect(shard).toBeLessThan(SHARDS);
    } catch (error) {
      // A corrupted name that is not valid UTF-8 makes TextDecoder throw a TypeError. Every other failure must be a
      // plain Error.
      if (error.code !== "ERR_ENCODING_INVALID_ENCODED_DATA") expect(error.name).toBe("Error");
    }
    const file = sealed({ magic: "GOSSIPMAPS", version: 1 }, [content(ofMaps)]);
    expect(readMaps(Buffer.concat([...file]), "").fault ?? "is damaged").toMatch(/damaged|belongs/);
    const journal = Buffer.concat([...writeRecord(ofMaps, "", new Uint8Array(32))]);
    const { maps } = readJournal(Buffer.from(damaged(journal, damages)), "");
    expect([0, ofMaps.length]).toContain(maps.length);
  });
});

test("forged and reordered frames for stores, maps and the registry crash no member, and the cluster still works after their sender dies", async () => {
  const steps = fc.array(fc.tuple(drawnFrame, drawnNumbers), { minLength: 60, maxLength: 120 });
  await checkSlowProperty(12, steps, async (drawn) => {
    const { sim, members, use } = await cluster();
    const [first, second, { peer: sender }] = members;
    const { mesh, features } = sender.runtime;
    for (const [original, numbers] of drawn) {
      const frame = changed(original, numbers);
      mesh.run((now) => {
        for (const { linkId } of mesh.context.links.all()) mesh.context.send(linkId, frame);
        for (const { table, key, value = "" } of frame.changes ?? [])
          features.registry.core.set(table, key, Buffer.from(value, "latin1"), now);
      });
      await sim.runForAsync(5);
    }
    sim.crash(sim.peer(2));
    // Some calls are blocked by the forged frames, so wait until those calls have timed out. The checks below also use
    // a fresh map. In the original map, a frame may have forged the number of writes that a member has made, which
    // blocks that member's later updates.
    await sim.runForAsync(MAX_TIMEOUT_MS + 10_000);
    const calls = Promise.all(KEYS.map((key) => first.store.delete(`new ${key}`)));
    await settle(sim, calls).catch(() => sim.runForAsync(MAX_TIMEOUT_MS));
    for (const member of [first, second]) member.map = member.peer.map("other");
    await settle(sim, Promise.all(KEYS.map((key) => use(first, `new ${key}`))));
    await sim.runForAsync(100);
    for (const { peer, map } of [first, second]) {
      expect(map.has("new a")).toBe(true);
      expect(peer.shardStats()[0].holders).toMatchObject(Array(SHARDS).fill({ state: "open" }));
      expect(peer.stats().faults).toBe(0);
    }
  });
});

test("a store's backup member stays within its memory limit when the shard's holder floods it with replicated writes", async () => {
  const { sim, members } = await cluster();
  for (const { peer } of members) {
    limitMemory(peer, 20_000_000);
    // Disable the component that moves shard copies. Otherwise it would move the copies off the backup member once that
    // member runs out of memory.
    for (const { core } of peer.runtime.features.stores.members.values())
      core.holder.mover.update = () => {};
  }
  const { mesh } = members.find(({ peer }) => peer.storeStats()[0].own.heldShards > 0).peer.runtime;
  const writes = frames.flat().find(({ kind, records }) => kind === "writes" && records.length > 0);
  let most = 0;
  for (let step = 0; step < 200; step += 1) {
    const large = { shard: step % SHARDS, key: `k${step}`, value: "x".repeat(500_000) };
    const frame = { ...writes, records: [{ ...writes.records[0], ...large, expiresAtMs: 0 }] };
    for (const { linkId } of mesh.context.links.all())
      mesh.run(() => mesh.context.send(linkId, frame));
    await sim.runForAsync(20);
    most = Math.max(most, ...members.map(({ peer }) => peer.storeStats()[0].own.bytes));
  }
  expect(most).toBeGreaterThan(5_000_000);
  expect(most).toBeLessThan(15_000_000);
});
