// Measures the fullness of stores that this peer uses only as a client, without holding any shards. Only a store's
// holders know its fullness, so each metrics scrape queries them.

import * as v from "valibot";
import { setTimer } from "../base/platform-timers.js";
import type { Peer } from "../peer/peer.js";
import { STORES_QUESTION } from "../requests/core/message.js";
import type { StoreStats } from "../store/store-stats.js";

/**
 * A metrics scrape waits this long for the stores' holders to report their fullness. Answers that arrive later are used
 * by the next scrape.
 */
const SCRAPE_WAIT_MS = 250;
const TIMEOUT_MS = 5_000;
/** The maximum number of holders to query, because each query opens a link. */
const MAX_ASKED = 64;

/** The schema of a holder's answer. */
const SHARES = v.array(
  v.object({
    name: v.string(),
    fullness: v.pipe(v.number(), v.finite()),
    isEvicting: v.boolean(),
  }),
);

/** How full a store is at one member, and whether that member evicts keys to make room. */
export interface Fullness {
  readonly fullness?: number;
  readonly isEvicting?: boolean;
}

/** A store's statistics. If this peer is not one of its holders, they include the fullness of its fullest holder. */
export interface MeasuredStore extends StoreStats {
  readonly fullestHolder?: Fullness | undefined;
}

/** Queries the holders for their fullness, and caches their latest answers. */
export class HoldersFullness {
  readonly #peer: Peer;
  readonly #answers = new Map<string, v.InferOutput<typeof SHARES>>();
  #isAsking = false;
  #wait: Promise<void> | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /**
   * Returns the statistics of the peer's stores. For a store that this peer does not hold, it adds how full the fullest
   * holder last reported itself to be.
   */
  stores(): MeasuredStore[] {
    return this.#peer.storeStats().map((store) => {
      if (store.holders.includes(this.#peer.address)) return store;
      const shares = store.holders.flatMap(
        (holder) => this.#answers.get(holder)?.find(({ name }) => name === store.name) ?? [],
      );
      return { ...store, fullestHolder: shares.sort((a, b) => b.fullness - a.fullness)[0] };
    });
  }

  /** Queries the holders, unless a query is already in flight. Never rejects. */
  refresh(): Promise<void> | undefined {
    if (this.#isAsking) return this.#wait;
    const others = this.#peer
      .storeStats()
      .flatMap(({ holders }) => (holders.includes(this.#peer.address) ? [] : holders));
    const asked = new Set([...new Set(others)].slice(0, MAX_ASKED));
    for (const holder of this.#answers.keys()) if (!asked.has(holder)) this.#answers.delete(holder);
    if (asked.size === 0) return undefined;
    this.#isAsking = true;
    this.#wait = new Promise((resolve) => {
      // Use a real timer, because a simulated clock does not advance while the caller awaits the scrape.
      const cancel = setTimer(resolve, SCRAPE_WAIT_MS);
      void this.#ask(asked).then(() => {
        this.#isAsking = false;
        cancel();
        resolve();
      });
    });
    return this.#wait;
  }

  async #ask(holders: ReadonlySet<string>): Promise<void> {
    const where = ({ address }: { address: string }): boolean => holders.has(address);
    const options = { answer: SHARES, timeoutMs: TIMEOUT_MS, where };
    try {
      for await (const reply of this.#peer.ask(STORES_QUESTION, undefined, options)) {
        if (reply.type === "answered") this.#answers.set(reply.from, reply.value);
      }
    } catch {
      // Ignore the error. A stopping peer cannot send queries, but must still serve its other metrics.
    }
  }
}
