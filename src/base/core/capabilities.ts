// The optional protocol features that a peer can announce to other peers. Membership itself is always supported, and
// has no bit.

/**
 * One bit for each optional feature. A hello, the first frame on a link, carries the bitmask of the features that its
 * sender supports.
 */
export const CAPABILITIES = {
  requests: 1,
  topics: 2,
  /** Topics support message batches, headers, delivery without retention, and confirmations. */
  topicBatches: 8,
  registry: 4,
  maps: 16,
  requestHeaders: 32,
  /** The peer supports shards and singletons, including their rules for choosing the owner of a key. */
  shards: 64,
  /**
   * The peer supports tunnels, which are links relayed through a third member. It can be either an endpoint or the
   * relay.
   */
  tunnels: 128,
  /** After a publisher has left, other members can report the last sequence number that it published on each topic. */
  topicFarewells: 1_024,
  /**
   * The peer accepts frames of up to 64 KiB that carry application messages, even if its configured limits are lower.
   */
  longFrames: 2_048,
  /**
   * The peer's stores tag each record with a term, which identifies the period in which one holder wrote to the shard.
   * They also support leases, the `take` operation, and the store operations that were introduced after `take`.
   */
  storeTerms: 8_192,
  /**
   * Before a store's shard moves, its data is copied to the future holder. Shards are preferably assigned to members
   * that already have a copy.
   */
  storeMoves: 16_384,
  /**
   * Changes to many registry keys that differ only in a leading number, such as a shard number, can be sent in one
   * compact message (a bundle).
   */
  registryBundles: 32_768,
  /**
   * The peer supports two topic features. It sends a new subscription before any message or request that the
   * application issues after subscribing. It also accepts several batches of topic messages that are sent as one group.
   */
  topicOrder: 65_536,
  /**
   * The peer supports two store features. A holder needs a read lease to answer reads from members that hold no shards.
   * Receipts (the saved results that deduplicate retried writes) include their age when they are transferred.
   */
  storeReadLeases: 131_072,
  /**
   * During a rolling deploy, the peer's stores keep at least one copy of each shard on a newly started holder. This
   * rule applies as soon as the store has as many new holders as old ones.
   */
  storeOutgoing: 262_144,
} as const;
/** The bitmask of all optional protocol features that this release supports. */
export const OWN_CAPABILITIES = Object.values<number>(CAPABILITIES).reduce((sum, bit) => sum | bit);
