// Ends commands that run until they are interrupted.

import { EXIT_OK } from "./exit-codes.js";

/** Makes Ctrl-C and SIGTERM exit with code 0. */
export function endOnSignal(): void {
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.once(signal, () => process.exit(EXIT_OK));
}
