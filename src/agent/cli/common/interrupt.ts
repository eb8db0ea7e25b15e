// Ends commands that are interrupted, and lets a command clean up however it ends.

import { EXIT_OK, type ExitCode } from "./exit-codes.js";

const SIGNALS = ["SIGINT", "SIGTERM"] as const;

let cleanUpStep: (() => Promise<void>) | undefined;

/** Sets the step that runs before the process ends, also on a signal. It must be safe to call more than once. */
export function setCleanUp(step: () => Promise<void>): void {
  cleanUpStep = step;
  for (const signal of SIGNALS) {
    if (process.listenerCount(signal) > 0) continue;
    process.once(signal, () => void step().finally(() => process.kill(process.pid, signal)));
  }
}

export async function cleanUp(): Promise<void> {
  await cleanUpStep?.();
}

export function exitAfterCleanUp(code: ExitCode): void {
  if (cleanUpStep === undefined) process.exit(code);
  void cleanUpStep().finally(() => process.exit(code));
}

/** Makes Ctrl-C and SIGTERM exit with code 0. */
export function endOnSignal(): void {
  for (const signal of SIGNALS) process.once(signal, () => exitAfterCleanUp(EXIT_OK));
}
