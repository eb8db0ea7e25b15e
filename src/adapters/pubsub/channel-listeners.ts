// Keeps the listeners that are passed to a client in the node-redis form `subscribe(channels, listener, isBuffer)`.

import { keepContext } from "../../base/empty-context.js";
import { buffersOf, type ChannelMessage, keyOf, textsOf } from "../../pubsub/channel-messages.js";

/** A node-redis style listener, which receives each message of a subscription with its channel. */
export type PubSubListener<Value> = (message: Value, channel: Value) => unknown;

type Listener = PubSubListener<string | Buffer>;
type Delivery = (message: ChannelMessage) => unknown;

/**
 * Detects the node-redis call form. Only the boolean third argument distinguishes it from the ioredis form, in which a
 * function argument is a completion callback.
 */
export function hasListener(given: readonly unknown[]): given is [unknown, Listener, boolean] {
  return typeof given[1] === "function" && typeof given[2] === "boolean";
}

/** Holds one client's listeners, either for its channels or for its patterns. */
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

  /**
   * Removes `listener` from the given keys, or all their listeners if it is undefined. Returns the keys that have no
   * listener left.
   */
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
