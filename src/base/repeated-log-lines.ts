// Limits repeated log lines: writes the first few, counts the rest, and sums them up in one line.

import { type KindLogger, type Logger, SILENT_LOGGER } from "./logger.js";

/**
 * How many log lines of the same `kind`, including the first, are written within {@link REPEAT_WINDOW_MS}. Further
 * lines are only counted.
 */
export const REPEATS_WRITTEN = 3;
/**
 * The length of the window in which repeats of a log line are counted. After it has expired, the next call of the
 * logger summarises the suppressed repeats in one line.
 */
export const REPEAT_WINDOW_MS = 60_000;
/**
 * The maximum number of distinct log lines (values of `kind`) whose repeats are tracked at once. Further lines are
 * counted together, grouped by log level and event type.
 */
export const MAX_REPEATING = 256;

type Level = "info" | "warn" | "error";

/** The repeats of one log line within the current counting window. */
interface Repeats {
  readonly level: Level;
  readonly startedAtMs: number;
  count: number;
  /** The fields and message of the last suppressed line. */
  fields: object;
  message: string;
}

/** Wraps a logger so that repeated lines are summarised. The silent logger is returned unwrapped. */
export function collapsed(logger: Logger, now: () => number): KindLogger {
  return logger === SILENT_LOGGER ? logger : new RepeatedLogLines(logger, now);
}

/**
 * A logger that writes only a few of many similar lines. Lines are similar if they have the same `kind`, which defaults
 * to the message. Debug lines are always written.
 */
export class RepeatedLogLines implements KindLogger {
  readonly #logger: Logger;
  readonly #now: () => number;
  /**
   * The repeat counts of the lines whose counting window is still open, keyed by log level and `kind`, oldest first.
   */
  readonly #kinds = new Map<string, Repeats>();

  /** @param now - milliseconds on a clock that never jumps. */
  constructor(logger: Logger, now: () => number) {
    this.#logger = logger;
    this.#now = now;
  }

  debug(fields: object, message: string): void {
    this.#summariseExpired(this.#now());
    this.#logger.debug(fields, message);
  }

  info(fields: object, message: string, kind = message): void {
    this.#write("info", fields, message, kind);
  }

  warn(fields: object, message: string, kind = message): void {
    this.#write("warn", fields, message, kind);
  }

  error(fields: object, message: string, kind = message): void {
    this.#write("error", fields, message, kind);
  }

  flushRepeats(): void {
    for (const [key, repeats] of this.#kinds) this.#writeSummary(key, repeats, this.#now());
  }

  #write(level: Level, fields: object, message: string, kind: string): void {
    const now = this.#now();
    this.#summariseExpired(now);
    const isKnown = this.#kinds.has(`${level} ${kind}`) || this.#kinds.size < MAX_REPEATING;
    const key = isKnown ? `${level} ${kind}` : `${level} of type ${typeOf(fields)}`;
    const repeats = this.#kinds.get(key) ?? this.#begin(key, level, now);
    repeats.count += 1;
    if (repeats.count <= REPEATS_WRITTEN) this.#logger[level](fields, message);
    else Object.assign(repeats, { fields, message });
  }

  #begin(key: string, level: Level, now: number): Repeats {
    const repeats = { level, startedAtMs: now, count: 0, fields: {}, message: "" };
    this.#kinds.set(key, repeats);
    return repeats;
  }

  /**
   * Writes a summary of the suppressed repeats for each log line whose counting window has expired. Windows expire in
   * insertion order, so the loop stops at the first window that is still open.
   */
  #summariseExpired(now: number): void {
    for (const [key, repeats] of this.#kinds) {
      if (now < repeats.startedAtMs + REPEAT_WINDOW_MS) return;
      this.#writeSummary(key, repeats, now);
    }
  }

  #writeSummary(
    key: string,
    { level, startedAtMs, count, fields, message }: Repeats,
    now: number,
  ): void {
    this.#kinds.delete(key);
    const repeats = count - REPEATS_WRITTEN;
    if (repeats <= 0) return;
    const seconds = Math.round((now - startedAtMs) / 1_000);
    this.#logger[level]({ ...fields, repeats }, `… ${repeats} more in ${seconds} s: ${message}`);
  }
}

/**
 * Returns the `type` field of a log line. When too many distinct lines are tracked, further lines are grouped by this
 * event type: there are few event types, whereas messages can name any number of members.
 */
function typeOf(fields: object): string {
  return "type" in fields && typeof fields.type === "string" ? fields.type : "none";
}

/**
 * Returns the host of a remote address, for use in the key by which repeated log lines are grouped. The port is
 * omitted, because it differs for each connection from that host.
 */
export function hostOf(from: string): string {
  return from.slice(0, Math.max(0, from.lastIndexOf(":"))) || from;
}
