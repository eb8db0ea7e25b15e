// The members that cache what an atomic store's batches have read.
//
// Invariant: a batch is answered only when every revocation that began before its end is over. It runs and goes to the
// backup meanwhile, so the two waits overlap.

import type { CachingMembers } from "../atomic/atomic-view.js";
import type { Channel } from "../channels/channel.js";
import { hashOf } from "../model/store-frames.js";
import type { Readers } from "./readers.js";
import { RecentReads } from "./recent-reads.js";

/** Beyond this many cached keys, a key must be read twice to be cached. A scan would otherwise displace them all. */
const CROWDED_GRANTS = 65_536;

export class BatchReaders implements CachingMembers {
  /** The caller of the running batch, if it may cache what it reads. */
  caller: Channel | undefined;
  readonly #readers: Readers;
  #recent: RecentReads | undefined;

  constructor(readers: Readers) {
    this.#readers = readers;
  }

  get mayGrant(): boolean {
    return this.caller !== undefined;
  }

  get lastRevocation(): number {
    return this.#readers.lastRevocation;
  }

  grant(key: string, now: number): boolean {
    if (this.caller === undefined) return false;
    const hash = hashOf(key);
    if (this.#readers.countIn(0) >= CROWDED_GRANTS) {
      this.#recent ??= new RecentReads();
      if (this.#recent.note(hash, now) === Infinity) return false;
    }
    return this.#readers.grant(this.caller, hash, now);
  }

  revoke(keys: readonly string[], now: number): void {
    if (this.#readers.countIn(0) === 0) return;
    for (const key of keys) this.#readers.revoke(hashOf(key), now);
  }

  revokeAll(now: number): void {
    this.#readers.revokeShard(0, now);
  }
}
