// Loads the journals of stores that this member does not hold, because other members may be waiting for their data. The
// application might not open a store until its first use, or might now open it with `hold: false`.

import type { StoreMember } from "./store-member.js";
import { hasShare, type StoreTable } from "./store-table.js";
import { MAX_UNOPENED_STORES } from "./stores-context.js";

export class JournalOffers {
  readonly #table: StoreTable;
  /** The names of the stores for which this peer has already checked its disk for a journal. */
  readonly #checked = new Set<string>();

  constructor(table: StoreTable) {
    this.#table = table;
  }

  /** Called when a member announces its journal of a store in the registry, or the announcement disappears. */
  onAnnouncement(name: string, isGone: boolean): void {
    const member = this.#table.members.get(name);
    // The journal that has disappeared may have had the only copies on disk. So if this member keeps copies of the
    // store without having opened it (the role `heir`), start journaling them here.
    if (isGone && member?.role === "heir" && hasShare(member)) void member.load();
    void (member?.role === "caller" ? this.#offerIfMissed(member) : this.#offer(name));
  }

  /**
   * With `hold: false`, loads the journal only if holders are waiting for it. Loading it in any other case would make
   * the holders wait for this member after each full stop.
   */
  async #offerIfMissed(member: StoreMember): Promise<void> {
    const id = await this.#table.context.storeFolder?.id().catch(() => undefined);
    if (id !== undefined && member.core.gate.isMissed(id)) await member.load();
  }

  async #offer(name: string): Promise<void> {
    const { storeFolder } = this.#table.context;
    if (!storeFolder || this.#checked.has(name) || this.#checked.size >= MAX_UNOPENED_STORES)
      return;
    this.#checked.add(name);
    const files = await storeFolder.filesOf(name).catch(() => undefined);
    const member = files?.segments.length ? this.#table.heirOf(name) : undefined;
    if (member?.role === "heir") await member.load();
  }
}
