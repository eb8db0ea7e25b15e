// Inspects caught values by their properties, never by their class. A test runner may load this package into
// its own context, where the errors of Node's modules fail `instanceof`.

/** The words of it, for people. */
export function thrownText(thrown: unknown): string {
  const message = propertyOf(thrown, "message");
  if (typeof message === "string") return message;
  const write = (): string => Object.prototype.toString.call(thrown);
  return attempt(() => String(thrown)) ?? attempt(write) ?? "what cannot be written";
}

/** Where it was thrown, for those who look for the fault; its words where it does not tell. */
export function thrownStack(thrown: unknown): string {
  const stack = propertyOf(thrown, "stack");
  return typeof stack === "string" ? stack : thrownText(thrown);
}

/** The code of it, such as ENOENT; undefined where it has none. */
export function thrownCode(thrown: unknown): string | undefined {
  const code = propertyOf(thrown, "code");
  return typeof code === "string" ? code : undefined;
}

/** The error underneath it; undefined where there is none. */
export function thrownCause(thrown: unknown): unknown {
  return propertyOf(thrown, "cause");
}

/** What it holds where it stands for several, as Node's error of a name with several addresses does. */
export function thrownTogether(thrown: unknown): readonly unknown[] | undefined {
  const errors = propertyOf(thrown, "errors");
  return Array.isArray(errors) ? errors : undefined;
}

function propertyOf(thrown: unknown, name: string): unknown {
  if (typeof thrown !== "object" || thrown === null) return undefined;
  return attempt(() => Reflect.get(thrown, name));
}

/** What was thrown may be anything: asking it may throw again. */
function attempt<T>(ask: () => T): T | undefined {
  try {
    return ask();
  } catch {
    return undefined;
  }
}
