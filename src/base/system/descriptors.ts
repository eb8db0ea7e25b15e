// Explains that this process has run out of file descriptors. The symptoms, failed dials and dropped connections,
// otherwise look like a firewall or a wrong key.

import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { thrownCode } from "../core/thrown.js";
import { readKernelFile } from "./kernel-file.js";

let limit: string | undefined;

/** Reads the limit of open files in advance, because reading it takes a descriptor. */
export function noteDescriptorLimit(): void {
  limit ??= /^Max open files\s+(\d+)/m.exec(readKernelFile("/proc/self/limits"))?.[1];
}

/** Returns the cause and the remedy if the error code means a lack of descriptors. */
export function descriptorAdvice(code: string | undefined): string | undefined {
  if (code === "ENFILE")
    return "this machine has no free file descriptor (ENFILE): raise its limit of open files (fs.file-max)";
  if (code !== "EMFILE") return undefined;
  const files = limit === undefined ? "open files" : `${limit} open files`;
  return `this process has no free file descriptor (EMFILE): raise its limit of ${files} (ulimit -n), or find what leaks them`;
}

/**
 * Returns the cause and the remedy if no descriptor is free now. It has to try, because Node closes the connections
 * that it cannot accept without reporting an error.
 */
export function descriptorShortage(): string | undefined {
  try {
    closeSync(openSync(devNull, "r"));
    return undefined;
  } catch (error) {
    return descriptorAdvice(thrownCode(error));
  }
}
