// A process that holds any number of stores, each with a few keys.

import { Peer } from "gossip";
import { serve } from "../../test/support/child.js";

let peer: Peer;

serve({
  async start(seeds: string[]) {
    peer = await Peer.start({ address: "127.0.0.1:0", seeds });
    await peer.ready();
    return peer.address;
  },
  async open(count: number) {
    const stores = Array.from({ length: count }, (_, index) => peer.store(`store-${index}`));
    await Promise.all(stores.map((store) => store.ready()));
    await Promise.all(stores.map((store) => store.set(peer.address, "a value")));
  },
  leave: () => peer.leave(),
});
