// Limits repeated log lines: writes the first few, counts the rest, and sums them up in one line.

import { type KindLogger, type Logger, SILENT_LOGGER } from "./logger.js";

/** How many lines of one kind are written within {@link REPEAT_WINDOW_MS}. Further lines are only counted. */
export const REPEATS_WRITTEN = 3;
/** How long lines of one kind are counted together. */
export const REPEAT_WINDOW_MS = 60_000;
/** Maximum number of kinds tracked at once. Lines of further kinds are counted together, by level and type. */
export const MAX_REPEATING = 256;

type Level = "info" | "warn" | "error";

/** The state of one kind of line. */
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
  /** The open windows, keyed by level and kind, oldest first. */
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
   * Writes the summaries of the expired windows. Windows expire in insertion order, so the loop stops at the first that
   * is still open.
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
 * Returns a line's event type. It groups lines when too many kinds are tracked: there are few event types, but any
 * number of members.
 */
function typeOf(fields: object): string {
  return "type" in fields && typeof fields.type === "string" ? fields.type : "none";
}

/**
 * Returns the host of a remote address, for use in a log line's `kind`. The port is omitted, because it differs for
 * each connection from that host.
 */
export function hostOf(from: string): string {
  return from.slice(0, Math.max(0, from.lastIndexOf(":"))) || from;
}
