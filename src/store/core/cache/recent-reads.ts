// Remembers which keys this member has lately asked their holders for, so that only those that repeat are cached.

/** A key is forgotten after about this many others. */
const PLACES = 8_192;

/** The latest reads of one store, by the hashes of their keys. */
export class RecentReads {
  readonly #hashes = new Int32Array(PLACES);
  readonly #timesMs = new Float64Array(PLACES);

  /** Returns the time since the key's last read, or Infinity. */
  note(hash: number, now: number): number {
    // With one place each, two keys that share it would keep each other out for ever.
    return Math.min(this.#replace(hash, hash, now), this.#replace(hash >>> 16, hash, now));
  }

  #replace(bits: number, hash: number, now: number): number {
    const place = bits & (PLACES - 1);
    const sinceMs = this.#hashes[place] === hash ? now - (this.#timesMs[place] ?? 0) : Infinity;
    this.#hashes[place] = hash;
    this.#timesMs[place] = now;
    return sinceMs;
  }
}
