// Key ownership by rendezvous hashing. Each member has a score for each key, and the member with the highest score owns
// the key. Peers with the same member list compute the same owner. When a member joins or leaves, only the keys that it
// gains or loses move.

import { hashText } from "../../base/core/members/fingerprint.js";

/** A member that may own keys. */
export interface OwnerCandidate {
  readonly address: string;
  /** If set, it is hashed instead of the address, so that a member keeps its keys when its address changes. */
  readonly id?: string | undefined;
  /** The member's relative share of the keys, usually 1. Twice the weight owns twice as many keys, and 0 owns none. */
  readonly weight: number;
}

const MEMBER_SEED = 0x9e37_79b9;
export const KEY_SEED = 0x85eb_ca6b;
const EPOCH_SEED = 0xc2b2_ae35;

/** Returns the hash of a key, from which its owner is computed. */
export function keyHashOf(key: string): number {
  return hashText(key, KEY_SEED);
}

/** An immutable set of members among which keys are distributed. */
export class OwnerSet {
  readonly #members: readonly OwnerCandidate[];
  /**
   * The hash of each member's id or address. It is computed on demand, because in a changing cluster most sets are
   * replaced before they are read.
   */
  #hashes: Uint32Array | undefined;
  #epoch: string | undefined;
  readonly #isWeighted: boolean;

  constructor(candidates: Iterable<OwnerCandidate>) {
    this.#members = Array.from(candidates).filter(({ weight }) => weight > 0);
    this.#isWeighted = this.#members.some(({ weight }) => weight !== 1);
  }

  /**
   * A hash of the members, their weights and their ids. It is equal at all peers that distribute keys in the same way.
   */
  get epoch(): string {
    if (this.#epoch !== undefined) return this.#epoch;
    let [high, low] = [0, 0];
    for (const { address, id, weight } of this.#members) {
      const text = id === undefined ? `${address} ${weight}` : `${address} ${weight} ${id}`;
      high = (high + mixed(hashText(text, EPOCH_SEED))) >>> 0;
      low = (low + mixed(hashText(text, MEMBER_SEED))) >>> 0;
    }
    this.#epoch = hex(high) + hex(low);
    return this.#epoch;
  }

  /** Returns the address of the owner of the key with this hash, or undefined if the set is empty. */
  ownerOf(keyHash: number): string | undefined {
    let best = -1;
    let bestScore = Number.NEGATIVE_INFINITY;
    for (let index = 0; index < this.#members.length; index += 1) {
      const score = this.#score(index, keyHash);
      if (score < bestScore || (score === bestScore && !this.#isBefore(index, best))) continue;
      best = index;
      bestScore = score;
    }
    return this.#members[best]?.address;
  }

  /** Returns the addresses of all members by descending score for the key, so the owner comes first. */
  ranked(keyHash: number): readonly string[] {
    const scores = this.#members.map((_member, index) => this.#score(index, keyHash));
    const order = scores.map((_score, index) => index);
    order.sort((a, b) => {
      const difference = (scores[b] ?? 0) - (scores[a] ?? 0);
      if (difference !== 0) return difference;
      return this.#isBefore(a, b) ? -1 : 1;
    });
    return order.map((index) => this.#members[index]?.address ?? "");
  }

  #score(index: number, keyHash: number): number {
    this.#hashes ??= new Uint32Array(
      this.#members.map(({ address, id }) => hashText(id ?? address, MEMBER_SEED)),
    );
    const hash = mixed((this.#hashes[index] ?? 0) ^ keyHash);
    if (!this.#isWeighted) return hash;
    // Weighted rendezvous score: -weight / ln(u), with u uniform in (0, 1).
    return -(this.#members[index]?.weight ?? 1) / Math.log((hash + 0.5) / 2 ** 32);
  }

  /** Breaks a tie between equal scores: the lower address comes first. */
  #isBefore(a: number, b: number): boolean {
    return (this.#members[a]?.address ?? "") < (this.#members[b]?.address ?? "~");
  }
}

/** The finalizer of MurmurHash3: every bit of the result depends on every bit of the input. */
function mixed(value: number): number {
  let hash = value >>> 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function hex(value: number): string {
  return value.toString(16).padStart(8, "0");
}
