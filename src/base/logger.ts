// What the peer needs of a logger: the part of pino's interface that others share.

/**
 * A logger with pino's four methods. `fields` is structured data, and `message` is readable text.
 */
export interface Logger {
  /** Routine activity. */
  debug(fields: object, message: string): void;
  /** Changes of state. */
  info(fields: object, message: string): void;
  /** Problems that the peer handles. */
  warn(fields: object, message: string): void;
  /** Problems that the peer cannot handle. */
  error(fields: object, message: string): void;
}

/** A logger whose lines can be given a kind. It may write only a few of many lines of one kind. */
export interface KindLogger extends Logger {
  info(fields: object, message: string, kind?: string): void;
  warn(fields: object, message: string, kind?: string): void;
  error(fields: object, message: string, kind?: string): void;
  /** Writes summaries of all the lines that it suppressed. */
  tellRepeats?(): void;
}

/** The default logger, which writes nothing. */
export const SILENT_LOGGER: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
};

/** Names in a warning may come from data, so the warnings of one logger are bounded. */
const MAX_WARNINGS = 256;
const WARNED = new WeakMap<Logger, Set<string>>();

/** Warns of a mistake in the application, once for each `kind`. Without a logger it is a process warning. */
export function warnOnce(logger: Logger, message: string, kind = message): void {
  const kinds = WARNED.get(logger) ?? new Set();
  if (kinds.has(kind) || kinds.size >= MAX_WARNINGS) return;
  WARNED.set(logger, kinds.add(kind));
  if (logger === SILENT_LOGGER) process.emitWarning(message, "GossipWarning");
  else logger.warn({}, message);
}
