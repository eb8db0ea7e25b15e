// Calls functions that the application supplies, and catches and counts their exceptions and rejections.

import { loggedText, thrownText } from "./core/thrown.js";
import { keepContext } from "./empty-context.js";
import { type KindLogger, type Logger, SILENT_LOGGER } from "./logger.js";
import { printable } from "./printable-text.js";

const LEVELS = ["debug", "info", "warn", "error"] as const;

export class Callbacks {
  /** The number of failed callbacks. */
  failed = 0;

  /**
   * Wraps the application's logger so that it never throws. When a logger that has been failing works again, the
   * wrapper logs how many lines were lost. It also escapes line breaks and terminal control characters, because
   * messages may contain text from other peers.
   */
  logger(logger: Logger): Logger {
    // Return the silent logger unwrapped, so that callers can recognise it and skip building messages.
    if (logger === SILENT_LOGGER) return logger;
    let lost = 0;
    let reason = "";
    const onFailed = (error: unknown): void => {
      lost += 1;
      reason = thrownText(error);
    };
    const write = keepContext(
      (level: (typeof LEVELS)[number], fields: object, message: string): void => {
        const text = printable(message);
        if (!this.#call(() => logger[level](fields, text), onFailed).isDone || lost === 0) return;
        const told = lost;
        lost = 0;
        const lostText = printable(
          `${told} lines of the log were lost: the logger failed (${reason})`,
        );
        this.#call(() => logger.warn({ lost: told, reason }, lostText), onFailed);
      },
    );
    return {
      debug: (fields, message) => write("debug", fields, message),
      info: (fields, message) => write("info", fields, message),
      warn: (fields, message) => write("warn", fields, message),
      error: (fields, message) => write("error", fields, message),
    };
  }

  /**
   * Calls a function that the application passed to an adapter. If it throws or rejects, logs the error under the name
   * `what` and returns undefined.
   */
  async run<T>(
    what: string,
    call: () => T | Promise<T>,
    logger: KindLogger,
  ): Promise<T | undefined> {
    try {
      return await call();
    } catch (error) {
      this.failed += 1;
      const reason = loggedText(error);
      logger.warn({ reason }, `${what} failed: ${reason}`, what);
      return undefined;
    }
  }

  /**
   * Wraps the application's `allow` predicate, which decides whether a link to another peer is permitted, so that it
   * never throws. If the predicate throws, the link is denied.
   */
  rule<Candidate>(allow: (candidate: Candidate) => boolean): (candidate: Candidate) => boolean {
    return keepContext(
      (candidate) =>
        this.#call(
          () => allow(candidate),
          () => {},
        ).value === true,
    );
  }

  /**
   * Calls a function, and passes any exception or rejection to `onFailed`. `isDone` is false only if the function threw
   * synchronously.
   */
  #call<T>(
    call: () => T,
    onFailed: (error: unknown) => void,
  ): { readonly isDone: boolean; readonly value?: T } {
    const fail = (error: unknown): void => {
      this.failed += 1;
      onFailed(error);
    };
    try {
      const value = call();
      // We do not await the application's promise, but an unhandled rejection would end the process.
      if (typeof value === "object" && value !== null) {
        Promise.resolve(value).then(undefined, fail);
      }
      return { isDone: true, value };
    } catch (error) {
      fail(error);
      return { isDone: false };
    }
  }
}

/** Marks a promise as handled: awaiting it still throws, but ignoring it does not end the process. */
export function kept<T>(
  promise: Promise<T>,
  onRejected: (error: unknown) => void = ignore,
): Promise<T> {
  promise.catch(onRejected);
  return promise;
}

function ignore(): void {}
