// Reading an application's object, whose getters may throw. Apart from the schemas, which a worker is not to load.

import { GossipError, type GossipErrorCode } from "./core/errors.js";
import { thrownText } from "./core/thrown.js";

/** What `read` makes of it; a {@link GossipError} of that code where reading it throws anything else. */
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
