// Reads the files under /proc and /sys, in which Linux describes the machine and its processes.

import { readFileSync } from "node:fs";

/** Reads a file. Returns an empty string if the file is missing or unreadable, or if the platform is not Linux. */
export function readKernelFile(path: string): string {
  try {
    return process.platform === "linux" ? readFileSync(path, "utf8") : "";
  } catch {
    return "";
  }
}
