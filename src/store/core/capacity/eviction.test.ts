import { expect, test, vi } from "vitest";
import { Timers } from "../model/timers.js";
import { Eviction } from "./eviction.js";

test("an evicting store sorts several small shards into LRU order without a break, but yields to other work after sorting a large shard", () => {
  const timers = new Timers();
  const context = {
    timers,
    usage: {},
    rules: { whenFull: "evict" },
    stamps: { at: () => 0 },
  };
  const eviction = new Eviction(context, undefined);
  const sortByUse = vi.fn();
  for (const valueCount of [10, 10, 20_000, 20_000])
    eviction.onKeysAdded({ copy: { records: { valueCount, sortByUse } } });
  eviction.update(0);
  eviction.update(1);
  expect(sortByUse).toHaveBeenCalledTimes(3);
  const { nextAtMs } = timers;
  timers.fire(nextAtMs);
  eviction.update(nextAtMs);
  expect(sortByUse).toHaveBeenCalledTimes(4);
  expect(timers.nextAtMs).toBe(Infinity);
});
