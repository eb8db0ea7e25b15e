// A record: the state of one peer at one moment, in the form that the legacy protocol sends.

/** The largest version that the wire's int32 holds. */
export const MAX_VERSION_ON_WIRE = 2 ** 31 - 1;

/**
 * What one message says of one peer (`PeerData` on the wire). Immutable: a change is a new record.
 */
export interface PeerRecord {
  /** The peer's advertised address, `host:port`: its identity. */
  readonly address: string;
  /** How often the owner wrote its record, counted from where its boot began. */
  readonly version: number;
  /** True when the peer is said to be dead. */
  readonly deleted: boolean;
  /** The `name` of the peer's {@link PeerInfo}. */
  readonly name: string;
  /** Fields that this version does not know, as protobuf wrote them: they are passed on with the record. */
  readonly unknownFields?: Uint8Array;
}

/**
 * The public description of a peer, owned by the application that runs it.
 */
export interface PeerInfo {
  /** A display name; empty by default, at most `limits.maxNameBytes` bytes of UTF-8. */
  readonly name: string;
  /**
   * Further data about this peer, by key. Default none. At most `limits.maxMetadataKeys` keys and
   * `limits.maxMetadataBytes` bytes. Only the keys that changed travel. It needs the native protocol: peers
   * of the legacy protocol see the name alone.
   */
  readonly metadata?: PeerMetadata | undefined;
}

/** A value of a peer's metadata. */
export type MetadataValue = string | Uint8Array;

/** Metadata by key. */
export type PeerMetadata = Readonly<Record<string, MetadataValue>>;

/** True if the two records are equal. */
export function sameRecord(a: PeerRecord, b: PeerRecord): boolean {
  return (
    a === b ||
    (a.version === b.version &&
      a.name === b.name &&
      a.deleted === b.deleted &&
      a.address === b.address)
  );
}
