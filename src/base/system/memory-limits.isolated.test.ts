import { beforeEach, expect, test, vi } from "vitest";
import { ownLimit, sharedLimits } from "./memory-limits.js";

const files = vi.hoisted(() => new Map());
vi.mock("node:fs", () => ({
  readFileSync(path) {
    if (files.has(path)) return files.get(path);
    throw new Error("ENOENT");
  },
}));
vi.mock("node:os", () => ({ totalmem: () => 8_192 }));

const setPlatform = (value) => void Object.defineProperty(process, "platform", { value });
beforeEach(() => {
  const { platform } = process;
  setPlatform("linux");
  return () => setPlatform(platform);
});

function mockGroups(texts, memberships = "") {
  files.clear();
  files.set("/proc/self/cgroup", memberships);
  for (const [name, text] of Object.entries(texts)) files.set(`/sys/fs/cgroup/${name}`, text);
  vi.spyOn(process, "constrainedMemory").mockReturnValue(1_000);
  vi.spyOn(process.memoryUsage, "rss").mockReturnValue(99);
}

test.each([
  [
    "a cgroup v2 limit",
    520,
    { "memory.max": "1000\n", "memory.stat": "anon 500\nfile 400\nshmem 20\nanon_thp 7\n" },
  ],
  [
    "a cgroup v1 limit",
    520,
    {
      "memory/memory.limit_in_bytes": "1000\n",
      "memory/memory.stat": "rss 3\ntotal_cache 400\ntotal_rss 500\ntotal_shmem 20\n",
    },
  ],
  [
    "a memory limit that is not set on the root cgroup",
    99,
    { "memory.max": "max\n", "memory.stat": "anon 500\n" },
  ],
  ["no readable cgroup files", 99, {}],
])(
  "ownLimit, given %s, reports %i bytes as used when the process's RSS is 99 bytes",
  (_, usedBytes, texts) => {
    mockGroups(texts);
    expect(ownLimit()).toMatchObject({ usedBytes, limitBytes: 1_000 });
  },
);

test.each([
  ["0::/a/b\n", { "a/b/memory.max": "max", "a/memory.max": "700", "a/memory.stat": "anon 500" }],
  [
    "5:pids:/c\n4:cpu,memory:/a/b\n0::/\n",
    { "memory/a/memory.limit_in_bytes": "700", "memory/a/memory.stat": "total_rss 500" },
  ],
  ["4:memory:/hidden\n", { "memory/memory.stat": "hierarchical_memory_limit 700\ntotal_rss 500" }],
])(
  "sharedLimits reports the memory limit of a parent cgroup when /proc/self/cgroup contains %j",
  (memberships, texts) => {
    mockGroups(texts, memberships);
    expect(sharedLimits()).toMatchObject([{ usedBytes: 500, limitBytes: 700 }]);
  },
);

test.each([
  [2_000, { "memory.high": "1000", "memory.max": "2000" }],
  [8_192, { "memory/memory.soft_limit_in_bytes": "1000" }],
])(
  "ownLimit reports %i bytes (the hard cgroup limit, or else the machine's memory) and ignores a lower soft limit",
  (limitBytes, texts) => {
    mockGroups(texts);
    expect(ownLimit()).toMatchObject({ limitBytes });
  },
);

test("sharedLimits does not read the root cgroup's memory.stat on a cgroup v1 host without a memory limit", () => {
  mockGroups({ "memory/cgroup.sane_behavior": "0\n", "memory/memory.stat": "total_rss 500" });
  const read = vi.spyOn(files, "get");
  sharedLimits();
  expect(read).not.toHaveBeenCalledWith("/sys/fs/cgroup/memory/memory.stat");
});

test("sharedLimits reports the machine's memory usage on Linux, and nothing on macOS", () => {
  mockGroups({});
  files.set("/proc/meminfo", "MemFree:  1 kB\nMemAvailable:  2 kB\n");
  expect(sharedLimits()).toEqual([{ usedBytes: 6_144, limitBytes: 8_192, source: "machine" }]);
  setPlatform("darwin");
  expect(sharedLimits()).toEqual([]);
});
