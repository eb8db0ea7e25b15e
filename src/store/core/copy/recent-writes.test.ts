import { expect, test } from "vitest";
import { answerOf } from "./operations.js";
import { Receipts } from "./receipts.js";
import { RecentWrites } from "./recent-writes.js";

const CONTINUING = { kind: "writes", records: [], receipts: [], continues: true };

/** Each frame lists the MiB of its batches, and each batch has a caller of its own. Returns the kept frames' indexes. */
function keptOf(frames) {
  const receipts = new Receipts({ receiptBytes: 0 });
  const recent = new RecentWrites(receipts);
  let caller = 0;
  const added = frames.map((sizes) => {
    const frame =
      sizes.length === 0
        ? CONTINUING
        : {
            kind: "writes",
            records: sizes.map((size) => ({ key: "k", value: "x".repeat(size * 2 ** 20) })),
            receipts: sizes.map(() => ({
              caller: ++caller,
              oldestId: 1,
              answer: answerOf(1, "done"),
            })),
          };
    for (const receipt of frame.receipts) receipts.add(receipt, 0);
    recent.add(frame);
    return frame;
  });
  return recent.all().map((frame) => added.indexOf(frame));
}

test.each([
  ["small batches stay", [[1], [1], [30]], [0, 1, 2]],
  ["a large batch goes when the next has arrived", [[1], [30], [30]], [2]],
  ["a large batch goes when the next begins to arrive", [[30], []], []],
  ["a batch stays while it may await the backup", [[10], [10], [1], [1]], [1, 2, 3]],
  ["a small batch keeps its large frame", [[15, 0], [2], [1]], [0, 1, 2]],
])("a backup keeps only what its holder may lack: %s", (_, frames, kept) => {
  expect(keptOf(frames)).toEqual(kept);
});
