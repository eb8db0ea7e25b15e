// Uses the registry to track which members have a handler for which request.

import type { PeerRegistry } from "../registry/peer-registry.js";

const TABLE = "handlers";
const NO_VALUE = new Uint8Array(0);
/**
 * The name prefix of the package's internal requests. Their handlers are not announced, because these requests are
 * always sent to a specific member.
 */
export const RESERVED_PREFIX = "gossip/";

/** Announces this peer's handler names in the registry, and looks up those of other members. */
export class HandlerDirectory {
  readonly #registry: PeerRegistry;
  readonly #announced = new Set<string>();

  constructor(registry: PeerRegistry) {
    this.#registry = registry;
  }

  handlersOf(name: string): Pick<ReadonlySet<string>, "has"> {
    return this.#registry.core.ownersOf(TABLE, name);
  }

  /**
   * Announces in the registry that this peer has a handler for `name`. Reserved names are not announced.
   *
   * @throws GossipError REGISTRY_FULL
   */
  announce(name: string): void {
    if (name.startsWith(RESERVED_PREFIX)) return;
    this.#registry.set(TABLE, name, NO_VALUE);
    this.#announced.add(name);
  }

  withdraw(name: string): void {
    if (!this.#announced.delete(name)) return;
    this.#registry.delete(TABLE, name);
  }

  withdrawAll(): void {
    for (const name of this.#announced) this.withdraw(name);
  }
}
