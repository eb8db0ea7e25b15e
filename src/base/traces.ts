// Publishes the application's calls on node:diagnostics_channel. If there are no subscribers, no trace message is
// allocated.

import { channel } from "node:diagnostics_channel";

/**
 * The message that is published on the diagnostics channels `gossip:start` and `gossip:end`. Both channels receive the
 * same object for one call.
 */
export interface TracedCall {
  /**
   * The kind of call. `request` is a single attempt to one member, including a request to a shard. `handle` is the run
   * of a request's handler at the receiver.
   */
  readonly type: "request" | "ask" | "handle" | "publish" | "store";
  /** The name of the request, topic or store. */
  readonly name: string;
  /** The member that a request is sent to, or was received from. */
  readonly member?: string | undefined;
  /** The operation on a store, such as `get`. */
  readonly operation?: string;
  /**
   * The headers that are sent with the call. A subscriber to `gossip:start` can add entries here for a `request`, `ask`
   * or `publish`. Store calls send no headers.
   */
  readonly headers: Record<string, string>;
  /** The error, if the call threw or rejected. It is set before `gossip:end` is published. */
  error?: unknown;
}

const START = channel("gossip:start");
const END = channel("gossip:end");

/**
 * Whether to trace a call with this name. The library's internal requests and topics are not traced. Requests to shards
 * are traced, because the application makes them.
 */
export function isTraced(name: string): boolean {
  if (!START.hasSubscribers && !END.hasSubscribers) return false;
  return !name.startsWith("gossip/") || name.startsWith("gossip/shards/");
}

/**
 * Publishes `gossip:start`, runs the call inside the AsyncLocalStorage stores that are bound to that channel, and
 * publishes `gossip:end` when the result settles.
 */
export function traced<Result>(call: TracedCall, run: () => Result): Result {
  const end = <Value>(value: Value): Value => {
    END.publish(call);
    return value;
  };
  const fail = (error: unknown): never => {
    call.error = error;
    throw end(error);
  };
  let result: Result;
  try {
    result = START.runStores(call, run);
  } catch (error) {
    return fail(error);
  }
  return isThenable(result) ? (Promise.resolve(result).then(end, fail) as Result) : end(result);
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | undefined)?.then === "function";
}
