// A hash of all steps of a run, in order. Equal hashes indicate identical runs.

/** Hashes steps into two 32-bit lanes. It uses only integer arithmetic, so the result is the same on every machine. */
export class Trace {
  #low = 0x811c_9dc5;
  #high = 0x2545_f491;

  /** Mixes a step's time and its identifying numbers into the hash. */
  add(atMs: number, kind: number, subject: number, amount: number): void {
    // Mix in the microseconds as two words, because a virtual day in microseconds exceeds 32 bits.
    const micros = Math.floor(atMs * 1_000);
    this.#mix(micros | 0);
    this.#mix(Math.floor(micros / 2 ** 32) ^ (kind << 24) ^ subject);
    this.#mix(amount | 0);
  }

  /** The hash of all steps so far, as sixteen hexadecimal digits. */
  get hash(): string {
    return hex(this.#high) + hex(this.#low);
  }

  #mix(value: number): void {
    this.#low = Math.imul(this.#low ^ value, 0x0100_0193);
    this.#low ^= this.#low >>> 15;
    this.#high = Math.imul(this.#high + value, 0x85eb_ca6b) ^ this.#low;
    this.#high ^= this.#high >>> 13;
  }
}

/** Combines the hashes of several traces into one. The result depends on their order. */
export function combinedHash(hashes: readonly string[]): string {
  const trace = new Trace();
  for (const digit of hashes.join("")) trace.add(0, 0, 0, Number.parseInt(digit, 16));
  return trace.hash;
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, "0");
}
