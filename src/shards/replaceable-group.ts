// Lets a hot-reloaded module replace the callbacks of a shard set or singleton, while its `ShardHost` keeps its claims.
// The shards thus stay at this member with their state, and a singleton does not move to a process that still runs the
// old code.

import type { HostedGroup } from "./shard-host.js";

/**
 * An adapter between a `ShardHost` and the application's callbacks, which are registered again on each hot reload. It
 * forwards `open` to the latest callbacks, and `close` and `merge` to the callbacks that opened the shard.
 */
export class ReplaceableGroup<State = unknown> {
  /** The forwarding callbacks that the `ShardHost` is given instead of the application's own callbacks. */
  readonly hosted: HostedGroup<State>;
  /**
   * Whether the `ShardHost` is handing over its shards and shutting down. It then opens no more shards, so newly
   * registered callbacks need a new `ShardHost`.
   */
  isEnding = false;
  #latest: HostedGroup<State>;
  #closingCount = 0;
  /**
   * For each shard, the version of the application's callbacks that opened it. Only the code that created a shard's
   * state can close it.
   */
  readonly #openers = new Map<number, HostedGroup<State>>();

  constructor(first: HostedGroup<State>) {
    this.#latest = first;
    const close: HostedGroup<State>["close"] = async (state, shard, context) => {
      this.#closingCount += 1;
      try {
        return await this.#openers.get(shard)?.close?.(state, shard, context);
      } finally {
        this.#closingCount -= 1;
      }
    };
    const merge: HostedGroup<State>["merge"] = (state, lost, shard) =>
      this.#openers.get(shard)?.merge?.(state, lost, shard);
    this.hosted = {
      ...first,
      open: async (shard, handedOver, context) => {
        const opener = this.#latest;
        const state = await opener.open(shard, handedOver, context);
        this.#openers.set(shard, opener);
        return state;
      },
      ...(first.close && { close }),
      ...(first.merge && { merge }),
      report: (error) => this.#latest.report(error),
    };
  }

  /** Whether a `close` is running. For a singleton, that means waiting for its function to end. */
  get isClosing(): boolean {
    return this.#closingCount > 0;
  }

  /**
   * Switches to newly registered callbacks. Returns false if they need a new `ShardHost`, because the existing one is
   * ending or was created with different options. The previous registration's `onReplaced` is called in either case.
   */
  replace(next: HostedGroup<State>): boolean {
    const latest = this.#latest;
    latest.onReplaced?.();
    const fits =
      !this.isEnding &&
      next.count === latest.count &&
      next.timeoutMs === latest.timeoutMs &&
      typeof next.close === typeof latest.close &&
      typeof next.merge === typeof latest.merge;
    if (fits) this.#latest = next;
    return fits;
  }
}
