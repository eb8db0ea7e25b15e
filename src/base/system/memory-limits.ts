// Reads the limits that the system sets on this process's memory: the limits of its control groups (cgroups), and the
// machine's total memory.

import { totalmem } from "node:os";
import type { MemoryLimit } from "../core/memory.js";
import { readKernelFile } from "./kernel-file.js";

/**
 * The file layouts of cgroup v2 and v1. The page cache does not count as used memory, because the kernel reclaims it
 * when needed.
 */
const VERSIONS = [
  {
    root: "/sys/fs/cgroup",
    ownPath: /^0::(.*)$/m,
    hard: "memory.max",
    soft: "memory.high",
    used: /^(?:anon|shmem) (\d+)$/gm,
    inherited: undefined,
  },
  {
    root: "/sys/fs/cgroup/memory",
    ownPath: /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(.*)$/m,
    hard: "memory.limit_in_bytes",
    soft: "memory.soft_limit_in_bytes",
    used: /^total_(?:rss|shmem) (\d+)$/gm,
    // This value includes the limits of ancestor groups that are not visible inside a container.
    inherited: /^hierarchical_memory_limit (\d+)$/gm,
  },
];

type Group = (typeof VERSIONS)[number] & { readonly folder: string };

/**
 * Returns the memory limit that applies to this process. In a container, the usage is that of the whole container.
 * Otherwise it is this process's RSS, and the limit is `givenBytes`, the cgroup's limit or the machine's memory.
 */
export function ownLimit(givenBytes?: number): MemoryLimit {
  if (givenBytes !== undefined) return processLimit(givenBytes, "memoryLimitBytes");
  const machineBytes = totalmem();
  const reportedBytes = process.constrainedMemory() || Infinity;
  if (reportedBytes >= machineBytes) return processLimit(machineBytes, "machine");
  // Count the usage of the whole container, because all its processes, such as PM2 workers, share the limit.
  const container = VERSIONS.find(({ root, hard }) => bytesIn(root, hard) === reportedBytes);
  if (container !== undefined)
    return groupLimit({ ...container, folder: container.root }, reportedBytes);
  const hardBytes = hardLimitFor(reportedBytes);
  return hardBytes < machineBytes
    ? processLimit(hardBytes, "control group")
    : processLimit(machineBytes, "machine");
}

/**
 * Returns the hard limit of each cgroup that contains this process, and of the machine, each with the usage of all
 * processes under that limit. Only Linux provides these figures.
 */
export function sharedLimits(): MemoryLimit[] {
  const machineBytes = totalmem();
  const limits = controlGroups().flatMap((group) => {
    const limitBytes = Math.min(bytesIn(group.folder, group.hard), hiddenLimitOf(group));
    return limitBytes < machineBytes ? [groupLimit(group, limitBytes)] : [];
  });
  const availableKib = sumIn("/proc/meminfo", /^MemAvailable:\s+(\d+)/gm);
  if (availableKib === undefined) return limits;
  const usedBytes = machineBytes - 1_024 * availableKib;
  return [...limits, { usedBytes, limitBytes: machineBytes, source: "machine" }];
}

/**
 * Returns the memory limit that a cgroup v1 group inherits from ancestor groups that a container cannot see. If the
 * host's real root cgroup is visible, no ancestor is hidden, and this returns Infinity without reading `memory.stat`.
 * That file can be slow to read at the root, because it covers all groups.
 */
function hiddenLimitOf({ root, folder, inherited }: Group): number {
  // If `cgroup.sane_behavior` exists, the host's real root cgroup is visible, so no ancestor's limit is hidden.
  if (inherited === undefined || readKernelFile(`${root}/cgroup.sane_behavior`) !== "")
    return Infinity;
  return sumIn(`${folder}/memory.stat`, inherited) || Infinity;
}

/**
 * Returns the hard limit if the limit that Node reported is a soft one. libuv reports the soft limit when it is the
 * lower of the two, but the kernel does not kill a process at the soft limit.
 */
function hardLimitFor(reportedBytes: number): number {
  const groups = controlGroups();
  if (!groups.some(({ folder, soft }) => bytesIn(folder, soft) === reportedBytes))
    return reportedBytes;
  const limits = groups.map(({ folder, hard }) => bytesIn(folder, hard));
  return Math.min(...limits.filter((bytes) => bytes >= reportedBytes));
}

/**
 * Lists the cgroups from the root down to this process's group. A container may see its own group as the root, and no
 * other group.
 */
function controlGroups(): Group[] {
  const memberships = readKernelFile("/proc/self/cgroup");
  return VERSIONS.flatMap((version) => {
    const names = version.ownPath.exec(memberships)?.[1]?.match(/[^/]+/g) ?? [];
    const path = [version.root, ...names];
    return path.map((_, depth) => ({ ...version, folder: path.slice(0, depth + 1).join("/") }));
  });
}

function groupLimit({ folder, used }: Group, limitBytes: number): MemoryLimit {
  const usedBytes = sumIn(`${folder}/memory.stat`, used) ?? process.memoryUsage.rss();
  return { usedBytes, limitBytes, source: `control group ${folder}` };
}

function processLimit(limitBytes: number, source: string): MemoryLimit {
  return { usedBytes: process.memoryUsage.rss(), limitBytes, source };
}

function bytesIn(folder: string, name: string): number {
  return Number(readKernelFile(`${folder}/${name}`)) || Infinity;
}

function sumIn(path: string, lines: RegExp): number | undefined {
  const parts = Array.from(readKernelFile(path).matchAll(lines), ([, digits]) => Number(digits));
  return parts.length === 0 ? undefined : parts.reduce((a, b) => a + b);
}
