// Tracks how much of a limited resource each remote caller uses. No caller is throttled while the resource is
// plentiful. When the resource runs out, connections, calls or links of the heaviest user are evicted.

/**
 * A connection, call or link that uses part of the shared resource, and can be evicted to free it. It is unrelated to
 * the holder of a shard.
 */
export interface Holder {
  /** True if this connection, call or link is idle, so that evicting it loses no work. */
  readonly isSpare?: boolean;
  /** Called when this connection, call or link is evicted. It must release its whole part of the shared resource. */
  letGo(): void;
}

interface Caller {
  amount: number;
  /** How much of the resource each of the caller's connections, calls or links uses, oldest first. */
  readonly holders: Map<Holder, number>;
}

/**
 * Tracks how much of one limited resource each remote caller uses. When the resource runs out, it evicts connections,
 * calls or links of the caller that uses the most.
 */
export class CallerShares {
  readonly limit: number;
  readonly #onHeldBack: (caller: string) => void;
  readonly #callers = new Map<string, Caller>();
  /** The amount held by all callers. */
  total = 0;

  /**
   * `onHeldBack` is called for each eviction, with the name of the caller whose connection, call or link was evicted.
   */
  constructor(limit: number, onHeldBack: (caller: string) => void) {
    this.limit = limit;
    this.#onHeldBack = onHeldBack;
  }

  /**
   * Sets how much of the resource `holder` (a connection, call or link) uses. An amount of 0 stops tracking it. Always
   * pass the same `caller` for the same `holder`.
   */
  hold(holder: Holder, caller: string, amount: number): void {
    const held = this.#callers.get(caller) ?? { amount: 0, holders: new Map<Holder, number>() };
    const growth = amount - (held.holders.get(holder) ?? 0);
    if (growth === 0) return;
    if (amount === 0) held.holders.delete(holder);
    else held.holders.set(holder, amount);
    held.amount += growth;
    this.total += growth;
    if (held.holders.size === 0) this.#callers.delete(caller);
    else this.#callers.set(caller, held);
    if (growth > 0) this.#evictToLimit();
  }

  /**
   * Tries to free capacity for one more connection or link of `caller`. At the limit, it evicts an idle connection or
   * link, starting with the callers that use the most. If none is idle, it evicts the newest one of the heaviest
   * caller, provided that this caller has at least two more than `caller`.
   *
   * Returns "free" if the limit was not reached, "made" after an eviction, and "none" if nothing could be evicted.
   */
  makeRoomFor(caller: string): "free" | "made" | "none" {
    if (this.total < this.limit) return "free";
    const callers = Array.from(this.#callers).sort(([, a], [, b]) => b.amount - a.amount);
    for (const [name, { holders }] of callers) {
      const spare = holders.keys().find(({ isSpare }) => isSpare === true);
      if (spare !== undefined) return this.#evict(name, spare);
    }
    const [name = "", heaviest] = callers[0] ?? [];
    const newest = Array.from(heaviest?.holders.keys() ?? []).at(-1);
    const own = this.#callers.get(caller)?.amount ?? 0;
    if (newest === undefined || (heaviest?.amount ?? 0) <= own + 1) return "none";
    return this.#evict(name, newest);
  }

  /**
   * While the total exceeds the limit, finds the caller that uses the most, and evicts its largest connection, call or
   * link.
   */
  #evictToLimit(): void {
    while (this.total > this.limit) {
      const [name, caller] = largest(this.#callers, ({ amount }) => amount);
      const [holder] = largest(caller.holders, (amount) => amount);
      this.#evict(name, holder);
    }
  }

  #evict(caller: string, holder: Holder): "made" {
    this.hold(holder, caller, 0);
    this.#onHeldBack(caller);
    holder.letGo();
    return "made";
  }
}

/** The entry with the largest amount, or the first in a tie. The map must not be empty. */
function largest<Key, Value>(
  entries: ReadonlyMap<Key, Value>,
  amountOf: (value: Value) => number,
): readonly [Key, Value] {
  let found: readonly [Key, Value] | undefined;
  for (const entry of entries) {
    if (found === undefined || amountOf(entry[1]) > amountOf(found[1])) found = entry;
  }
  if (found === undefined) throw new Error("no caller holds the resource that is counted as held");
  return found;
}
