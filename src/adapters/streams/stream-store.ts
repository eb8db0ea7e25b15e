// Keeps streams in a store. A stream's head names its producer while it runs. Afterwards the head has the ending and the
// first part of the log, and further keys have the other parts.

import type { Store } from "../../store/store.js";
import type { ChunkLog } from "./chunk-log.js";
import { type Ending, errorOf, type Failure, type Piece, pack, unpack } from "./messages.js";

const PART_BYTES = 262_144;
/** A running stream's head expires this much later than `ttlMs`, so that readers see a crash for at least `ttlMs`. */
const CLAIM_MS = 60_000;

export const DROPPED: Failure = {
  reason: "refused",
  message: "the rest of the stream has expired, or its store was full: raise ttlMs or maxBytes",
};

export interface Head {
  readonly run: number;
  readonly producer: string;
  /** Undefined while the stream runs. */
  readonly kept?: { readonly length: number; readonly ending: Ending };
}

export interface StoredHead extends Head {
  readonly version: number;
  readonly expiresAt: number | undefined;
  readonly firstPart: Uint8Array;
}

export class StreamStore {
  readonly ttlMs: number;
  readonly #store: Store;
  /** The heads that were found missing from the store while their streams ran, for example on one side of a split. */
  readonly #missed = new WeakSet<Head>();

  constructor(store: Store, ttlMs: number) {
    this.#store = store;
    this.ttlMs = ttlMs;
  }

  async headOf(id: string): Promise<StoredHead | undefined> {
    const entry = await this.#store.entry(headKey(id));
    if (entry === undefined) return undefined;
    const { header, body } = unpack<Head>(entry.value);
    return { ...header, version: entry.version, expiresAt: entry.expiresAt, firstPart: body };
  }

  /** Writes the head of a running stream, if the id's head has this version. Version 0 means that it has none. */
  claim(id: string, head: Head, ifVersion: number): Promise<boolean> {
    return this.#store.set(headKey(id), pack(head), { ifVersion, ttlMs: this.ttlMs + CLAIM_MS });
  }

  /**
   * Keeps a running stream's head from expiring. The read also keeps a full store from evicting it. Returns false if
   * another run has taken the id over.
   */
  async renew(id: string, head: Head, wallMs: number): Promise<boolean> {
    const stored = await this.headOf(id);
    if (stored !== undefined && stored.run !== head.run) return false;
    if (stored === undefined) this.#missed.add(head);
    const leftMs = stored === undefined ? -1 : (stored.expiresAt ?? Infinity) - wallMs;
    if (leftMs < this.ttlMs + CLAIM_MS / 2) await this.claim(id, head, stored?.version ?? 0);
    return true;
  }

  /** Stores a stream that has ended, unless another run has taken its id over. The head is written last. */
  async keep(id: string, head: Head, log: ChunkLog, ending: Ending): Promise<void> {
    const { ttlMs } = this;
    const writes: Promise<boolean>[] = [];
    for (let offset = PART_BYTES; offset < log.length; offset += PART_BYTES)
      writes.push(this.#store.set(partKey(head, offset), log.slice(offset, PART_BYTES), { ttlMs }));
    await Promise.all(writes);
    const value = pack({ ...head, kept: { length: log.length, ending } }, [
      log.slice(0, PART_BYTES),
    ]);
    for (;;) {
      const { run = head.run, version: ifVersion = 0 } = (await this.headOf(id)) ?? {};
      if (run !== head.run) return;
      if (ifVersion === 0) this.#missed.add(head);
      if (await this.#store.set(headKey(id), value, { ifVersion, ttlMs })) break;
    }
    // The merge after a split undoes conditional writes to a key that seemed absent, so repeat the write without a
    // condition. That overwrites no other run, because no run takes over an id whose ending is stored.
    if (this.#missed.has(head)) await this.#store.set(headKey(id), value, { ttlMs });
  }

  /** Reads a kept stream from `offset` to the end of that part. */
  async read(head: StoredHead, offset: number): Promise<Piece> {
    const { length = 0, ending } = head.kept ?? {};
    if (offset === length) return { bytes: new Uint8Array(), ending };
    const part =
      offset < PART_BYTES ? head.firstPart : await this.#store.get(partKey(head, offset));
    if (part === undefined) throw errorOf(DROPPED);
    return { bytes: (part as Uint8Array).subarray(offset % PART_BYTES) };
  }
}

function headKey(id: string): string {
  return `id:${id}`;
}

function partKey({ run }: Head, offset: number): string {
  return `part:${run}:${Math.floor(offset / PART_BYTES)}`;
}
