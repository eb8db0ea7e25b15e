import * as fc from "fast-check";
import { expect, test } from "vitest";
import { PROCESS_MEMORY } from "../../../base/system/process-memory.js";
import { sizeOf } from "../model/store-record.js";
import { RecordTable } from "./record-table.js";
import { Slabs } from "./slabs.js";

const KEYS = ["é", "😀", "\udc00a", ...Array.from({ length: 60 }, (_, index) => `key-${index}`)];
const FIELDS = { shard: 0, touched: 0, used: 0, term: 2 ** 48, guessedSince: 7, expiresAtMs: 0 };

const step = fc.tuple(
  fc.constantFrom("put", "put", "put", "remove", "compact"),
  fc.nat(1),
  fc.constantFrom(...KEYS),
  fc.constantFrom(0, 1, 9, 200, 210, 3_000),
);

test("record tables that share a slab allocator keep their records in order, and release all memory when discarded", async () => {
  const holds = fc.property(fc.array(step, { maxLength: 400, size: "max" }), (steps) => {
    const slabs = new Slabs({ ...PROCESS_MEMORY, pageBytes: 1_024 }, () => {});
    const tables = [0, 1].map(() => new RecordTable(0, { slabs, hashSeed: 1 }, () => {}));
    const references = [new Map(), new Map()];
    for (const [index, [name, at, key, length]] of steps.entries()) {
      const value = length === 0 ? undefined : String.fromCharCode(index % 256).repeat(length);
      const record = { ...FIELDS, kind: value ? "value" : "deleted", key, value, stamp: index + 1 };
      if (name === "compact") slabs.compact();
      else references[at].delete(key);
      if (name === "remove") tables[at].remove(key);
      if (name !== "put") continue;
      tables[at].put(record);
      references[at].set(key, record);
    }
    for (const [at, table] of tables.entries()) {
      const values = [...references[at].values()].filter(({ value }) => value);
      expect(KEYS.map((key) => table.get(key))).toEqual(KEYS.map((key) => references[at].get(key)));
      expect([...table.all("value")]).toEqual(values);
      expect(table.bytesOf("value")).toBe(values.reduce((sum, each) => sum + sizeOf(each), 0));
      table.discard();
      slabs.compact();
    }
    expect([slabs.bytes, slabs.freeBytes]).toEqual([0, 0]);
  });
  await fc.assert(holds, { seed: 1, numRuns: 40 });
});

test("a large table is resized and freed in steps, and a scan misses no key meanwhile", () => {
  const slabs = new Slabs(PROCESS_MEMORY, () => {});
  const table = new RecordTable(0, { slabs, hashSeed: 1 }, () => {});
  const put = (key) => table.put({ ...FIELDS, kind: "value", key, value: "v", stamp: 1 });
  const lasting = Array.from({ length: 2_000 }, (_, index) => `lasting ${index}`);
  const passing = Array.from({ length: 22_000 }, (_, index) => `passing ${index}`);
  for (const key of lasting) put(key);
  for (const change of [put, (key) => table.remove(key)]) {
    const [seen, keys] = [new Set(), passing.values()];
    let cursor = 0;
    do {
      cursor = table.scan(cursor, 10, 0, (key) => seen.add(key));
      for (const key of keys.take(50).toArray()) change(key);
      expect(table.get(lasting[seen.size % lasting.length])).toBeDefined();
    } while (cursor !== 0);
    for (const key of keys) change(key);
    expect(lasting.filter((key) => !seen.has(key))).toEqual([]);
  }
  for (const key of passing) put(key);
  table.discard();
  expect(slabs.freeBytes).toBeLessThan(slabs.bytes);
  for (let step = 0; step < 100; step += 1) slabs.compact();
  expect(slabs.bytes).toBe(0);
});
