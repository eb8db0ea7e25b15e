// The digests of all member records, which two peers compare: a fingerprint that shows whether their tables differ, and
// a short sketch (invertible Bloom lookup table) from which a small difference can be decoded. Both are updated in
// constant time for each record.

import type { Fingerprint } from "../../../base/core/members/fingerprint.js";
import type { MemberRecord } from "./member-record.js";
import { hashOf } from "./record-hash.js";
import { Sketch } from "./sketch.js";

/**
 * The number of cells in the member table's sketch (an invertible Bloom lookup table) that are kept up to date. In 99%
 * of cases, this many cells can decode a difference of twenty elements between two tables. A changed record counts as
 * two elements, and a record that only one table has counts as one.
 */
export const KEPT_SYMBOLS = 64;

/** The incrementally updated digest of a set of records. */
export class TableDigest {
  readonly #lanes = new Uint32Array(4);
  readonly sketch = new Sketch(KEPT_SYMBOLS);
  #count = 0;
  /** The total size of all records' metadata, as counted against `maxMetadataOfAllBytes`. */
  payloadBytes = 0;
  /** Cached, because it is read far more often than it changes. Undefined after a change. */
  #fingerprint: Fingerprint | undefined;

  get fingerprint(): Fingerprint {
    if (this.#fingerprint === undefined) {
      const [a = 0, b = 0, c = 0, d = 0] = this.#lanes;
      this.#fingerprint = { lanes: [a, b, c, d], count: this.#count };
    }
    return this.#fingerprint;
  }

  add(record: MemberRecord): void {
    const { lanes, item, payloadBytes } = hashOf(record);
    this.#combine(lanes, 1);
    this.payloadBytes += payloadBytes;
    this.#count += 1;
    this.sketch.add(item);
  }

  subtract(record: MemberRecord): void {
    const { lanes, item, payloadBytes } = hashOf(record);
    this.#combine(lanes, -1);
    this.payloadBytes -= payloadBytes;
    this.#count -= 1;
    this.sketch.subtract(item);
  }

  /** Adds all records of another digest. */
  addSum(other: TableDigest): void {
    this.#combine(other.#lanes, 1);
    this.#count += other.#count;
    this.payloadBytes += other.payloadBytes;
    this.sketch.addSketch(other.sketch);
  }

  #combine(hash: ArrayLike<number>, sign: 1 | -1): void {
    this.#fingerprint = undefined;
    for (let lane = 0; lane < 4; lane += 1) {
      this.#lanes[lane] = (this.#lanes[lane] ?? 0) + sign * (hash[lane] ?? 0);
    }
  }
}
