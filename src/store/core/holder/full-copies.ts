// Tracks which other members have all writes of a shard from before its current backup was chosen. Until that backup is
// in sync, a take-over needs the holder's copy or one of theirs, so the holder names them in its listing.

import type { Unsynced } from "../directory/store-directory.js";
import type { RemoteCopy } from "./remote-copy.js";
import type { ShardBackups } from "./shard-backups.js";

export class FullCopies {
  readonly #backups: ShardBackups;
  /** The members whose copies have been in sync, and are neither released nor gone. */
  readonly #addresses: Set<string>;
  #unsynced: Unsynced | undefined;

  /** `addresses` are the members that list a current copy when the shard opens. */
  constructor(backups: ShardBackups, addresses: readonly string[]) {
    this.#backups = backups;
    this.#addresses = new Set(addresses);
  }

  /** Returns what the holder's listing must say. `isSilent` selects the members that may return with their copies. */
  review(
    remotes: ReadonlyMap<string, RemoteCopy>,
    chosen: readonly RemoteCopy[],
    isSilent: (address: string) => boolean,
  ): Unsynced | undefined {
    const [addresses, backups] = [this.#addresses, this.#backups];
    if (backups.isAlone) addresses.clear();
    for (const address of addresses)
      if (remotes.get(address)?.isReleased ?? !isSilent(address)) addresses.delete(address);
    for (const remote of chosen) if (backups.isInSync(remote)) addresses.add(remote.address);
    if (chosen.some(({ address }) => addresses.has(address))) this.#unsynced = undefined;
    else if (this.#unsynced?.others.length !== addresses.size)
      this.#unsynced = { afterRound: backups.lastSyncedRound, others: [...addresses] };
    return this.#unsynced;
  }
}
