// A program that an agent runs: a group of its own, so that all that it starts ends with it.

import type { ChildProcess } from "node:child_process";

/** How long after its end the program's last words may take to arrive. */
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
 * Waits for the end of a program that was started `detached`, and for its last words. When `signal` is
 * aborted it is ended, with all that it started.
 */
export function programEnd(child: ChildProcess, signal: AbortSignal): Promise<ProgramEnd> {
  return new Promise((resolve) => {
    const killGroup = (): void => {
      if (child.pid === undefined) return;
      try {
        process.kill(-child.pid, "SIGKILL");
      } catch {
        // All of it has ended.
      }
    };
    const end = (how: ProgramEnd): void => {
      signal.removeEventListener("abort", killGroup);
      // Where no file descriptor is left there are none, though the type says that there are.
      for (const pipe of child.stdio ?? []) pipe?.destroy();
      resolve(how);
    };
    signal.addEventListener("abort", killGroup);
    child.once("error", (error) => end({ type: "not-run", error }));
    child.once("exit", (code, signalName) => {
      killGroup();
      const finish = (): void => end({ type: "ended", code, signalName });
      // What left the group may hold the pipes open for ever.
      const timer = setTimeout(finish, OUTPUT_GRACE_MS);
      child.once("close", () => {
        clearTimeout(timer);
        finish();
      });
    });
    if (signal.aborted) killGroup();
  });
}
