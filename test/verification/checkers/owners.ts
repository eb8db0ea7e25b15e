// Checks key ownership:
//
// - In a settled cluster, all peers agree on each key's owner, and that owner takes work.
// - A request to a key's owner runs at most once, at the member that owns the key at that time.
// - A request that was sent with an epoch runs only in that epoch. An epoch (`peer.epoch`) identifies one assignment of
//   keys to owners.

import type { Peer } from "../../../src/peer/peer.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";

const KEY_COUNT = 16;
const KEYS = Array.from({ length: KEY_COUNT }, (_, index) => keyOf(index));

/** Returns the key that the request with this number is about. The request is sent to that key's owner. */
export function keyOf(number: number): string {
  return `key-${number % KEY_COUNT}`;
}

/**
 * Records the requests that are sent to the owners of keys, and checks where they run. Each request is identified by a
 * number.
 */
export class OwnerAccount {
  readonly #violate: (message: string, address: string) => void;
  /** For each request number, the address of the member at which the request ran. */
  readonly #ranAt = new Map<number, string>();
  /**
   * For each request that was sent with an `epoch` (an ID for one assignment of keys to owners): that epoch, and the
   * key's owner under it.
   */
  readonly #claims = new Map<
    number,
    { readonly epoch: string; readonly owner: string | undefined }
  >();

  readonly #ownersByEpoch = new Map<string, string>();

  constructor(violate: (message: string, address: string) => void) {
    this.#violate = violate;
  }

  /**
   * Checks that the same value of `peer.epoch` always comes with the same owner for each key, at all peers and at all
   * times.
   */
  onEpoch(peer: Pick<Peer, "address" | "epoch" | "owner">): void {
    const { address, epoch } = peer;
    const owners = KEYS.map((key) => peer.owner(key)?.address).join();
    if (owners !== (this.#ownersByEpoch.get(epoch) ?? owners)) {
      this.#violate(
        `${address} names other owners in epoch ${epoch} than were named before`,
        address,
      );
    }
    this.#ownersByEpoch.set(epoch, owners);
  }

  onAsked(number: number, epoch: string, owner: string | undefined): void {
    this.#claims.set(number, { epoch, owner });
  }

  /** Called when a member's handler receives a request addressed to a key's owner. */
  onServed(number: number, peer: Pick<Peer, "address" | "epoch" | "owner">): void {
    const { address } = peer;
    const present = { epoch: peer.epoch, owner: peer.owner(keyOf(number))?.address };
    this.onEpoch(peer);
    const { epoch, owner } = this.#claims.get(number) ?? present;
    if (owner !== address || epoch !== present.epoch) {
      const meant = `${owner ?? "nobody"} in epoch ${epoch}`;
      this.#violate(
        `request ${number} for ${meant} ran at ${address} in ${present.epoch}`,
        address,
      );
    }
    const before = this.#ranAt.get(number);
    if (before !== undefined) {
      this.#violate(`request ${number} ran at ${address}, and before at ${before}`, address);
    }
    this.#ranAt.set(number, address);
  }

  /** Checks that all the given peers agree on the owner of each key, and that the owner is ready. */
  checkAgreement(peers: readonly SimPeer[]): void {
    const [first, ...others] = peers;
    if (first === undefined) return;
    for (const { peer } of peers) this.onEpoch(peer);
    for (const key of KEYS) {
      const owner = first.peer.owner(key);
      if (owner !== undefined && owner.phase !== "ready") {
        this.#violate(`${owner.address} owns ${key}, and is ${owner.phase}`, first.address);
      }
      for (const { address, peer } of others) {
        const other = peer.owners(key, { count: 3 })[0]?.address;
        if (other === owner?.address) continue;
        const named = `${first.address} names ${owner?.address ?? "nobody"}`;
        this.#violate(`${address} names ${other ?? "nobody"} for ${key}, ${named}`, address);
      }
    }
  }
}
