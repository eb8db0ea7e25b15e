// Lets a hot-reloaded module replace the functions of a group, while the group's host keeps its claims. The shards thus
// stay at this member with their state, and a singleton does not move to a process that still runs the old code.

import type { HostedGroup } from "./shard-host.js";

/**
 * Sits between a host and the successive registrations of its group. It routes `open` to the latest registration, and
 * `close` and `merge` to the one that opened the shard.
 */
export class ReplaceableGroup<State = unknown> {
  /** The proxy that the host is given instead of a registration. */
  readonly hosted: HostedGroup<State>;
  /** Whether the host is ending. It then opens no more shards, so a new registration needs a new host. */
  isEnding = false;
  #latest: HostedGroup<State>;
  #closingCount = 0;
  /** The registration that opened each shard. Only the code that created a state can close it. */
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
   * Replaces the latest registration. Returns false if the new one is incompatible with the host, and so needs a new
   * host. The earlier registration is notified in either case.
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
