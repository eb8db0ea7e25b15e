// The default logger in development.

import { type Logger, SILENT_LOGGER } from "../../base/logger.js";
import { printable } from "../../base/printable-text.js";

/** The seed source that lists the other processes of the project. */
export const PROJECT_SOURCE = "dev://project";

function print(fields: object, message: string): void {
  // They restart at every save.
  if ("seed" in fields && fields.seed === PROJECT_SOURCE) return;
  process.stderr.write(`gossip: ${printable(message)}\n`);
}

/** Prints warnings and errors. */
export const DEV_LOGGER: Logger = { ...SILENT_LOGGER, warn: print, error: print };
