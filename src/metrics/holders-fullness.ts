// The fullness of the stores that this peer does not hold. Only the holders know it, so a scrape asks them.

import * as v from "valibot";
import { setTimer } from "../base/platform-timers.js";
import type { Peer } from "../peer/peer.js";
import { STORES_QUESTION } from "../requests/core/message.js";
import type { StoreStats } from "../store/peer-stores.js";

/** A scrape waits this long for the holders. Later answers serve the next scrape. */
const SCRAPE_WAIT_MS = 250;
const TIMEOUT_MS = 5_000;
/** Asking a holder opens a link to it. */
const MAX_ASKED = 64;

/** Release 0.3.0 lacks the optional fields. */
const SHARES = v.array(
  v.object({
    name: v.string(),
    fullness: v.optional(v.pipe(v.number(), v.finite()), 0),
    isEvicting: v.optional(v.boolean(), false),
  }),
);

/** How full a store is at one member, and whether that member evicts keys to make room. */
export interface Fullness {
  readonly fullness?: number;
  readonly isEvicting?: boolean;
}

/** A store's figures, and those of its fullest holder if this peer is no holder. */
export interface MeasuredStore extends StoreStats {
  readonly fullestHolder?: Fullness | undefined;
}

/** The latest answers of the holders. */
export class HoldersFullness {
  readonly #peer: Peer;
  readonly #answers = new Map<string, v.InferOutput<typeof SHARES>>();
  #isAsking = false;
  #wait: Promise<void> | undefined;

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** The peer's stores, with what their holders answered last. */
  stores(): MeasuredStore[] {
    return this.#peer.storeStats().map((store) => {
      if (store.holders.includes(this.#peer.address)) return store;
      const shares = store.holders.flatMap(
        (holder) => this.#answers.get(holder)?.find(({ name }) => name === store.name) ?? [],
      );
      return { ...store, fullestHolder: shares.sort((a, b) => b.fullness - a.fullness)[0] };
    });
  }

  /** Asks the holders, unless a question is under way. Never rejects. */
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
      // A real timer, because a simulation's clock stands still while its caller awaits the scrape.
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
      // A peer that is stopping asks nobody, and must still serve its other metrics.
    }
  }
}
