// Manages a peer's presence sets. Each set is a table of the registry, so presence needs no protocol of its own.

import type { StandardSchema } from "../base/values/standard-schema.js";
import type { StateStats } from "../base/values/state-stats.js";
import type { ValuesContext } from "../base/values/state-values.js";
import type { ValueOptions } from "../base/values/value-options.js";
import type { Feature, FeatureContext, LeaveSteps } from "../mesh/feature.js";
import type { PeerRegistry } from "../registry/peer-registry.js";
import type { PresenceParts } from "./presence.js";
import { PRESENCE_PREFIX, Presence } from "./presence.js";

/** The statistics about presence in {@link Peer.stats}. */
export interface PresenceFigures {
  /** The total number of keys in all presence sets. */
  readonly presenceKeys: number;
}

export interface PresenceContext extends FeatureContext {
  readonly registry: PeerRegistry;
  readonly values: ValuesContext;
}

/** Opens presence sets, and closes their watchers when the peer stops. */
export class PeerPresence implements Feature {
  readonly #parts: PresenceParts;
  readonly #watchers = new Set<{ close(): void }>();
  #isLeaving = false;
  #isStopped = false;

  readonly leave: LeaveSteps = {
    flush: (onDone) => {
      this.#isLeaving = true;
      onDone();
    },
  };

  constructor(context: PresenceContext) {
    this.#parts = {
      ...context,
      isClosed: () => this.#isLeaving || this.#isStopped,
      watchers: () => (this.#isStopped ? undefined : this.#watchers),
    };
  }

  get figures(): PresenceFigures {
    return { presenceKeys: this.stats().reduce((sum, { size }) => sum + size, 0) };
  }

  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    options: ValueOptions<Schema, Value>,
  ): Presence<Schema, Value> {
    return new Presence(this.#parts, name, options);
  }

  stats(): StateStats[] {
    const { core } = this.#parts.registry;
    const tables = [...core.tables()].filter((table) => table.startsWith(PRESENCE_PREFIX));
    return tables.sort().map((table) => {
      const [name, size] = [table.slice(PRESENCE_PREFIX.length), core.keyCount(table)];
      return { kind: "presence", name, size, expireAfterMs: undefined, tombstones: 0, bytes: 0 };
    });
  }

  stop(): void {
    this.#isStopped = true;
    for (const watcher of this.#watchers) watcher.close();
  }
}
