// The listeners that node-redis's `subscribe(channels, listener, isBuffer)` gives to a client.

import { keepContext } from "../../base/empty-context.js";
import { buffersOf, type ChannelMessage, keyOf, textsOf } from "./channel-messages.js";

/** Gets the messages of a subscription in the form of node-redis. */
export type PubSubListener<Value> = (message: Value, channel: Value) => unknown;

type Listener = PubSubListener<string | Buffer>;
type Delivery = (message: ChannelMessage) => unknown;

/** Only the third argument tells this form from that of ioredis, whose function is a callback. */
export function hasListener(given: readonly unknown[]): given is [unknown, Listener, boolean] {
  return typeof given[1] === "function" && typeof given[2] === "boolean";
}

/** The listeners of one client's channels, or of its patterns. */
export class ChannelListeners {
  readonly #byKey = new Map<string, Map<Listener, Delivery>>();

  add(keys: readonly string[], listener: Listener, isBuffer: boolean): void {
    const deliver = keepContext((message: ChannelMessage) => {
      const [channel, value] = isBuffer ? buffersOf(message) : textsOf(message);
      return listener(value, channel);
    });
    for (const key of keys)
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Map()).set(listener, deliver));
  }

  /** Removes one listener, or all. Returns the keys that have none left. */
  remove(keys: readonly string[], listener?: Listener): string[] {
    for (const key of keys) {
      const listeners = this.#byKey.get(key);
      if (listener !== undefined) listeners?.delete(listener);
      if (listener === undefined || listeners?.size === 0) this.#byKey.delete(key);
    }
    return keys.filter((key) => !this.#byKey.has(key));
  }

  match(channel: string, pattern: string | undefined): Delivery[] {
    if (this.#byKey.size === 0) return [];
    return [...(this.#byKey.get(pattern ?? keyOf(channel))?.values() ?? [])];
  }
}
