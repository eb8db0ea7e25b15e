// Simulated clusters with one store.

import { type SimPeer, Simulator } from "../../../src/simulator/index.js";
import { settle } from "../support/settle.js";

export const SHARDS = 16;
export const range = (length: number) => Array.from({ length }, (_, index) => index);

/** Starts a cluster in which every member has opened the same store, and waits until the store is ready. */
export async function cluster(
  peers: number,
  { peerOptions, optionsOf, network, holderCount = peers, ...options } = {},
  zoneOf?,
) {
  const sim = new Simulator({ seed: peers, peers, network, options: peerOptions, optionsOf });
  for (const { peer, index } of zoneOf ? sim.peers : [])
    peer.updateInfo({ name: "", metadata: { zone: zoneOf(index) } });
  const errors = [];
  const open = ({ peer }: SimPeer, own = {}) => {
    const onError = (error) => errors.push(error);
    return peer.runtime.features.stores.open("s", { onError, ...options, ...own }, SHARDS);
  };
  const stores = sim.running.map((peer) =>
    open(peer, peer.index < holderCount ? {} : { hold: false }),
  );
  const run = (promise) => settle(sim, promise);
  await run(Promise.all(stores.map((store) => store.ready())));
  const sum = (figure) =>
    sim.running.reduce((total, { peer }) => total + peer.storeStats()[0].own[figure], 0);
  return { sim, stores, store: stores[0], errors, open, run, sum };
}
