// The default logger in development.

import { type Logger, SILENT_LOGGER } from "../../base/logger.js";
import { printable } from "../../base/printable-text.js";

/** The name of the seed source that, in development mode, finds the other local processes of the same project. */
export const PROJECT_SOURCE = "dev://project";

function print(fields: object, message: string): void {
  // Do not report seed problems for the project's other processes, because they restart whenever a file is saved.
  if ("seed" in fields && fields.seed === PROJECT_SOURCE) return;
  process.stderr.write(`gossip: ${printable(message)}\n`);
}

/**
 * Prints an info message only if it reports a replaced registration, such as a request handler. Registering a name
 * twice replaces the first registration in development mode but throws in production, so the developer should see each
 * replacement.
 */
function printReplacement(fields: object, message: string): void {
  if ("replaced" in fields) print(fields, message);
}

/**
 * The default logger in development mode. It prints warnings and errors, and an info line whenever a hot reload
 * replaces a registration, such as a request handler.
 */
export const DEV_LOGGER: Logger = {
  ...SILENT_LOGGER,
  info: printReplacement,
  warn: print,
  error: print,
};
