import { expect, test, vi } from "vitest";
import { Eviction } from "./eviction.js";

test("sorts small shards together, and pauses after a large one", () => {
  const context = { rules: { whenFull: "evict" }, mesh: { membership: { wallMs: () => 0 } } };
  const eviction = new Eviction(context as never, undefined as never);
  const sortByUse = vi.fn();
  for (const valueCount of [10, 10, 20_000, 20_000])
    eviction.onKeysAdded({ copy: { records: { valueCount, sortByUse } } } as never);
  eviction.update(0);
  eviction.update(1);
  expect(sortByUse).toHaveBeenCalledTimes(3);
  eviction.update(eviction.nextAtMs);
  expect(sortByUse).toHaveBeenCalledTimes(4);
  expect(eviction.nextAtMs).toBe(Infinity);
});
