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

/** The figures of presence and maps in {@link Peer.stats}. */
export interface StateFigures {
  /** Keys of all presence sets. */
  readonly presenceKeys: number;
  /** Keys of all maps. */
  readonly mapKeys: number;
  /** The size of all maps, deleted keys included. */
  readonly mapBytes: number;
  /** Reads of presence or maps that met a value which does not match the schema. */
  readonly invalidStateReads: number;
  /** How often the map file could not be read or written. */
  readonly mapFileFaults: number;
}
