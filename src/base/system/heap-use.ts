// Reads how full V8's old generation is. V8 reports only one limit for both generations, but aborts the process when
// the old generation alone is full.

import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import type { HeapUse } from "../core/memory.js";

/** V8 reserves this many semi-spaces of the heap limit for the young generation. */
const YOUNG_SEMI_SPACES = 3;
/** The young generation is assumed to take this fraction of the heap limit, until it is known to take more. */
const LEAST_YOUNG_SHARE = 0.1;

/** The default size depends on Node's version and the machine, and shows only as the young generation grows. */
let largestSemiSpaceBytes = 0;

export function heapUse(): HeapUse {
  let usedBytes = 0;
  let youngBytes = 0;
  for (const { space_name, space_size, space_used_size } of getHeapSpaceStatistics()) {
    if (space_name.startsWith("new_")) youngBytes += space_used_size;
    else usedBytes += space_used_size;
    if (space_name === "new_space")
      largestSemiSpaceBytes = Math.max(largestSemiSpaceBytes, space_size / 2);
  }
  return {
    usedBytes,
    youngBytes,
    semiSpaceBytes: largestSemiSpaceBytes,
    limitBytes: oldLimitBytes(),
  };
}

function oldLimitBytes(): number {
  const wholeBytes = getHeapStatistics().heap_size_limit;
  const givenBytes = bytesOfFlag("old");
  if (givenBytes > 0) return Math.min(wholeBytes, givenBytes);
  const semiSpaceBytes = Math.max(bytesOfFlag("semi"), largestSemiSpaceBytes);
  return wholeBytes - Math.max(YOUNG_SEMI_SPACES * semiSpaceBytes, LEAST_YOUNG_SHARE * wholeBytes);
}

/** Returns the value of `--max-old-space-size` or `--max-semi-space-size`, or 0 if it is not set. */
function bytesOfFlag(space: "old" | "semi"): number {
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const pattern = new RegExp(`--max[-_]${space}[-_]space[-_]size[= ]([1-9]\\d*)`, "g");
  return Number([...flags.matchAll(pattern)].at(-1)?.[1] ?? 0) * 2 ** 20;
}
