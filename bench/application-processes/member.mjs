// One process of the application, with default options. It is plain JavaScript, so that it starts quickly.

import { once } from "node:events";

const [root] = process.argv.slice(2);
const { Peer } = await import(`${root}/dist/index.js`);
const { shutDownOnSignal } = await import(`${root}/dist/adapters/http.js`);

let stores;
let news;
let report;

const functions = {
  async start(options, names, hold) {
    const peer = await Peer.start(options);
    shutDownOnSignal(peer);
    const onError = (error) => process.send(`${error.code}: ${error.message}`);
    stores = new Map(names.map((name) => [name, peer.store(name, { hold, onError })]));
    report = peer.singleton("report", ({ signal }) => once(signal, "abort"));
    news = peer.topic("news");
    void read(news.subscribe());
    await peer.ready();
  },
  ready: () => Promise.all(Array.from(stores.values(), (store) => store.ready())),
  get: (name, key) => stores.get(name).get(key),
  increment: (name, key) => stores.get(name).increment(key),
  publish: (text) => news.publish(Buffer.from(text)),
  runsSingleton: () => report.isRunning,
};

async function read(subscription) {
  for await (const event of subscription) {
    if (event.type === "gap" && event.missed > 0)
      process.send(`missed ${event.missed} messages: ${event.reason}`);
  }
}

process.on("disconnect", () => process.exit());
process.on("message", async ({ callId, name, args }) => {
  try {
    process.send({ replyTo: callId, value: await functions[name](...args) });
  } catch ({ message, code }) {
    process.send({ replyTo: callId, error: { message, code } });
  }
});
