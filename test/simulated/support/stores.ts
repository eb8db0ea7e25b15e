// Simulated clusters with one store.

import { type SimPeer, Simulator } from "../../../src/simulator/index.js";
import { settle } from "./settle.js";

export const SHARDS = 16;
export const range = (length: number) => Array.from({ length }, (_, index) => index);

/** A cluster in which each member has opened one store. */
export async function cluster(peers: number, { peerOptions, ...options } = {}, zoneOf?) {
  const sim = new Simulator({ seed: peers, peers, options: peerOptions });
  for (const { peer, index } of zoneOf ? sim.peers : [])
    peer.updateInfo({ name: "", metadata: { zone: zoneOf(index) } });
  const errors = [];
  const open = ({ peer }: SimPeer, own = {}) => {
    const onError = (error) => errors.push(error);
    return peer.runtime.features.stores.open("s", { onError, ...options, ...own }, SHARDS);
  };
  const stores = sim.running.map((peer) => open(peer));
  const run = (promise) => settle(sim, promise);
  await run(Promise.all(stores.map((store) => store.ready())));
  const sum = (figure) =>
    sim.running.reduce((total, { peer }) => total + peer.storeStats()[0].own[figure], 0);
  return { sim, stores, store: stores[0], errors, open, run, sum };
}

/** Puts a peer into a container, of which its stores' cells and `otherBytes` are used. */
export function limitMemory(peer, limitBytes) {
  const { memory } = peer.runtime.setup.environment;
  const { allocate } = memory;
  const container = { limitBytes, otherBytes: 0, mostBytes: 0 };
  memory.resident = () => {
    let usedBytes = container.otherBytes;
    for (const { core } of peer.runtime.features.stores.members.values())
      usedBytes += core.usage.slabs.bytes;
    return { usedBytes, limitBytes: container.limitBytes };
  };
  // The peak must not depend on how often the guard looks.
  memory.allocate = (bytes) => {
    container.mostBytes = Math.max(container.mostBytes, memory.resident().usedBytes + bytes);
    return allocate(bytes);
  };
  return container;
}
