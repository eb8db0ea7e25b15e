// The replicas of a bad release crash soon after their start. So while much older holders exist, a new holder has its
// backups there. Who holds a shard does not depend on this, and members need not agree on it.

import type { StoreContext } from "./store-context.js";

const PROBATION_MS = 180_000;
/** Members that start within this time of the oldest one have started together with it. */
const SAME_START_MS = 10_000;
/** Backups are spread unevenly, so each older holder is given only this share of its `maxBytes`. */
const USABLE_SHARE = 0.8;

/** This member's probation as a holder of one store. */
export class Probation {
  readonly #context: StoreContext;
  /** The number of the oldest holders that have room for all shards. It only rises, so that backups stay put. */
  #leastTrusted = 1;

  constructor(context: StoreContext) {
    this.#context = context;
  }

  /** If this member is on probation, all that are. Its own shards stand for the size of the store. */
  fellows(openShards: number, now: number): string[] {
    const { directory, mesh, usage, rules, shardCount } = this.#context;
    const { membership } = mesh;
    const ageMs = membership.wallMs(now) - membership.generation();
    if (ageMs >= PROBATION_MS) return [];
    const storeBytes = (usage.heldBytes * shardCount) / Math.max(1, openShards);
    if (storeBytes > rules.maxBytes) {
      const needed = Math.ceil(storeBytes / (USABLE_SHARE * rules.maxBytes));
      this.#leastTrusted = Math.max(this.#leastTrusted, needed);
    }
    const oldestFirst = Array.from(directory.holders.keys(), (address) => ({
      address,
      ageMs:
        address === membership.address
          ? ageMs
          : membership.wallMs(now) - membership.generationOf(address),
    })).sort((a, b) => b.ageMs - a.ageMs);
    const provenMs = Math.min(PROBATION_MS, (oldestFirst[0]?.ageMs ?? 0) - SAME_START_MS);
    if (ageMs >= provenMs) return [];
    const unproven = oldestFirst.slice(this.#leastTrusted).filter((each) => each.ageMs < provenMs);
    return unproven.map(({ address }) => address);
  }
}
