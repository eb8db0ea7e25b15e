// The logger interface that a peer needs: the subset of pino's interface that other loggers also offer.

/**
 * A logger with pino's four methods. `fields` is structured data, and `message` is readable text.
 */
export interface Logger {
  /** Logs routine activity. */
  debug(fields: object, message: string): void;
  /** Logs a change of state. */
  info(fields: object, message: string): void;
  /** Logs a problem that the peer handles by itself. */
  warn(fields: object, message: string): void;
  /** Logs a problem that the peer cannot handle by itself. */
  error(fields: object, message: string): void;
}

/** A logger that accepts a `kind` for each line, and may suppress repeated lines of the same kind. */
export interface KindLogger extends Logger {
  info(fields: object, message: string, kind?: string): void;
  warn(fields: object, message: string, kind?: string): void;
  error(fields: object, message: string, kind?: string): void;
  /** Logs a summary for each kind of line that has been suppressed. */
  flushRepeats?(): void;
}

/** The default logger, which writes nothing. */
export const SILENT_LOGGER: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
};

/**
 * The maximum number of distinct warnings per logger. It is bounded because a warning may contain names that come from
 * application data.
 */
const MAX_WARNINGS = 256;
const WARNED = new WeakMap<Logger, Set<string>>();

/**
 * Warns about a mistake in the application, once for each `kind`. If no logger is configured, it emits a process
 * warning instead.
 */
export function warnOnce(logger: Logger, message: string, kind = message): void {
  const kinds = WARNED.getOrInsertComputed(logger, () => new Set());
  if (kinds.has(kind) || kinds.size >= MAX_WARNINGS) return;
  kinds.add(kind);
  if (logger === SILENT_LOGGER) process.emitWarning(message, "GossipWarning");
  else logger.warn({}, message);
}
