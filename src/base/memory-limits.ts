// The limits that the system sets on this process's memory: those of its control groups, and its machine's size.

import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import type { MemoryLimit } from "./core/memory.js";

/** Versions 2 and 1. Cached files do not count as used, because the kernel drops them in time. */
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
    // It includes the groups that a container cannot see.
    inherited: /^hierarchical_memory_limit (\d+)$/gm,
  },
];

type Group = (typeof VERSIONS)[number] & { readonly folder: string };

/** The container, or else this process alone in its control group or on its machine. */
export function ownLimit(givenBytes?: number): MemoryLimit {
  if (givenBytes !== undefined) return processLimit(givenBytes, "memoryLimitBytes");
  const machineBytes = totalmem();
  const reportedBytes = process.constrainedMemory?.() || Infinity;
  if (reportedBytes >= machineBytes) return processLimit(machineBytes, "machine");
  // The processes of a container share its limit, as the workers of PM2 do.
  const container = VERSIONS.find(({ root, hard }) => bytesIn(root, hard) === reportedBytes);
  if (container !== undefined)
    return groupLimit({ ...container, folder: container.root }, reportedBytes);
  const hardBytes = hardLimitFor(reportedBytes);
  return hardBytes < machineBytes
    ? processLimit(hardBytes, "control group")
    : processLimit(machineBytes, "machine");
}

/** Each hard limit above this process, with what all processes under it use. Only Linux has these figures. */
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

/** Nothing is hidden above the machine's own root, whose statistics can be slow to read: they cover all groups. */
function hiddenLimitOf({ root, folder, inherited }: Group): number {
  // Only that root has this file.
  if (inherited === undefined || textOf(`${root}/cgroup.sane_behavior`) !== "") return Infinity;
  return sumIn(`${folder}/memory.stat`, inherited) || Infinity;
}

/** libuv reports a soft limit if that is the lower one, although the kernel ends no process there. */
function hardLimitFor(reportedBytes: number): number {
  const groups = controlGroups();
  if (!groups.some(({ folder, soft }) => bytesIn(folder, soft) === reportedBytes))
    return reportedBytes;
  const limits = groups.map(({ folder, hard }) => bytesIn(folder, hard));
  return Math.min(...limits.filter((bytes) => bytes >= reportedBytes));
}

/** From the root down to this process's group. A container may see its own group as the root, and none of the others. */
function controlGroups(): Group[] {
  const memberships = textOf("/proc/self/cgroup");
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
  return Number(textOf(`${folder}/${name}`)) || Infinity;
}

function sumIn(path: string, lines: RegExp): number | undefined {
  const parts = Array.from(textOf(path).matchAll(lines), ([, digits]) => Number(digits));
  return parts.length === 0 ? undefined : parts.reduce((a, b) => a + b);
}

/** Empty if the file is absent or hidden. */
function textOf(path: string): string {
  try {
    return process.platform === "linux" ? readFileSync(path, "utf8") : "";
  } catch {
    return "";
  }
}
