// Logs warnings for calls that are refused because of their arguments or a size limit. Their rejected promises are
// marked as handled, so without the warning, a call that nobody awaits would fail silently.

import { GossipError, type GossipErrorCode, type GossipErrorOptions } from "../core/errors.js";
import { logAs, loggedText } from "../core/thrown.js";
import { type Logger, warnOnce } from "../logger.js";

const REFUSAL_CODES: readonly GossipErrorCode[] = [
  "INVALID_OPTION",
  "INVALID_ADDRESS",
  "INVALID_VALUE",
  "MAP_FULL",
  "STORE_FULL",
];

/**
 * Creates an INVALID_VALUE error whose message comes from a schema, a codec or JSON, and so may quote the value. Only
 * `summary` is logged.
 */
export function quotingError(
  summary: string,
  message: string,
  options?: GossipErrorOptions,
): GossipError {
  const error = new GossipError("INVALID_VALUE", message, options);
  logAs(error, `${summary} (the call's error has the details)`);
  return error;
}

export function isRefusal(error: unknown): error is GossipError {
  return error instanceof GossipError && REFUSAL_CODES.includes(error.code);
}

/**
 * Logs a warning if `error` means that a call was refused for its arguments or a size limit, and ignores other errors.
 * Each distinct message is logged only once; messages that differ only in their numbers count as the same.
 */
export function warnOfRefusal(logger: Logger, call: string, error: unknown): void {
  if (!isRefusal(error)) return;
  const reason = loggedText(error);
  warnOnce(logger, `${call} was refused: ${reason}`, call + reason.replace(/[-\d.]+/g, ""));
}
