// Tracks how much of a limited resource each caller holds. No caller is throttled while there is plenty; when
// it runs out, the caller that holds the most must release some.

/** One that holds a part of it: a connection, a call, a link. */
export interface Holder {
  /** True for one that can let go of it at no loss. */
  readonly isSpare?: boolean;
  /** Gives all of it back, since others need it more. */
  letGo(): void;
}

interface Caller {
  amount: number;
  /** The oldest first. */
  readonly holders: Map<Holder, number>;
}

/** The shares of all callers. */
export class CallerShares {
  readonly limit: number;
  readonly #onHeldBack: (caller: string) => void;
  readonly #callers = new Map<string, Caller>();
  #total = 0;

  /** `onHeldBack` is told who had to let go of something. */
  constructor(limit: number, onHeldBack: (caller: string) => void) {
    this.limit = limit;
    this.#onHeldBack = onHeldBack;
  }

  /** What all of them hold. */
  get total(): number {
    return this.#total;
  }

  /** From now on that one holds so much, for a caller that stays the same; 0 is nothing. */
  hold(holder: Holder, caller: string, amount: number): void {
    const held = this.#callers.get(caller) ?? { amount: 0, holders: new Map<Holder, number>() };
    const growth = amount - (held.holders.get(holder) ?? 0);
    if (growth === 0) return;
    if (amount === 0) held.holders.delete(holder);
    else held.holders.set(holder, amount);
    held.amount += growth;
    this.#total += growth;
    if (held.holders.size === 0) this.#callers.delete(caller);
    else this.#callers.set(caller, held);
    if (growth > 0) this.#takeBack();
  }

  /**
   * Makes room for one more of a caller. Where all is taken, one that is spare lets go, of the caller with the
   * most; else the newest of a caller that has more than the newcomer's. There may be none.
   */
  makeRoomFor(caller: string): "free" | "made" | "none" {
    if (this.#total < this.limit) return "free";
    const callers = Array.from(this.#callers).sort(([, a], [, b]) => b.amount - a.amount);
    for (const [name, { holders }] of callers) {
      const spare = Array.from(holders.keys()).find(({ isSpare }) => isSpare === true);
      if (spare !== undefined) return this.#letGo(name, spare);
    }
    const [name = "", heaviest] = callers[0] ?? [];
    const newest = Array.from(heaviest?.holders.keys() ?? []).at(-1);
    const own = this.#callers.get(caller)?.amount ?? 0;
    if (newest === undefined || (heaviest?.amount ?? 0) <= own + 1) return "none";
    return this.#letGo(name, newest);
  }

  /** The caller with the most lets go of the most that one of its holders has. */
  #takeBack(): void {
    while (this.#total > this.limit) {
      const [name, caller] = largest(this.#callers, ({ amount }) => amount);
      const [holder] = largest(caller.holders, (amount) => amount);
      this.#letGo(name, holder);
    }
  }

  #letGo(caller: string, holder: Holder): "made" {
    this.hold(holder, caller, 0);
    this.#onHeldBack(caller);
    holder.letGo();
    return "made";
  }
}

/** The entry with the most, the first of several. There has to be one. */
function largest<Key, Value>(
  entries: ReadonlyMap<Key, Value>,
  amountOf: (value: Value) => number,
): readonly [Key, Value] {
  let found: readonly [Key, Value] | undefined;
  for (const entry of entries) {
    if (found === undefined || amountOf(entry[1]) > amountOf(found[1])) found = entry;
  }
  if (found === undefined) throw new Error("nobody holds what is held");
  return found;
}
