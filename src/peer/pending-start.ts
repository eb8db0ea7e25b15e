// Lets adapters wait for a start without handling its rejection, which belongs to the application.

/** Registered, because a bundler may load a second copy of this package. */
const INNER = Symbol.for("gossip.start");

/** The application's promise of a start. It stays unhandled however many adapters wait for it. */
export function pendingStart<Started>(start: Promise<Started>): Promise<Started> {
  return Object.defineProperty(start.then(), INNER, { value: start });
}

/** The start behind a promise of {@link pendingStart}; undefined for any other promise. */
export function startBehind<Started>(promise: PromiseLike<Started>): Promise<Started> | undefined {
  return Reflect.get(promise, INNER);
}
