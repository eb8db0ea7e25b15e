// The cost of a simulated store grows with its shards, and adapters have no option for their number.

/** Makes the peer open each store with 16 shards. Returns the peer. */
export function withFewShards(peer) {
  const { stores } = peer.runtime.features;
  const open = stores.open.bind(stores);
  stores.open = (name, options) => open(name, options, 16);
  return peer;
}
