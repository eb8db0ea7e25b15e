// A HyperLogLog, which is a string with the same bytes as in Valkey and Redis.
//
// It begins with `HYLL`, a byte for the encoding, three unused bytes, and the last count in eight bytes, least
// significant first. The count's highest bit says that it is stale. The 16,384 registers follow.
// - The dense encoding has six bits for each register, least significant first.
// - The sparse encoding has runs of equal registers. Each length and value is stored minus one. `00llllll` and
//   `01llllll llllllll` are runs of zeros, and `1vvvvvll` is a run of another value.

import { ErrorReply } from "../replies.js";
import { bytesOfText, textOfBytes } from "./bytes.js";

const REGISTER_COUNT = 2 ** 14;
/** The highest value of a register. A hash has 50 bits beyond the register's index. */
const MAX_RANK = 51;
const MAX_SPARSE_RANK = 32;
const COUNT_AT = 8;
const HEADER_BYTES = 16;
const DENSE_BYTES = HEADER_BYTES + (6 * REGISTER_COUNT) / 8;
const MURMUR = { seed: 0xadc8_3b19n, factor: 0xc6a4_a793_5bd1_e995n };
/** After a change, this many runs are checked for a neighbour of the same value. */
const MERGED_RUNS = 5;

export const EMPTY_HYPERLOGLOG = `HYLL\x01${"\0".repeat(11)}\x7f\xff`;

export class HyperLogLog {
  #text: string;
  /** Replaces the text once a dense register has changed. */
  #dense: Uint8Array | undefined;

  /** Throws WRONGTYPE unless the text has a HyperLogLog's header. */
  constructor(text: string) {
    const isValid = text.startsWith("HYLL\0")
      ? text.length === DENSE_BYTES
      : text.startsWith("HYLL\x01") && text.length >= HEADER_BYTES;
    if (!isValid) throw new ErrorReply("WRONGTYPE Key is not a valid HyperLogLog string value.");
    this.#text = text;
  }

  get isDense(): boolean {
    return this.#dense !== undefined || this.#text[4] === "\0";
  }

  /** The stored count, unless it is stale. */
  get cachedCount(): bigint | undefined {
    return this.#text.charCodeAt(HEADER_BYTES - 1) >= 0x80
      ? undefined
      : wordAt(this.#text, COUNT_AT);
  }

  /** Returns the string with this count, or else with its count marked as stale. */
  encode(count?: number): string {
    const text = this.#dense === undefined ? this.#text : textOfBytes(this.#dense);
    const byteOf = (at: number): number =>
      count === undefined
        ? text.charCodeAt(COUNT_AT + at) | (at === 7 ? 0x80 : 0)
        : Math.floor(count / 256 ** at) % 256;
    const bytes = [0, 1, 2, 3, 4, 5, 6, 7].map(byteOf);
    return text.slice(0, COUNT_AT) + String.fromCharCode(...bytes) + text.slice(HEADER_BYTES);
  }

  /** Returns whether a register has changed. */
  add(item: string, maxSparseBytes: number): boolean {
    const hash = murmurHash(item);
    const low = Number((hash >> 14n) & 0xffff_ffffn);
    const high = Number(hash >> 46n) | (2 ** 18);
    const zeros = low === 0 ? 32 + trailingZeros(high) : trailingZeros(low);
    return this.raise(Number(hash & 0x3fffn), zeros + 1, maxSparseBytes);
  }

  /** Raises a register to `rank`, and returns whether it was lower. */
  raise(index: number, rank: number, maxSparseBytes: number): boolean {
    if (!this.isDense && rank <= MAX_SPARSE_RANK) {
      const raised = raisedSparse(this.#text, index, rank, maxSparseBytes);
      if (raised === this.#text) return false;
      this.#text = raised ?? this.#text;
      if (raised !== undefined) return true;
    }
    if (!this.isDense) this.#makeDense(this.addTo(new Registers()));
    if (this.#denseRankAt(index) >= rank) return false;
    this.#dense ??= bytesOfText(this.#text);
    setRank(this.#dense, index, rank);
    return true;
  }

  /** Raises all registers to those of a union that includes this HyperLogLog. */
  raiseTo(union: Registers, maxSparseBytes: number): void {
    if (union.isDense) return this.#makeDense(union);
    // The sparse encoding's bytes depend on the order of the changes.
    for (const index of union.used.sort((a, b) => a - b))
      this.raise(index, union.rankAt(index), maxSparseBytes);
  }

  addTo(union: Registers): Registers {
    if (!this.isDense) visitSparse(this.#text, (index, rank) => union.raise(index, rank));
    else union.raiseAll(this.#dense ?? bytesOfText(this.#text));
    return union;
  }

  #makeDense(registers: Registers): void {
    this.#dense = new Uint8Array(DENSE_BYTES);
    this.#dense.set(bytesOfText(this.#text.slice(0, HEADER_BYTES)));
    this.#dense[4] = 0;
    registers.writeTo(this.#dense);
  }

  #denseRankAt(index: number): number {
    const at = HEADER_BYTES + ((6 * index) >> 3);
    const bytes = this.#dense;
    // The last register ends in the last byte, so the byte beyond it does not count.
    const next = Math.min(at + 1, DENSE_BYTES - 1);
    const pair =
      bytes === undefined
        ? this.#text.charCodeAt(at) | (this.#text.charCodeAt(next) << 8)
        : (bytes[at] as number) | ((bytes[next] as number) << 8);
    return (pair >> ((6 * index) & 7)) & 63;
  }
}

/** The union of some HyperLogLogs. */
export class Registers {
  isDense = false;
  /** The indexes of the registers that are not 0, until it is dense. */
  readonly used: number[] = [];
  /** Each word has four registers, the first in its lowest byte. */
  readonly #words = new Int32Array(REGISTER_COUNT / 4);

  rankAt(index: number): number {
    return ((this.#words[index >> 2] as number) >> (8 * (index & 3))) & 63;
  }

  raise(index: number, rank: number): void {
    const old = this.rankAt(index);
    if (old === 0) this.used.push(index);
    if (rank > old) (this.#words[index >> 2] as number) += (rank - old) << (8 * (index & 3));
  }

  /** Takes the maxima of four registers at once, without a branch, because the processor cannot predict those. */
  raiseAll(dense: Uint8Array): void {
    const words = this.#words;
    this.isDense = true;
    for (let index = 0, at = HEADER_BYTES; index < words.length; index += 1, at += 3) {
      const bits =
        (dense[at] as number) |
        ((dense[at + 1] as number) << 8) |
        ((dense[at + 2] as number) << 16);
      const word =
        (bits & 0x3f) |
        ((bits << 2) & 0x3f00) |
        ((bits << 4) & 0x3f_0000) |
        ((bits << 6) & 0x3f00_0000);
      const old = words[index] as number;
      // A byte's bit 6 survives the subtraction if the old register is at least the new one.
      const stays = ((((old | 0x4040_4040) - word) >> 6) & 0x0101_0101) * 63;
      words[index] = (old & stays) | (word & ~stays);
    }
  }

  writeTo(dense: Uint8Array): void {
    const words = this.#words;
    for (let index = 0, at = HEADER_BYTES; index < words.length; index += 1, at += 3) {
      const word = words[index] as number;
      const bits =
        (word & 0x3f) |
        ((word & 0x3f00) >> 2) |
        ((word & 0x3f_0000) >> 4) |
        ((word & 0x3f00_0000) >> 6);
      dense[at] = bits;
      dense[at + 1] = bits >> 8;
      dense[at + 2] = bits >> 16;
    }
  }

  /** The estimate of Otmar Ertl's "New cardinality estimation algorithms for HyperLogLog sketches". */
  count(): number {
    const histogram = new Int32Array(64);
    if (this.isDense) {
      const ranks = new Uint8Array(this.#words.buffer);
      for (let at = 0; at < REGISTER_COUNT; at += 1)
        (histogram[ranks[at] as number] as number) += 1;
    } else {
      for (const index of this.used) (histogram[this.rankAt(index)] as number) += 1;
      histogram[0] = REGISTER_COUNT - this.used.length;
    }
    let sum = REGISTER_COUNT * tau(1 - (histogram[MAX_RANK] as number) / REGISTER_COUNT);
    for (let rank = MAX_RANK - 1; rank >= 1; rank -= 1)
      sum = (sum + (histogram[rank] as number)) / 2;
    sum += REGISTER_COUNT * sigma((histogram[0] as number) / REGISTER_COUNT);
    return Math.min(
      Number.MAX_SAFE_INTEGER,
      Math.round(((Math.LOG2E / 2) * REGISTER_COUNT ** 2) / sum),
    );
  }
}

function sigma(share: number): number {
  if (share === 1) return Infinity;
  let [sum, power] = [share, share];
  for (let weight = 1, last = -1; sum !== last; weight *= 2) {
    power *= power;
    last = sum;
    sum += power * weight;
  }
  return sum;
}

function tau(share: number): number {
  if (share === 0 || share === 1) return 0;
  let [sum, root] = [1 - share, share];
  for (let weight = 0.5, last = -1; sum !== last; weight /= 2) {
    root = Math.sqrt(root);
    last = sum;
    sum -= (1 - root) ** 2 * weight;
  }
  return sum / 3;
}

function setRank(bytes: Uint8Array, index: number, rank: number): void {
  const [at, shift] = [HEADER_BYTES + ((6 * index) >> 3), (6 * index) & 7];
  bytes[at] = ((bytes[at] as number) & ~(63 << shift)) | (rank << shift);
  if (shift > 2)
    bytes[at + 1] = ((bytes[at + 1] as number) & ~(63 >> (8 - shift))) | (rank >> (8 - shift));
}

function runRankOf(code: number): number {
  return code < 0x80 ? 0 : ((code >> 2) & 31) + 1;
}

function runBytesOf(code: number): number {
  return code >> 6 === 1 ? 2 : 1;
}

function runLengthAt(text: string, at: number): number {
  const code = text.charCodeAt(at);
  if (code >= 0x80) return (code & 3) + 1;
  return code < 0x40 ? code + 1 : (((code & 63) << 8) | text.charCodeAt(at + 1)) + 1;
}

function runOf(rank: number, length: number): string {
  if (length === 0) return "";
  const stored = length - 1;
  if (rank > 0) return String.fromCharCode(0x80 | ((rank - 1) << 2) | stored);
  return length <= 64
    ? String.fromCharCode(stored)
    : String.fromCharCode(0x40 | (stored >> 8), stored & 255);
}

function visitSparse(text: string, onRegister: (index: number, rank: number) => void): void {
  let index = 0;
  for (let at = HEADER_BYTES; at < text.length; at += runBytesOf(text.charCodeAt(at))) {
    const rank = runRankOf(text.charCodeAt(at));
    const end = index + runLengthAt(text, at);
    if (end > REGISTER_COUNT) failCorrupted();
    for (; rank > 0 && index < end; index += 1) onRegister(index, rank);
    index = end;
  }
  if (index !== REGISTER_COUNT) failCorrupted();
}

/** Returns the same text if the register is high enough, and undefined if the text would grow beyond `maxBytes`. */
function raisedSparse(
  text: string,
  index: number,
  rank: number,
  maxBytes: number,
): string | undefined {
  let [at, previous, first] = [HEADER_BYTES, HEADER_BYTES, 0];
  for (; at < text.length; at += runBytesOf(text.charCodeAt(at))) {
    const end = first + runLengthAt(text, at);
    if (index < end) break;
    previous = at;
    first = end;
  }
  if (at >= text.length) failCorrupted();
  const code = text.charCodeAt(at);
  const old = runRankOf(code);
  if (old >= rank) return text;
  const runs =
    runOf(old, index - first) +
    runOf(rank, 1) +
    runOf(old, first + runLengthAt(text, at) - index - 1);
  const growth = runs.length - runBytesOf(code);
  if (growth > 0 && text.length + growth > maxBytes) return undefined;
  const rest = text.slice(previous, at) + runs + text.slice(at + runBytesOf(code));
  return text.slice(0, previous) + withMergedRuns(rest);
}

/** Joins equal neighbours among the first runs. */
function withMergedRuns(given: string): string {
  let text = given;
  for (let at = 0, left = MERGED_RUNS; at + 1 < text.length && left > 0; left -= 1) {
    const rank = runRankOf(text.charCodeAt(at));
    const isEqual = rank > 0 && rank === runRankOf(text.charCodeAt(at + 1));
    const length = isEqual ? runLengthAt(text, at) + runLengthAt(text, at + 1) : Infinity;
    if (length <= 4) text = text.slice(0, at) + runOf(rank, length) + text.slice(at + 2);
    else at += runBytesOf(text.charCodeAt(at));
  }
  return text;
}

function failCorrupted(): never {
  throw new ErrorReply("INVALIDOBJ Corrupted HLL object detected");
}

/** Austin Appleby's MurmurHash64A. */
function murmurHash(text: string): bigint {
  const times = (word: bigint): bigint => BigInt.asUintN(64, word * MURMUR.factor);
  const mixed = (word: bigint): bigint => word ^ (word >> 47n);
  let hash = MURMUR.seed ^ times(BigInt(text.length));
  for (let at = 0; at < text.length; at += 8) {
    const word = wordAt(text, at);
    hash = times(hash ^ (at + 8 <= text.length ? times(mixed(times(word))) : word));
  }
  return mixed(times(mixed(hash)));
}

/** Reads up to eight bytes, least significant first. */
function wordAt(text: string, start: number): bigint {
  const halfAt = (from: number): bigint => {
    let half = 0;
    for (let at = Math.min(from + 4, text.length) - 1; at >= from; at -= 1)
      half = 256 * half + text.charCodeAt(at);
    return BigInt(half);
  };
  return halfAt(start) | (halfAt(start + 4) << 32n);
}

function trailingZeros(word: number): number {
  return 31 - Math.clz32(word & -word);
}
