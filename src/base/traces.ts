// Reports the application's calls on node:diagnostics_channel. Nothing is built for a call while nobody subscribes.

import { channel } from "node:diagnostics_channel";

/** The message of the diagnostics channels `gossip:start` and `gossip:end`. Both get the same object for one call. */
export interface TracedCall {
  /** `request` is one attempt at one member, also for a shard; `handle` is the run of its handler. */
  readonly type: "request" | "ask" | "handle" | "publish" | "store";
  /** The name of the request, topic or store. */
  readonly name: string;
  /** The member that a request goes to, or comes from. */
  readonly member?: string | undefined;
  /** The operation on a store, such as `get`. */
  readonly operation?: string;
  /** What a subscriber adds at the start of a `request`, `ask` or `publish` is sent. Calls of a store send none. */
  readonly headers: Record<string, string>;
  /** At the end: what the call threw or rejected with. */
  error?: unknown;
}

const START = channel("gossip:start");
const END = channel("gossip:end");

/** The library's own requests and topics are left out. Calls of shards are the application's. */
export function isTraced(name: string): boolean {
  if (!START.hasSubscribers && !END.hasSubscribers) return false;
  return !name.startsWith("gossip/") || name.startsWith("gossip/shards/");
}

/** Runs a call between its two reports, in the stores that are bound to `gossip:start`. It ends when its result settles. */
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
