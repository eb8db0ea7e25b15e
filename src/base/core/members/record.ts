// Defines `PeerRecord`, a snapshot of one peer's state in the format of the legacy protocol, and the types of a peer's
// public info.

/** The largest version that the wire's int32 holds. */
export const MAX_VERSION_ON_WIRE = 2 ** 31 - 1;

/**
 * The state of one peer as reported in one message (`PeerData` on the wire). It is immutable: a change creates a new
 * record.
 */
export interface PeerRecord {
  /** The peer's advertised address, `host:port`: its identity. */
  readonly address: string;
  /**
   * A counter that the peer raises whenever it changes its record. Each process chooses its initial value at startup.
   */
  readonly version: number;
  /** True if the record reports the peer as dead. */
  readonly deleted: boolean;
  /** The `name` of the peer's {@link PeerInfo}. */
  readonly name: string;
  /** Protobuf fields that this release does not know, in their encoded form. They are forwarded with the record. */
  readonly unknownFields?: Uint8Array;
}

/**
 * The public description of a peer, owned by the application that runs it.
 */
export interface PeerInfo {
  /** A display name; empty by default, at most `limits.maxNameBytes` bytes of UTF-8. */
  readonly name: string;
  /**
   * Key-value data about this peer. Default none. At most `limits.maxMetadataKeys` keys and `limits.maxMetadataBytes`
   * bytes. An update sends only the keys that changed. Metadata needs the native protocol: legacy peers see only the
   * name.
   */
  readonly metadata?: PeerMetadata | undefined;
}

/** A value of a peer's metadata. */
export type MetadataValue = string | Uint8Array;

/** Metadata by key. */
export type PeerMetadata = Readonly<Record<string, MetadataValue>>;

/** True if the two records are equal, ignoring their unknown fields. */
export function sameRecord(a: PeerRecord, b: PeerRecord): boolean {
  return (
    a === b ||
    (a.version === b.version &&
      a.name === b.name &&
      a.deleted === b.deleted &&
      a.address === b.address)
  );
}
