// A scan may repeat keys, and it starts again after a failover.

import { hash } from "node:crypto";

/** Remembers keys by 64 bits of their digests, in 16 bytes for each key. */
export class SeenKeys {
  readonly #digests: BigUint64Array;
  #room: number;

  /** Has room for 1.5 times `expectedCount` keys, in case the source grows during the copy. */
  constructor(expectedCount: number) {
    this.#digests = new BigUint64Array(2 * expectedCount + 1);
    this.#room = Math.floor(1.5 * expectedCount);
  }

  /** Returns false if the key has been added before. */
  add(key: Buffer | string): boolean {
    const digests = this.#digests;
    const digest = BigInt(`0x${hash("sha1", key).slice(0, 16)}`);
    let at = Number(digest % BigInt(digests.length));
    while (digests[at] !== 0n && digests[at] !== digest) at = (at + 1) % digests.length;
    if (digests[at] === digest) return false;
    if (this.#room > 0) digests[at] = digest;
    this.#room -= 1;
    return true;
  }
}
