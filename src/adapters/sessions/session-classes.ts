// Finds the `Session` and `Cookie` classes of the application's own copy of express-session, which the application may
// have extended.

export interface SessionClasses {
  readonly Session: new (request: object, data: object) => unknown;
  readonly cookiePrototype: object;
}

/**
 * Returns the `Session` and `Cookie` classes of express-session, from the module cache if possible. `generate` is the
 * function that express-session has assigned to the store to create sessions.
 */
export function sessionClasses(
  generate: (request: object) => void,
  request: object,
): SessionClasses {
  const { cache = {} } = process.getBuiltinModule("node:module").createRequire(process.execPath);
  const [host, ...otherCopies] = Object.keys(cache)
    .filter((path) => /express-session[\\/]index\.js$/.test(path))
    .map((path) => cache[path]?.exports);
  if (host?.Cookie !== undefined && otherCopies.length === 0)
    return { Session: host.Session, cookiePrototype: host.Cookie.prototype };
  // The module cache has no single copy of express-session, for example in a bundled application. So generate a sample
  // session and take the classes from it. This costs one extra call of the application's `genid`.
  const sample = Object.create(request);
  generate(sample);
  return {
    Session: sample.session.constructor,
    cookiePrototype: Object.getPrototypeOf(sample.session.cookie),
  };
}
