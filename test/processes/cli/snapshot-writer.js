// A test program that writes snapshots with increasing generations until it is killed. It prints a line after the first
// write.

import { DataDir } from "../../../src/peer/storage/data-dir.ts";
import { writeSnapshot } from "../../../src/peer/storage/snapshot-format.ts";

const MAX_BYTES = 1_048_576;
const [, , folder = "", last = "0"] = process.argv;
const dir = new DataDir(folder, MAX_BYTES);
const members = Array.from({ length: 1_000 }, (_, index) => {
  return { address: `10.0.0.1:${index + 1}`, remainingMs: 1_000 };
});
for (let generation = Number(last) + 1; ; generation += 1) {
  const kept = members.slice(0, generation % 1_000);
  const snapshot = { generation, version: 1, savedAt: generation, members: kept };
  await dir.write(writeSnapshot(snapshot, { cluster: "", address: "10.0.0.1:1" }, MAX_BYTES));
  if (generation === Number(last) + 1) console.log("written");
}
