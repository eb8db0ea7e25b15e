// What the agents announce of themselves: their limits for the keys, their memory, and the limits of CONFIG SET. The
// primary has those in a key, and the others need them too, to take a copy of that size and to show true figures.

import type { Peer } from "../../peer/peer.js";
import type { AtomicStore } from "../../store/atomic-store.js";
import type { StoreLimits } from "../core/primary/chosen-limits.js";
import type { AgentRoster } from "./agent-roster.js";
import { RedisHost } from "./redis-host.js";

/** The memory that an agent needs beside the keys. */
const BASE_BYTES = 128 * 1_048_576;

interface Announcement {
  readonly settings: StoreLimits;
  /** The most bytes of keys that the agent's memory can hold. Null if it has no limit. */
  readonly roomBytes: number | null;
  readonly chosen: Partial<StoreLimits>;
  /** Rises with each change of `chosen`. */
  readonly version: number;
}

/** Returns the most bytes of keys that an agent with this memory can hold. */
export function roomIn(memoryBytes: number): number {
  return Math.max(memoryBytes / 4, memoryBytes - BASE_BYTES);
}

export class AgentSettings {
  readonly #address: string;
  readonly #roster: AgentRoster;
  readonly #store: AtomicStore;
  #own: Announcement;
  /** An agent of release 0.12.0 announces nothing. */
  #others: (readonly [address: string, Announcement | undefined])[] = [];
  #hasOlderAgent = false;

  constructor(peer: Peer, roster: AgentRoster, store: AtomicStore) {
    const { maxBytes, whenFull } = store.rules;
    const { memoryLimitBytes } = new RedisHost(peer);
    const memoryBytes = peer.environment.memory?.resident(memoryLimitBytes).limitBytes ?? Infinity;
    this.#address = peer.address;
    this.#roster = roster;
    this.#store = store;
    this.#own = {
      settings: { maxBytes, whenFull },
      roomBytes: roomIn(memoryBytes),
      chosen: {},
      version: 0,
    };
    roster.join(this.#own, () => this.#read());
  }

  get chosen(): Partial<StoreLimits> {
    return this.#own.chosen;
  }

  get hasOlderHolder(): boolean {
    return this.#hasOlderAgent && this.#ofHolders().includes(undefined);
  }

  /** The highest limit that the memory of every holder can hold. */
  get roomBytes(): number {
    return Math.min(...this.#ofHolders().map((each) => each?.roomBytes ?? Infinity));
  }

  holderSettings(): (StoreLimits | undefined)[] {
    return this.#ofHolders().map((each) => each?.settings);
  }

  /** Only the primary calls it. */
  onChosen(chosen: Partial<StoreLimits>): void {
    if (JSON.stringify(chosen) !== JSON.stringify(this.chosen))
      this.#adopt(chosen, this.#own.version + 1);
  }

  #ofHolders(): (Announcement | undefined)[] {
    const holders = this.#others.filter(([address]) => this.#store.isHeldBy(address));
    const announcements = holders.map(([, each]) => each);
    const isHolder = holders.length === 0 || this.#store.isHeldBy(this.#address);
    return isHolder ? [this.#own, ...announcements] : announcements;
  }

  #read(): void {
    this.#others = this.#roster
      .announcements<Announcement>()
      .filter(([address]) => address !== this.#address);
    this.#hasOlderAgent = this.#others.some(([, each]) => each === undefined);
    for (const [, each] of this.#others) {
      if (each === undefined || each.version < this.#own.version) continue;
      const isNewer = each.version > this.#own.version;
      const isSame = JSON.stringify(each.chosen) === JSON.stringify(this.chosen);
      // The primary's key is the truth, so the primary outbids any other announcement.
      if (this.#store.isServing && !isSame) this.#adopt(this.chosen, each.version + 1);
      else if (isNewer) this.#adopt(each.chosen, each.version);
    }
  }

  #adopt(chosen: Partial<StoreLimits>, version: number): void {
    this.#own = { ...this.#own, chosen, version };
    this.#store.setMaxBytes(chosen.maxBytes ?? this.#own.settings.maxBytes);
    // Defer it until the store has run the batch, because a change of the registry would re-enter the peer.
    void Promise.resolve().then(() => this.#roster.announce(this.#own));
  }
}
