// A fingerprint of a member list that is updated in constant time when a record changes. It is the sum of the records'
// hashes. A sum does not depend on order, and unlike with XOR, two equal hashes do not cancel out.

import type { PeerRecord } from "./record.js";

/** A 128-bit hash, as four 32-bit lanes, and the number of records. Equal lists have equal fingerprints. */
export interface Fingerprint {
  readonly lanes: readonly [number, number, number, number];
  readonly count: number;
}

/** Whether two fingerprints are equal, which means that their lists are equal unless the 128-bit hashes collide. */
export function sameFingerprint(a: Fingerprint, b: Fingerprint): boolean {
  return a.count === b.count && a.lanes.every((lane, index) => lane === b.lanes[index]);
}

/** The running sum of the hashes of a changing set of records. */
export class RecordSum {
  readonly #lanes = new Uint32Array(4);
  #count = 0;

  add(record: PeerRecord): void {
    this.#combine(hashOf(record), 1);
    this.#count += 1;
  }

  subtract(record: PeerRecord): void {
    this.#combine(hashOf(record), -1);
    this.#count -= 1;
  }

  /** Adds all records of another sum to this sum. */
  addSum(other: RecordSum): void {
    this.#combine(other.#lanes, 1);
    this.#count += other.#count;
  }

  /** Returns the fingerprint of the summed records plus `record`, without changing the sum. */
  fingerprintWith(record: PeerRecord): Fingerprint {
    const hash = hashOf(record);
    const lane = (index: number): number => ((this.#lanes[index] ?? 0) + (hash[index] ?? 0)) >>> 0;
    return { lanes: [lane(0), lane(1), lane(2), lane(3)], count: this.#count + 1 };
  }

  #combine(hash: Uint32Array, sign: 1 | -1): void {
    for (let lane = 0; lane < 4; lane += 1) {
      this.#lanes[lane] = (this.#lanes[lane] ?? 0) + sign * (hash[lane] ?? 0);
    }
  }
}

/** Caches each record's hash. Records are immutable, and the same record is added to many sums. */
const HASHES = new WeakMap<PeerRecord, Uint32Array>();

function hashOf(record: PeerRecord): Uint32Array {
  let hash = HASHES.get(record);
  if (hash === undefined) {
    // Separate the fields with NUL, which cannot occur in an address, so that different records never produce the same
    // text.
    const text = `${record.address}\0${record.version}\0${record.deleted ? 1 : 0}\0${record.name}`;
    hash = Uint32Array.from(hashLanes(text));
    HASHES.set(record, hash);
  }
  return hash;
}

/**
 * Returns a 128-bit hash of `text`, as four 32-bit hashes (lanes) with different seeds. It computes all four in a
 * single pass, because the text of a member record may be 64 KiB long.
 */
export function hashLanes(text: string): readonly [number, number, number, number] {
  const hash = new LaneHash();
  hash.add(text);
  return hash.lanes;
}

/** The character codes of the hexadecimal digits. */
const HEX_CODES = Array.from("0123456789abcdef", (digit) => digit.charCodeAt(0));

/** Like {@link hashLanes}, for text that arrives in pieces and is never concatenated. */
export class LaneHash {
  #a = 0x811c_9dc5 | 0;
  #b = 0x9e37_79b9 | 0;
  #c = 0x85eb_ca6b | 0;
  #d = 0xc2b2_ae35 | 0;

  get lanes(): readonly [number, number, number, number] {
    return [finalMix(this.#a), finalMix(this.#b), finalMix(this.#c), finalMix(this.#d)];
  }

  add(text: string): void {
    for (let index = 0; index < text.length; index += 1) this.#addUnit(text.charCodeAt(index));
  }

  /** Hashes bytes as their hexadecimal text, two digits each. */
  addHex(bytes: Uint8Array): void {
    for (const byte of bytes) {
      this.#addUnit(HEX_CODES[byte >> 4] ?? 0);
      this.#addUnit(HEX_CODES[byte & 15] ?? 0);
    }
  }

  #addUnit(unit: number): void {
    this.#a = mixed(this.#a, unit);
    this.#b = mixed(this.#b, unit);
    this.#c = mixed(this.#c, unit);
    this.#d = mixed(this.#d, unit);
  }
}

/**
 * A 32-bit hash in the style of MurmurHash: it mixes in each code unit with a multiplication and a shift, and then
 * applies a final mix.
 */
export function hashText(text: string, seed: number): number {
  let hash = seed;
  for (let index = 0; index < text.length; index += 1) {
    hash = mixed(hash, text.charCodeAt(index));
  }
  return finalMix(hash);
}

/** Returns the same hash as {@link hashText} would for these bytes read as Latin-1 text. */
export function hashBytes(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let hash = seed | 0;
  for (let index = start; index < end; index += 1) hash = mixed(hash, bytes[index] as number);
  return finalMix(hash);
}

function mixed(before: number, unit: number): number {
  const hash = Math.imul(before ^ unit, 0x5bd1_e995);
  return hash ^ (hash >>> 15);
}

function finalMix(before: number): number {
  const hash = Math.imul(before ^ (before >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
