// The interface between a peer and the Redis server. No other file of `src/redis` may use `peer.runtime`.

import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";
import type { RedisFigures } from "../../peer/redis-figures.js";
import type { StoreTable } from "../../store/store-table.js";

/** What the Redis server needs from a peer beyond what adapters need. It has no state of its own either. */
export class RedisHost extends AdapterHost {
  readonly #runtime: Peer["runtime"];

  constructor(peer: Peer) {
    super(peer);
    this.#runtime = peer.runtime;
  }

  /** @throws GossipError if the peer has stopped, or is a legacy peer. */
  get stores(): StoreTable {
    return this.#runtime.usable.stores.table;
  }

  get memoryLimitBytes(): number | undefined {
    return this.#runtime.setup.options.memoryLimitBytes;
  }

  /** Adds the server's figures to the peer's metrics, and to its report for `gossip doctor`. */
  showFigures(figures: RedisFigures): void {
    this.#runtime.redis = figures;
  }

  votersOf(group: string): string[] {
    return this.#runtime.usable.voters.votersOf(group);
  }

  /** Unlike `Peer.handle`, it accepts the names that are reserved for this package. */
  handleRequests(name: string, handler: (bytes: Uint8Array) => Uint8Array): void {
    this.#runtime.usable.requests.handlers.add(name, {}, handler);
  }

  /** Returns each member's value for a key of the registry, with one character for each byte. */
  registryValuesOf(table: string, key: string): ReadonlyMap<string, string> {
    return this.#runtime.features.registry.core.ownersOf(table, key);
  }

  /** Closes a store at this member for good. It does nothing if the store is not open. */
  async retireStore(name: string): Promise<void> {
    await this.#runtime.features.stores.members.get(name)?.retire();
  }
}
