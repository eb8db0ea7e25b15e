// Finds out whether a process that gets the stop signal, such as a container's process 1, may fail to pass it on.

import { readKernelFile } from "../../base/system/kernel-file.js";

const SHELL = /^(?:\S*\/)?(?:busybox )?((?:a|ba|da|k|z)?sh)(?: |$)/;
const PACKAGE_MANAGER = /^(?:\S*node )?(?:\S*\/)?(npm|npx|pnpm|yarn)(?:\.c?js)?(?: |$)/;
/** The bit of SIGTERM in the mask of the signals that a process catches. */
const SIGTERM_BIT = 0x4000;
const MAX_ANCESTORS = 16;

/**
 * Returns the name of process 1 if it is a package manager or a shell, and an ancestor of this process. A process that
 * `docker exec` has started does not descend from process 1.
 */
export function findLauncher(read: (path: string) => string = readKernelFile): string | undefined {
  let status = read("/proc/self/status");
  for (let depth = 0; depth < MAX_ANCESTORS && status !== "" && !isFirst(status); depth += 1) {
    const parent = Number(fieldOf(status, "PPid"));
    status = read(`/proc/${parent}/status`);
    if (isFirst(status)) return launcherAt(parent, read);
  }
  return undefined;
}

/** Returns the name of a process if it is a package manager or a shell. */
export function launcherAt(
  pid: number,
  read: (path: string) => string = readKernelFile,
): string | undefined {
  const command = read(`/proc/${pid}/cmdline`).replaceAll("\0", " ");
  const shell = SHELL.exec(command)?.[1];
  if (shell === undefined) return PACKAGE_MANAGER.exec(command)?.[1];
  // A script that traps SIGTERM does so to forward it.
  const status = read(`/proc/${pid}/status`);
  const caught = Number.parseInt(fieldOf(status, "SigCgt")?.slice(-4) ?? "0", 16);
  return caught & SIGTERM_BIT ? undefined : shell;
}

/** Whether a process is process 1 of its own PID namespace, which need not be the namespace that /proc shows. */
function isFirst(status: string): boolean {
  return (fieldOf(status, "NSpid") ?? fieldOf(status, "Pid")) === "1";
}

/** Returns the last value in a line of /proc/PID/status. */
function fieldOf(status: string, name: string): string | undefined {
  return new RegExp(`^${name}:.*?(\\w+)$`, "m").exec(status)?.[1];
}
