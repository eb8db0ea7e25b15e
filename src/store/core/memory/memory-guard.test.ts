import { expect, test } from "vitest";
import { MemoryGuard } from "./memory-guard.js";

const MIB = 2 ** 20;

test.each([
  [500, 4_096, 250],
  [16_384, 500, 250],
  [1_100, 4_096, 1_000],
  [16_384, 4_096, 2_000],
])(
  "with %i MiB of free memory and a heap limit of %i MiB, the stores' memory guard checks memory every %i ms",
  (free, heap, everyMs) => {
    const guard = new MemoryGuard({
      resident: () => ({ usedBytes: 0, limitBytes: free * MIB }),
      heap: () => ({ usedBytes: 0, youngBytes: 0, limitBytes: heap * MIB }),
    });
    guard.stores.add({ bytes: MIB, freeBytes: 0, evicts: false });
    guard.onGrown(MIB);
    expect(guard.nextAtMs()).toBe(everyMs);
  },
);

test.each([
  { oldMib: 195, youngMib: 0, semiSpaceMib: 64, callMib: 40, refuses: true },
  { oldMib: 160, youngMib: 40, semiSpaceMib: 64, callMib: 40, refuses: true },
  { oldMib: 140, youngMib: 64, semiSpaceMib: 64, callMib: 40, refuses: false },
  { oldMib: 195, youngMib: 0, semiSpaceMib: 4, callMib: 40, refuses: false },
  { oldMib: 195, youngMib: 0, semiSpaceMib: 64, callMib: 20, refuses: false },
])(
  "the guard stops a flood of calls before a large young generation makes V8 abort a heap of 256 MiB: %j",
  ({ oldMib, youngMib, semiSpaceMib, callMib, refuses }) => {
    const guard = new MemoryGuard({
      resident: () => ({ usedBytes: 0, limitBytes: Infinity }),
      heap: () => ({
        usedBytes: oldMib * MIB,
        youngBytes: youngMib * MIB,
        semiSpaceBytes: semiSpaceMib * MIB,
        limitBytes: 256 * MIB,
      }),
    });
    guard.countCall(callMib * MIB);
    expect(guard.refusesCalls).toBe(refuses);
  },
);
