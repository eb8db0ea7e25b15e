// Copies of the payloads that a log keeps. A payload arrives as a view of its frame, and would keep all of that alive.

/** Small payloads share an array of up to so many bytes: a new array costs more than the rest of a message. */
const SHARED_BYTES = 4_096;
const NOTHING = new Uint8Array(0);

/** Copies the payloads of one run. */
export class PayloadShelf {
  #shared = NOTHING;
  #used = 0;
  #leftBytes: number;

  /** The shelf allocates room for at most `payloads`. */
  constructor(payloads: readonly { readonly payload: Uint8Array }[]) {
    this.#leftBytes = payloads.reduce((sum, { payload }) => sum + payload.length, 0);
  }

  copy(payload: Uint8Array): Uint8Array {
    const size = payload.length;
    if (size === 0) return NOTHING;
    const roomBytes = Math.min(SHARED_BYTES, this.#leftBytes);
    this.#leftBytes -= size;
    if (size > SHARED_BYTES / 4) return new Uint8Array(payload);
    if (this.#used + size > this.#shared.length) {
      this.#shared = new Uint8Array(roomBytes);
      this.#used = 0;
    }
    const start = this.#used;
    this.#used += size;
    this.#shared.set(payload, start);
    return this.#shared.subarray(start, this.#used);
  }
}
