import { expect, test } from "vitest";
import { PROCESS_MEMORY } from "../../../base/system/process-memory.js";
import { HEAD_BYTES, hasKey, writeKey } from "./record-cell.js";
import { Slabs } from "./slabs.js";

test("a cell matches only its own key, and no key that is shorter, longer or differs in one character", () => {
  const slabs = new Slabs(PROCESS_MEMORY, () => {});
  const cell = slabs.allocate(HEAD_BYTES + 8, 1);
  // The last byte of this key remains behind the next one, as a value's first byte would.
  writeKey(slabs, cell, "bbb");
  writeKey(slabs, cell, "bb");
  expect(["b", "ba", "bb", "bc", "bbb"].filter((key) => hasKey(slabs, cell, key))).toEqual(["bb"]);
});
