// The overlay consists of several pseudo-random rings over the member addresses. Each peer links to its predecessor and
// successor on every ring. The result is an expander graph: all paths are short, and every peer has several watchers.
// Peers with the same list agree on who those watchers are.

import { hashText } from "../../../base/core/members/fingerprint.js";

/** The number of rings. Each ring gives a member two neighbours. */
export const RING_COUNT = 4;
/** In a cluster of up to this many members, every member links to every other. */
export const FULL_MESH_MEMBERS = 2 * RING_COUNT + 1;

const RING_SEEDS = [0x1b87_3593, 0xcc9e_2d51, 0xe654_6b64, 0x38b3_4ae5] as const;

/** A member's position on each ring. */
export type RingPositions = readonly number[];

/** The position of an address on each ring. */
export function ringPositions(address: string): RingPositions {
  return RING_SEEDS.map((seed) => hashText(address, seed));
}

/** A member with its position on each of the hash rings that determine its neighbours. */
export interface RingMember {
  readonly address: string;
  readonly positions: RingPositions;
}

/** Finds one member's predecessor and successor on each ring, among the members that are offered to it. */
export class NeighbourSearch {
  readonly #around: RingMember;
  readonly #after: (RingMember | undefined)[] = [];
  readonly #before: (RingMember | undefined)[] = [];

  constructor(around: RingMember) {
    this.#around = around;
  }

  /**
   * Makes `member` the predecessor or successor on each ring on which it is nearer than the one found so far. Returns
   * whether that happened on any ring.
   */
  offer(member: RingMember): boolean {
    if (member.address === this.#around.address) return false;
    let isNearer = false;
    for (let ring = 0; ring < RING_COUNT; ring += 1) {
      if (this.#isNearer(ring, member, this.#after[ring], false)) {
        this.#after[ring] = member;
        isNearer = true;
      }
      if (this.#isNearer(ring, member, this.#before[ring], true)) {
        this.#before[ring] = member;
        isNearer = true;
      }
    }
    return isNearer;
  }

  /** Whether a member is nearer, on any ring, than the neighbours found so far. Does not change the search. */
  wouldTake(member: RingMember): boolean {
    return RING_SEEDS.some(
      (_, ring) =>
        this.#isNearer(ring, member, this.#after[ring], false) ||
        this.#isNearer(ring, member, this.#before[ring], true),
    );
  }

  /** Makes `member` the predecessor or successor on the given ring, if it is nearer than the one found so far. */
  offerOn(ring: number, member: RingMember): void {
    if (member.address === this.#around.address) return;
    if (this.#isNearer(ring, member, this.#after[ring], false)) this.#after[ring] = member;
    if (this.#isNearer(ring, member, this.#before[ring], true)) this.#before[ring] = member;
  }

  /**
   * The neighbours, without duplicates. Successors come first, because a rumor reaches every member if each peer sends
   * it to its successors.
   */
  get addresses(): Set<string> {
    const addresses = new Set<string>();
    for (const member of [...this.#after, ...this.#before]) {
      if (member !== undefined) addresses.add(member.address);
    }
    return addresses;
  }

  #isNearer(
    ring: number,
    member: RingMember,
    held: RingMember | undefined,
    isBefore: boolean,
  ): boolean {
    if (held === undefined) return true;
    const distance = this.#distance(ring, member, isBefore);
    const heldDistance = this.#distance(ring, held, isBefore);
    if (distance !== heldDistance) return distance < heldDistance;
    return member.address < held.address;
  }

  #distance(ring: number, member: RingMember, isBefore: boolean): number {
    const own = this.#around.positions[ring] ?? 0;
    const other = member.positions[ring] ?? 0;
    return (isBefore ? own - other : other - own) >>> 0;
  }
}

/** The links among these members, when each links to its neighbours on every ring. */
export function overlayOf(members: readonly RingMember[]): ReadonlyMap<string, Iterable<string>> {
  const overlay = new Map(members.map(({ address }) => [address, new Set<string>()]));
  const place = ({ positions }: RingMember, ring: number): number => (positions[ring] ?? 0) >>> 0;
  for (let ring = 0; ring < RING_COUNT; ring += 1) {
    const inOrder = members.toSorted((one, other) => place(one, ring) - place(other, ring));
    for (const [index, { address }] of inOrder.entries()) {
      const next = inOrder[(index + 1) % inOrder.length]?.address ?? address;
      if (next === address) continue;
      overlay.get(address)?.add(next);
      overlay.get(next)?.add(address);
    }
  }
  return overlay;
}
