// The optional protocol features that a peer announces in addition to membership.

/** One bit for each optional feature. A hello carries the sum of the bits that its sender supports. */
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
  /** The peer accepts frames of application messages up to 64 KiB, even if its configured limits are lower. */
  longFrames: 2_048,
  /**
   * Each record of a store carries its term, which identifies the period in which one holder wrote to the shard. Stores
   * also support leases, `take`, and all operations added after `take`.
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
   * The peer sends a new subscription before any messages and requests that were issued after it. It also accepts
   * several batches of topic messages in one group.
   */
  topicOrder: 65_536,
  /**
   * A store's holder must itself have a read lease before it answers reads from members that hold no shards. Receipts
   * (the saved results that deduplicate retried writes) are transferred with their age.
   */
  storeReadLeases: 131_072,
  /**
   * During a rolling deploy, as soon as a store has as many new holders as old ones, it keeps at least one copy of each
   * shard on a new holder.
   */
  storeOutgoing: 262_144,
} as const;
/** The bitmask of all optional protocol features that this release supports. */
export const OWN_CAPABILITIES = Object.values<number>(CAPABILITIES).reduce((sum, bit) => sum | bit);
