// One process of the crash benchmark. It is plain JavaScript, because it starts hundreds of times.

import { Peer } from "gossip";
import { serve } from "../../test/support/serve.mjs";

let peer;
let store;

serve({
  loaded: () => true,
  async start(options) {
    peer = await Peer.start(options);
    store = peer.store("crashes", {
      onError: (error) => process.send(`${error.code}: ${error.message}`),
    });
    await peer.ready();
  },
  ready: () => store.ready({ timeoutMs: 60_000 }),
  bytes: () => peer.storeStats()[0].own.bytes,
  store: (method, ...args) => store[method](...args),
});
