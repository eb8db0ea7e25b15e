// Runs each listener of an emitter in the async context of the call that added it.

import { EventEmitter } from "node:events";
import { keepContext } from "../../base/empty-context.js";

/** EventEmitter uses a wrapper's `listener` property to find the original function. */
type Listener = ((...given: unknown[]) => void) & { readonly listener?: Listener };

/**
 * Maps each wrapper that `once` creates to our wrapper around it. `once` later removes its own wrapper, and we must
 * remove ours instead.
 */
const OUTER_WRAPPERS = new WeakMap<Listener, Listener>();

/** Overrides the methods that add and remove listeners. */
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
  // Pass it on unwrapped, so that EventEmitter throws its usual error.
  if (typeof given !== "function") return given;
  const wrapper = Object.assign(keepContext(given), { listener: given.listener ?? given });
  if (given.listener !== undefined) OUTER_WRAPPERS.set(given, wrapper);
  return wrapper;
}
