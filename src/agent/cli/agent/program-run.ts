// Supervises a program in its own process group, so that its children end with it.

import type { ChildProcess } from "node:child_process";

/** How long output may still arrive after the program exits. */
const OUTPUT_GRACE_MS = 100;

/** How a program ended, or why it never ran. */
export type ProgramEnd =
  | {
      readonly type: "ended";
      readonly code: number | null;
      readonly signalName: NodeJS.Signals | null;
    }
  | { readonly type: "not-run"; readonly error: Error };

/**
 * Waits for a program that was started `detached` to exit, and for its remaining output. Kills its
 * process group when `signal` aborts.
 */
export function programEnd(child: ChildProcess, signal: AbortSignal): Promise<ProgramEnd> {
  return new Promise((resolve) => {
    const killGroup = (): void => {
      if (child.pid === undefined) return;
      try {
        process.kill(-child.pid, "SIGKILL");
      } catch {
        // The whole group has already exited.
      }
    };
    const end = (how: ProgramEnd): void => {
      signal.removeEventListener("abort", killGroup);
      // Despite their type, the pipes are undefined when file descriptors run out.
      for (const pipe of child.stdio ?? []) pipe?.destroy();
      resolve(how);
    };
    signal.addEventListener("abort", killGroup);
    child.once("error", (error) => end({ type: "not-run", error }));
    child.once("exit", (code, signalName) => {
      killGroup();
      const finish = (): void => end({ type: "ended", code, signalName });
      // A process that left the group may hold the pipes open forever.
      const timer = setTimeout(finish, OUTPUT_GRACE_MS);
      child.once("close", () => {
        clearTimeout(timer);
        finish();
      });
    });
    if (signal.aborted) killGroup();
  });
}
