// Copies errors across threads. A structured clone would lose an error's class, its code and those of its causes.

import { GossipError, type GossipErrorCode } from "../../base/core/errors.js";
import { thrownCause, thrownText } from "../../base/core/thrown.js";

/** Limits the length of the copied `cause` chain, which may be cyclic. */
const MOST_CAUSES = 8;

/** An error as plain data that can be posted to another thread. */
export interface ErrorCopy {
  readonly message: string;
  /** Set only for a `GossipError`. */
  readonly code: GossipErrorCode | undefined;
  /** The error's own string and number properties, such as Node's `code`, `errno` and `syscall`. */
  readonly fields: object;
  readonly cause: ErrorCopy | undefined;
}

export function copyOf(thrown: unknown, depth = 0): ErrorCopy {
  const cause = depth < MOST_CAUSES ? thrownCause(thrown) : undefined;
  const entries = typeof thrown === "object" ? Object.entries(thrown ?? {}) : [];
  const plain = entries.filter(([, value]) => ["string", "number"].includes(typeof value));
  return {
    message: thrownText(thrown),
    code: thrown instanceof GossipError ? thrown.code : undefined,
    fields: Object.fromEntries(plain),
    cause: cause === undefined ? undefined : copyOf(cause, depth + 1),
  };
}

export function errorOf({ message, code, fields, cause }: ErrorCopy): Error {
  const options = cause && { cause: errorOf(cause) };
  const error =
    code === undefined ? new Error(message, options) : new GossipError(code, message, options);
  return Object.assign(error, fields);
}

/**
 * Prepares the arguments of a notification for posting to another thread. The error in each argument's `cause` property
 * is replaced by a plain-data copy.
 */
export function withCausesCopied(argv: readonly unknown[]): readonly unknown[] {
  return withCauses(argv, copyOf);
}

/** Reverses `withCausesCopied` in the receiving thread: turns each argument's `cause` property back into an error. */
export function withCausesRestored(argv: readonly unknown[]): readonly unknown[] {
  return withCauses(argv, (cause) => errorOf(cause as ErrorCopy));
}

function withCauses(argv: readonly unknown[], change: (cause: unknown) => unknown): unknown[] {
  return argv.map((value) => {
    const cause = thrownCause(value);
    return cause === undefined ? value : Object.assign({}, value, { cause: change(cause) });
  });
}
