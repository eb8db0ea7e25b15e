// Identifies the machine on which this process runs, even from inside a container.

import { createHash } from "node:crypto";
import { readKernelFile } from "./kernel-file.js";

/** A hash of the kernel's boot ID, which all containers of a machine share. Undefined except on Linux. */
export function machineId(): string | undefined {
  const bootId = readKernelFile("/proc/sys/kernel/random/boot_id");
  if (bootId === "") return undefined;
  return createHash("sha256").update(bootId).digest("hex").slice(0, 16);
}
