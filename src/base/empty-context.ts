// Prevents a caller's AsyncLocalStorage context from leaking into background work that all callers share. A timer,
// socket or promise inherits the context in which it is created, and passes that context on to its callbacks.

import { AsyncResource } from "node:async_hooks";

const EMPTY_CONTEXT = newResource();

/**
 * Holds a captured async context. Do not call `emitDestroy` on it, because the cls-hooked library discards the context
 * of a destroyed resource. It is left to garbage collection.
 */
class KeptContext extends AsyncResource {
  /**
   * Tells Jest that this resource does not keep the process alive. Without this method, Jest reports an open handle.
   */
  hasRef(): boolean {
    return false;
  }
}

/**
 * Runs `call`, which may invoke application code, in an empty async context. Each run gets its own AsyncResource, so
 * that a call of `AsyncLocalStorage.enterWith` cannot affect later runs.
 */
export function inEmptyContext<Result>(call: () => Result): Result {
  return EMPTY_CONTEXT.runInAsyncScope(newResource).runInAsyncScope(call);
}

/**
 * Binds a callback to the current async context. Each run gets its own AsyncResource, so that a call of
 * `AsyncLocalStorage.enterWith` cannot affect later runs.
 */
export function keepContext<Given extends unknown[], Result>(
  callback: (...given: Given) => Result,
): (...given: Given) => Result {
  const context = new KeptContext("Gossip");
  return function (this: unknown, ...given: Given): Result {
    return context.runInAsyncScope(newResource).runInAsyncScope(callback, this, ...given);
  };
}

/**
 * Wraps a function that only schedules a callback, so that the callback does not inherit the caller's async context.
 * Unlike `inEmptyContext`, it allocates no AsyncResource.
 */
export function detached<Given extends unknown[], Result>(
  schedule: (...given: Given) => Result,
): (...given: Given) => Result {
  return (...given) => EMPTY_CONTEXT.runInAsyncScope(schedule, undefined, ...given);
}

function newResource(): AsyncResource {
  const resource = new AsyncResource("Gossip");
  // Destroy the resource at once, or Jest reports an open handle. The call is not chained, because in Bun it returns
  // nothing.
  resource.emitDestroy();
  return resource;
}
