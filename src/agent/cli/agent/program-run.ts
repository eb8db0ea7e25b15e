// Supervises a program so that its children end with it.

import { type ChildProcess, execFile, type SpawnOptions } from "node:child_process";

/** How long output may still arrive after the program exits. */
const OUTPUT_GRACE_MS = 100;
const HAS_GROUPS = process.platform !== "win32";
const KILLED = { code: null, signalName: "SIGKILL" } as const;

/**
 * Spawn options that give a program its own process group, except on Windows, where `detached` would open a console
 * window.
 */
export const SUPERVISED = { detached: HAS_GROUPS, windowsHide: true } satisfies SpawnOptions;

/** The functions that kill the running programs. A program has its own process group, so it would outlive the agent. */
const kills = new Set<() => void>();

export function killPrograms(): void {
  for (const kill of kills) kill();
}

/** How a program ended, or why it never ran. */
export type ProgramEnd =
  | {
      readonly type: "ended";
      readonly code: number | null;
      readonly signalName: NodeJS.Signals | null;
    }
  | { readonly type: "not-run"; readonly error: Error };

/**
 * Waits for a program that was started with {@link SUPERVISED} to exit, and for its remaining output. Kills it
 * and its children when `signal` aborts, or when this process exits.
 */
export function programEnd(child: ChildProcess, signal: AbortSignal): Promise<ProgramEnd> {
  return new Promise((resolve) => {
    const kill = (): void => (HAS_GROUPS ? killGroup(child) : killTree(child));
    const end = (how: ProgramEnd): void => {
      signal.removeEventListener("abort", kill);
      if (kills.delete(kill) && kills.size === 0) process.off("exit", killPrograms);
      // Despite their type, the pipes are undefined when file descriptors run out.
      for (const pipe of child.stdio ?? []) pipe?.destroy();
      resolve(how);
    };
    signal.addEventListener("abort", kill);
    if (kills.add(kill).size === 1) process.on("exit", killPrograms);
    child.once("error", (error) => end({ type: "not-run", error }));
    child.once("exit", (code, signalName) => {
      kill();
      // Windows reports a kill as an ordinary exit code.
      const how = !HAS_GROUPS && signal.aborted ? KILLED : { code, signalName };
      const finish = (): void => end({ type: "ended", ...how });
      // Limit the wait for remaining output, because a child that left the process group may hold the pipes open
      // forever.
      const timer = setTimeout(finish, OUTPUT_GRACE_MS);
      child.once("close", () => {
        clearTimeout(timer);
        finish();
      });
    });
    if (signal.aborted) kill();
  });
}

function killGroup({ pid }: ChildProcess): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, "SIGKILL");
  } catch {
    // The whole group has already exited.
  }
}

/**
 * Kills a program and its children on Windows. This works only while the program is running; after it exits, its PID
 * may belong to another process.
 */
function killTree(child: ChildProcess): void {
  if (child.pid === undefined || (child.exitCode ?? child.signalCode) !== null) return;
  const flags = ["/pid", String(child.pid), "/t", "/f"];
  execFile("taskkill", flags, { windowsHide: true }, () => child.kill("SIGKILL"));
}
