// Runs each listener of an emitter in the async context of the call that added it.

import { EventEmitter } from "node:events";
import { keepContext } from "../../base/empty-context.js";

/** EventEmitter uses a wrapper's `listener` property to find the original function. */
type Listener = ((...given: unknown[]) => void) & { readonly listener?: Listener };

/**
 * Lets a `once` listener remove itself. `EventEmitter.once` wraps the listener, and this module wraps it again to keep
 * its async context. After the event, `once` asks to remove the inner wrapper, but the emitter holds the outer one.
 * This map leads from the inner wrapper to the outer wrapper.
 */
const OUTER_WRAPPERS = new WeakMap<Listener, Listener>();

/**
 * Overrides an emitter's methods for adding and removing listeners, so that each listener runs in the async context in
 * which it was added.
 */
export function keepListenerContexts(prototype: object): void {
  for (const name of ["on", "addListener", "prependListener", "off", "removeListener"] as const) {
    const isRemoval = name === "off" || name === "removeListener";
    function value(this: EventEmitter, event: string, given: Listener): EventEmitter {
      const listener = isRemoval ? (OUTER_WRAPPERS.get(given) ?? given) : wrapped(given);
      return EventEmitter.prototype[name].call(this, event, listener);
    }
    Object.defineProperty(prototype, name, { value, writable: true, configurable: true });
  }
}

function wrapped(given: Listener): Listener {
  // Return a value that is not a function unchanged, so that EventEmitter throws its usual error.
  if (typeof given !== "function") return given;
  const wrapper = Object.assign(keepContext(given), { listener: given.listener ?? given });
  if (given.listener !== undefined) OUTER_WRAPPERS.set(given, wrapper);
  return wrapper;
}
