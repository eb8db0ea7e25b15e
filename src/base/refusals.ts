// Warns of calls that are refused for their arguments or their size. Their rejections end no process, so a call that
// nobody awaits would leave no other trace.

import { GossipError, type GossipErrorCode, type GossipErrorOptions } from "./core/errors.js";
import { type Logger, warnOnce } from "./logger.js";

const REFUSAL_CODES: readonly GossipErrorCode[] = [
  "INVALID_OPTION",
  "INVALID_ADDRESS",
  "INVALID_VALUE",
  "MAP_FULL",
  "STORE_FULL",
];

/** What is logged in place of a message that may quote a value. */
const SUMMARIES = new WeakMap<GossipError, string>();

/** An INVALID_VALUE whose message has the words of a schema, a codec or JSON. Only its summary is logged. */
export function quotingError(
  summary: string,
  message: string,
  options?: GossipErrorOptions,
): GossipError {
  const error = new GossipError("INVALID_VALUE", message, options);
  SUMMARIES.set(error, `${summary} (the call's error has the details)`);
  return error;
}

export function isRefusal(error: unknown): error is GossipError {
  return error instanceof GossipError && REFUSAL_CODES.includes(error.code);
}

/** Warns once for each kind of refusal, and ignores other errors. Messages that differ only in numbers are one kind. */
export function warnOfRefusal(logger: Logger, call: string, error: unknown): void {
  if (!isRefusal(error)) return;
  const reason = SUMMARIES.get(error) ?? error.message;
  warnOnce(logger, `${call} was refused: ${reason}`, call + reason.replace(/[-\d.]+/g, ""));
}
