// Tests that metadata with many keys is stored as bytes, and behaves like a Map of the same entries.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MANY_KEYS, type MetadataEntry } from "../core/table/member-record.js";
import { PackedMetadata } from "./packed-metadata.js";

const entries: fc.Arbitrary<MetadataEntry> = fc.record({
  value: fc.oneof(fc.string({ unit: "grapheme" }), fc.uint8Array()),
  version: fc.nat(),
});
const keys = fc.oneof(
  fc.string({ unit: "grapheme", minLength: 1 }),
  fc.constantFrom("__proto__", "constructor"),
);

test("packed member metadata returns the same keys and values, in the same order, as a Map of the same entries", async () => {
  const many = fc.uniqueArray(fc.tuple(keys, entries), {
    selector: ([key]) => key,
    minLength: MANY_KEYS,
    maxLength: 2 * MANY_KEYS,
  });
  await fc.assert(
    fc.property(many, (list) => {
      const map = new Map(list);
      const held = new PackedMetadata(list);
      expect(held.size).toBe(map.size);
      expect([...held]).toEqual(list);
      expect([...held.keys()]).toEqual([...map.keys()]);
      expect([...held.values()]).toEqual([...map.values()]);
      const read: [string, MetadataEntry][] = [];
      held.forEach((entry, key) => void read.push([key, entry]));
      expect(read).toEqual(list);
      for (const [key, entry] of list) expect(held.get(key)).toEqual(entry);
      expect(held.has("no such key")).toBe(false);
    }),
  );
});
