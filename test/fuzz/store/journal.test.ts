// Fuzzes the reading of a store's journal with corrupted versions of a real journal file.

import { readFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SegmentReader } from "../../../src/store/disk/journal-format.js";
import { JournalReplay } from "../../../src/store/disk/journal-replay.js";
import { LoadedCopies } from "../../../src/store/disk/loaded-copies.js";
import { StoreNet } from "../../support/store/net.js";
import { damaged, drawnDamage } from "../drawn-frames.js";
import { checkProperty, checkSlowProperty, FUZZ_BOUND_MS } from "../fuzz-run.js";

const FILE = readFileSync(new URL("../../released/store-journal-1.bin", import.meta.url));
const BLOCKS = [...new SegmentReader().add(FILE)];

test("reading a corrupted store journal yields only blocks that were really written, whatever the read chunk size", {
  timeout: FUZZ_BOUND_MS,
}, async () => {
  await checkProperty(
    150,
    fc.tuple(drawnDamage, fc.integer({ min: 5, max: 5_000 })),
    ([damages, size]) => {
      const [bytes, reader, blocks] = [damaged(FILE, damages), new SegmentReader(), []];
      try {
        for (let at = 0; at < bytes.length; at += size)
          for (const block of reader.add(bytes.subarray(at, at + size))) blocks.push(block);
      } catch (error) {
        expect(error.message).toMatch(/is damaged|is not a journal|has format/);
      }
      expect(blocks.every((block, index) => block.equals(BLOCKS[index]))).toBe(true);
    },
  );
});

test(
  "a journal block with a valid checksum but corrupt content is either replayed or rejected with a reason",
  { timeout: FUZZ_BOUND_MS },
  () =>
    checkSlowProperty(
      300,
      fc.tuple(fc.constantFrom(...BLOCKS), drawnDamage),
      async ([block, damages]) => {
        const [file, at] = [Buffer.from(FILE), FILE.indexOf(block)];
        file.set(damaged(block, damages).subarray(0, block.length), at);
        file.writeUInt32LE(crc32(file.subarray(at, at + block.length)), at - 4);
        const { usage } = new StoreNet(1).caller.core;
        const clock = { now: () => 0, wallClockMs: () => 2e12 };
        const folder = { clock, disk: { read: () => [file], pathOf: String } };
        const replay = new JournalReplay(folder, new LoadedCopies(usage, 64));
        await replay.run(["journal"], 1, true);
        expect(replay.fault ?? "").not.toMatch(/Cannot |is not a function|undefined/);
        expect(usage.recordBytes).toBeLessThan(100 * file.length);
      },
    ),
);
