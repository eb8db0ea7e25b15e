import { expect, test, vi } from "vitest";

const MIB = 2 ** 20;
const young = vi.hoisted(() => ({ space_name: "new_space", space_size: 0, space_used_size: 0 }));

vi.mock("node:v8", () => ({
  getHeapSpaceStatistics: () => [young],
  getHeapStatistics: () => ({ heap_size_limit: 448 * MIB }),
}));

test.each([
  ["--max-old-space-size=256", [2]],
  ["--max_semi_space_size=64", [2]],
  ["", [2, 128, 2]],
])(
  "the heap's limit excludes the young generation, with the flags %j and its sizes %j",
  async (flags, sizesMib) => {
    vi.resetModules();
    vi.stubEnv("NODE_OPTIONS", flags);
    const { heapUse } = await import("./heap-use.js");
    const limits = sizesMib.map((sizeMib) => {
      young.space_size = sizeMib * MIB;
      return heapUse().limitBytes;
    });
    expect(limits.at(-1)).toBe(256 * MIB);
  },
);
