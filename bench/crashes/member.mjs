// One process of the crash benchmark. It is plain JavaScript, because it starts hundreds of times.

import { Peer } from "gossip";

let peer;
let store;

const functions = {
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
};

process.on("disconnect", () => process.exit());
process.on("message", async ({ callId, name, args }) => {
  try {
    process.send({ replyTo: callId, value: await functions[name](...args) });
  } catch ({ message, code }) {
    process.send({ replyTo: callId, error: { message, code } });
  }
});
