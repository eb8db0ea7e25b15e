// Ends commands that are interrupted, and lets a command clean up however it ends.

import { processSignals, STOP_SIGNALS } from "gossip/internal/peer.js";
import { EXIT_OK, type ExitCode } from "./exit-codes.js";

let cleanUpStep: (() => Promise<void>) | undefined;

/** Sets the step that runs before the process ends, also on a signal. It must be safe to call more than once. */
export function setCleanUp(step: () => Promise<void>): void {
  cleanUpStep = step;
  if (process.listenerCount("SIGINT") > 0) return;
  onFirstSignal((signal) => void step().finally(() => processSignals.end(signal)));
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
  onFirstSignal(() => exitAfterCleanUp(EXIT_OK));
}

/** A second signal has its default action. */
function onFirstSignal(onSignal: (signal: NodeJS.Signals) => void): void {
  const stopListening = processSignals.listen(STOP_SIGNALS, (signal) => {
    stopListening();
    onSignal(signal);
  });
}
