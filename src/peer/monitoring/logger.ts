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

/** A logger that can be told which lines are of one kind: of many of those it may write a few. */
export interface KindLogger extends Logger {
  info(fields: object, message: string, kind?: string): void;
  warn(fields: object, message: string, kind?: string): void;
  error(fields: object, message: string, kind?: string): void;
  /** Tells of all that it counted and did not write. */
  tellRepeats?(): void;
}

/** Says nothing; the default. */
export const SILENT_LOGGER: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
};
