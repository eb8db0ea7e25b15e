// Finds the holders that run release 0.12.0, which publishes no ballots. They get a vote all the same, or one pause during
// a rolling upgrade could stop the few upgraded holders.

import { CAPABILITIES } from "../base/core/capabilities.js";
import type { Membership } from "../mesh/core/member-lookup.js";
import type { Registry } from "../registry/core/registry.js";

/** The registry tables in which that release announces a holder of shards, and a member with scheduled jobs. */
const TABLES = ["shard-candidates", "split-voters"];

export class OlderHolders {
  readonly #registry: Registry;
  readonly #membership: Membership;

  constructor(registry: Registry, membership: Membership, onChanged: (group: string) => void) {
    this.#registry = registry;
    this.#membership = membership;
    for (const table of TABLES)
      registry.observe(table, (group, owner, value) => {
        if (value === undefined || this.#isOlder(owner)) onChanged(group);
      });
  }

  addressesIn(group: string): string[] {
    const owners = TABLES.flatMap((table) => [...this.#registry.ownersOf(table, group).keys()]);
    return owners.filter((address) => this.#isOlder(address));
  }

  #isOlder(address: string): boolean {
    const capabilities = this.#membership.capabilitiesOf(address);
    return capabilities !== 0 && (capabilities & CAPABILITIES.ballots) === 0;
  }
}
