// The extra backup of a last holder that shuts down: a member that has not opened the store, called an heir. The holder
// keeps serving while it waits for a successor, and the heir has every write if the holder is killed meanwhile.

import type { StoreContext } from "../context/store-context.js";

type Context = Pick<StoreContext, "mesh" | "directory" | "silence" | "mayWriteAlone">;

export class StandbyHeir {
  readonly #context: Context;
  #candidates: readonly string[] = [];
  /** The candidates that have refused a copy or fallen silent. Writes must not wait for them again. */
  readonly #dropped = new Set<string>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Adds members that could be the heir. Returns whether any of them is new. */
  offer(addresses: readonly string[]): boolean {
    const { length } = this.#candidates;
    this.#candidates = [...new Set([...this.#candidates, ...addresses])];
    return this.#candidates.length > length;
  }

  /** Returns the heir's address. The list is empty if there is none, or if a holder takes work. */
  choose(): string[] {
    const { mesh, directory, silence } = this.#context;
    if (this.#candidates.length === 0 || directory.hasTaker) return [];
    // An heir is not a holder, so it must not count as the backup of a holder that may not write alone.
    if (!this.#context.mayWriteAlone()) return [];
    for (const address of this.#candidates) {
      const isGone = silence.isSilent(address) || mesh.membership.statusOf(address) !== "live";
      if (isGone) this.#dropped.add(address);
    }
    const isFit = (each: string): boolean =>
      !this.#dropped.has(each) && !directory.candidates.has(each);
    return this.#candidates.filter(isFit).slice(0, 1);
  }

  /** Returns whether the member was the heir. */
  onRefusal(address: string): boolean {
    if (!this.choose().includes(address)) return false;
    this.#dropped.add(address);
    return true;
  }
}
