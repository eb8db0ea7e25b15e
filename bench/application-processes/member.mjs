// One process of the application, with default options. It is plain JavaScript, so that it starts quickly.

import { once } from "node:events";
import { serve } from "../../test/support/serve.mjs";

const [root] = process.argv.slice(2);
const { Peer } = await import(`${root}/dist/index.js`);
const { shutDownOnSignal } = await import(`${root}/dist/adapters/http.js`);

let stores;
let news;
let report;

serve({
  async start(options, names, hold, shutdownOptions) {
    const peer = await Peer.start(options);
    shutDownOnSignal(peer, shutdownOptions);
    const onError = (error) => process.send(`${error.code}: ${error.message}`);
    stores = new Map(names.map((name) => [name, peer.store(name, { hold, onError })]));
    report = peer.singleton("report", ({ signal }) => once(signal, "abort"));
    news = peer.topic("news");
    void read(news.subscribe());
    await peer.ready();
    return peer.address;
  },
  ready: () => Promise.all(Array.from(stores.values(), (store) => store.ready())),
  get: (name, key) => stores.get(name).get(key),
  set: (name, key, value, options) => stores.get(name).set(key, value, options),
  increment: (name, key) => stores.get(name).increment(key),
  publish: (text) => news.publish(Buffer.from(text)),
  runsSingleton: () => report.isRunning,
});

async function read(subscription) {
  for await (const event of subscription) {
    if (event.type === "gap" && event.missed > 0)
      process.send(`missed ${event.missed} messages: ${event.reason}`);
  }
}
