// Notices the members that owe answers and send nothing. It counts ticks and not time, so that a stall of this
// process makes nobody silent.

import type { ReadyLinks } from "../../../mesh/core/ready-links.js";

export const TICKS_UNTIL_SILENT = 10;
/** From then on the mesh watches the link, and looks for another way. */
const TICKS_UNTIL_WATCHED = 2;

/** The members that one holder waits for. */
export class Silence {
  readonly #links: ReadyLinks;
  /** By address: the ticks since the member was last heard. */
  readonly #ticks = new Map<string, number>();
  readonly #onChange: (address: string) => void;

  constructor(links: ReadyLinks, onChange: (address: string) => void) {
    this.#links = links;
    this.#onChange = onChange;
  }

  isSilent(address: string): boolean {
    return (this.#ticks.get(address) ?? 0) >= TICKS_UNTIL_SILENT;
  }

  onHeard(address: string): void {
    const ticks = this.#ticks.get(address);
    if (ticks === undefined) return;
    this.#ticks.delete(address);
    if (ticks >= TICKS_UNTIL_WATCHED) this.#links.release(address);
    if (ticks >= TICKS_UNTIL_SILENT) this.#onChange(address);
  }

  /** A silent member stays so while it is `isUsed`, although its work has gone to others. */
  onTick(awaited: ReadonlySet<string>, isUsed: (address: string) => boolean, now: number): void {
    for (const address of this.#ticks.keys()) {
      if (!awaited.has(address) && !(this.isSilent(address) && isUsed(address)))
        this.onHeard(address);
    }
    for (const address of awaited) {
      const ticks = (this.#ticks.get(address) ?? 0) + 1;
      this.#ticks.set(address, ticks);
      if (ticks === TICKS_UNTIL_WATCHED) this.#links.want(address, now);
      if (ticks === TICKS_UNTIL_SILENT) this.#onChange(address);
    }
  }
}
