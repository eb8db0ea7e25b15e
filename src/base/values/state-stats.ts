// What a peer can tell about its presence sets and maps.

/** One map or presence set, as {@link Peer.stateStats} gives it. */
export interface StateStats {
  /** Which call opens it. */
  readonly kind: "map" | "presence";
  /** Its name. */
  readonly name: string;
  /** The number of keys. */
  readonly size: number;
  /** The lifetime of a map's keys; undefined if they never expire. */
  readonly expireAfterMs: number | undefined;
  /** The deleted keys that a map remembers. */
  readonly tombstones: number;
  /** What a map counts towards `limits.maxMapBytes`; 0 for presence. */
  readonly bytes: number;
}
