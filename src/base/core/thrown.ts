// Inspects caught values by their properties, never by their class. A test runner may load this package into
// its own context, where the errors of Node's modules fail `instanceof`.

/** A human-readable message for a thrown value. */
export function thrownText(thrown: unknown): string {
  const message = propertyOf(thrown, "message");
  if (typeof message === "string") return message;
  const write = (): string => Object.prototype.toString.call(thrown);
  return (
    attempt(() => String(thrown)) ?? attempt(write) ?? "a value that cannot be converted to text"
  );
}

/** The stack trace of a thrown value, or its message if it has none. */
export function thrownStack(thrown: unknown): string {
  const stack = propertyOf(thrown, "stack");
  return typeof stack === "string" ? stack : thrownText(thrown);
}

/** The error code, such as ENOENT, if there is one. */
export function thrownCode(thrown: unknown): string | undefined {
  const code = propertyOf(thrown, "code");
  return typeof code === "string" ? code : undefined;
}

/** Rethrows the error, unless it means that a file or its directory does not exist. */
export function rethrowUnlessMissing(error: unknown): undefined {
  if (!["ENOENT", "ENOTDIR"].includes(thrownCode(error) ?? "")) throw error;
}

/** The error's `cause`, if there is one. */
export function thrownCause(thrown: unknown): unknown {
  return propertyOf(thrown, "cause");
}

/**
 * Returns the errors inside an `AggregateError`, or undefined if the value has no `errors` array. Node throws an
 * `AggregateError` when a connection fails for a DNS name with several addresses.
 */
export function thrownTogether(thrown: unknown): readonly unknown[] | undefined {
  const errors = propertyOf(thrown, "errors");
  return Array.isArray(errors) ? errors : undefined;
}

function propertyOf(thrown: unknown, name: string): unknown {
  if (typeof thrown !== "object" || thrown === null) return undefined;
  return attempt(() => Reflect.get(thrown, name));
}

/** Returns undefined if `ask` throws. Any value can be thrown, so even reading its properties may throw. */
function attempt<T>(ask: () => T): T | undefined {
  try {
    return ask();
  } catch {
    return undefined;
  }
}

const SUMMARIES = new WeakMap<object, string>();
/** Replaces the message of another member's handler or schema. */
const HANDLER_FAILED =
  "a request's handler has failed or refused the value (the request's error has the details)";
/** The message of `JSON.parse`, which quotes its input. */
const QUOTED_JSON = /Unexpected token .* is not valid JSON/s;

/** Makes {@link loggedText} return `summary` for this error, whose own message may quote an application's value. */
export function logAs(error: Error, summary: string): void {
  SUMMARIES.set(error, summary);
}

/** The text of an error for a log line or an error report, without an application's value. */
export function loggedText(thrown: unknown): string {
  const summary = SUMMARIES.get(Object(thrown));
  if (summary !== undefined) return summary;
  const isFromHandler =
    propertyOf(thrown, "reason") === "handler-failed" ||
    propertyOf(thrown, "handlerCode") === "INVALID_VALUE";
  if (isFromHandler) return HANDLER_FAILED;
  return thrownText(thrown).replace(QUOTED_JSON, "the text is not valid JSON");
}
