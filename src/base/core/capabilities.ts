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
  /** Shards and singletons, and the rules for key owners that belong to them. */
  shards: 64,
  /** Tunnels through other members. The peer can be both the endpoint of a tunnel and a relay. */
  tunnels: 128,
  /** After a publisher has left, other members can report its last positions in its topics. */
  topicFarewells: 1_024,
  /** The peer accepts message frames of up to 64 KiB, even if its configured limits are lower. */
  longFrames: 2_048,
  /** Stores support terms in their records, leases, and `take` and all later operations. */
  storeTerms: 8_192,
  /**
   * A store sends a shard's copy to the next holder before the hand-over, and assigns shards to the members that have
   * their copies.
   */
  storeMoves: 16_384,
  /**
   * The changes of many registry keys that differ only in a leading number, such as a shard's, can be sent as one
   * bundle.
   */
  registryBundles: 32_768,
  /**
   * New subscriptions are sent ahead of the messages and requests that follow them. The peer also accepts groups of
   * batches.
   */
  topicOrder: 65_536,
  /**
   * A store's holder needs its own lease to answer reads from members that hold no shards. Receipts carry their age.
   */
  storeReadLeases: 131_072,
  /**
   * During a deploy, once as many new holders have joined as there are old ones, a store keeps at least one copy of
   * each shard off the old holders.
   */
  storeOutgoing: 262_144,
} as const;
/** All capabilities of this version. */
export const OWN_CAPABILITIES = Object.values<number>(CAPABILITIES).reduce((sum, bit) => sum | bit);
