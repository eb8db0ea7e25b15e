// The statistics that a peer reports about its presence sets and maps.

/** The statistics of one map or presence set, as returned by {@link Peer.stateStats}. */
export interface StateStats {
  /** Whether this is a map or a presence set. */
  readonly kind: "map" | "presence";
  /** The name of the map or presence set. */
  readonly name: string;
  /** The number of keys. */
  readonly size: number;
  /** The lifetime of a map's keys; undefined if they never expire. */
  readonly expireAfterMs: number | undefined;
  /** The number of deleted keys for which a map keeps a tombstone. */
  readonly tombstones: number;
  /** The size of a map, as counted towards `limits.maxMapBytes`. It is 0 for a presence set. */
  readonly bytes: number;
}
