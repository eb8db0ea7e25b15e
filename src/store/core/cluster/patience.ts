// What a store's waits share with the pings of its peer.

/** How long a peer waits for other members, in all its stores. */
export interface Patience {
  /** The factor by which all waits are stretched, because the cluster is overloaded. */
  factorAt(now: number): number;
  /** A late tick shows that this process is slow itself. */
  onTick(dueAtMs: number, now: number): void;
  /** Finds out by pings how late a member is. */
  watch(address: string, now: number): void;
}
