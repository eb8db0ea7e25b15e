// Usage errors: invalid flags, arguments or settings.

import { GossipError } from "gossip/internal/peer.js";

/** An error that prints as one line, and exits with code 2. */
export function usage(message: string, cause?: unknown): GossipError {
  return new GossipError("INVALID_OPTION", message, { cause });
}
