import { expect, test, vi } from "vitest";
import { PROCESS_MEMORY } from "./process-memory.js";

const files = vi.hoisted(() => new Map());
vi.mock("node:fs", () => ({
  readFileSync(path) {
    if (files.has(path)) return files.get(path);
    throw new Error("ENOENT");
  },
}));

test.each([
  [
    "version 2",
    520,
    { "memory.max": "1000\n", "memory.stat": "anon 500\nfile 400\nshmem 20\nanon_thp 7\n" },
  ],
  [
    "version 1",
    520,
    {
      "memory/memory.limit_in_bytes": "1000\n",
      "memory/memory.stat": "rss 3\ntotal_cache 400\ntotal_rss 500\ntotal_shmem 20\n",
    },
  ],
  ["another limit", 99, { "memory.max": "max\n", "memory.stat": "anon 500\n" }],
  ["hidden files", 99, {}],
])("a process of 99 bytes in a control group with %s counts %i as used", (_, usedBytes, texts) => {
  files.clear();
  for (const [name, text] of Object.entries(texts)) files.set(`/sys/fs/cgroup/${name}`, text);
  vi.spyOn(process, "constrainedMemory").mockReturnValue(1_000);
  vi.spyOn(process.memoryUsage, "rss").mockReturnValue(99);
  expect(PROCESS_MEMORY.resident()).toEqual({ usedBytes, limitBytes: 1_000 });
});
