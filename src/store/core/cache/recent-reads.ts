// Remembers which keys this member has recently read from their holders, so that only repeatedly read keys are cached.

/**
 * The number of slots in the hash table of recent reads. A key is forgotten after reads of about this many other keys.
 */
const SLOTS = 8_192;

/** The latest reads of one store, by the hashes of their keys. */
export class RecentReads {
  readonly #hashes = new Int32Array(SLOTS);
  readonly #timesMs = new Float64Array(SLOTS);

  /** Records a read. Returns the time since the key's previous read, or Infinity if none is remembered. */
  note(hash: number, now: number): number {
    // Each key uses two slots. With only one, two colliding keys could keep overwriting each other forever.
    return Math.min(this.#replace(hash, hash, now), this.#replace(hash >>> 16, hash, now));
  }

  #replace(bits: number, hash: number, now: number): number {
    const place = bits & (SLOTS - 1);
    const sinceMs = this.#hashes[place] === hash ? now - (this.#timesMs[place] ?? 0) : Infinity;
    this.#hashes[place] = hash;
    this.#timesMs[place] = now;
    return sinceMs;
  }
}
