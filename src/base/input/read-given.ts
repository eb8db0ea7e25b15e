// Safely reads an object from the application, whose getters may throw. This is separate from read-once.ts, so that a
// worker thread does not have to load the schema library.

import { GossipError, type GossipErrorCode } from "../core/errors.js";
import { thrownText } from "../core/thrown.js";

/**
 * Returns the result of `read`. If it throws anything but a {@link GossipError}, the error is wrapped in one with the
 * given code.
 */
export function readGiven<T>(code: GossipErrorCode, what: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof GossipError) throw cause;
    const message = `${what} cannot be read (${thrownText(cause)}): pass plain values`;
    const failure = new GossipError(code, message, { cause });
    throw failure;
  }
}
