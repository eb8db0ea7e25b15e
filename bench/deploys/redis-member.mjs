// The application of `../application-processes/member.mjs`, with Redis in place of Gossip. Its only seed is the server.

import Redis from "ioredis";
import { serve } from "../../test/support/serve.mjs";

let client;

serve({
  async start({ seeds: [server] }, _names, _hold, { noticeMs }) {
    client = new Redis(server);
    await Promise.all([client.ping(), client.duplicate().subscribe("news")]);
    // This lock stands for the singleton.
    setInterval(() => client.set("report", process.pid, "PX", 3_000, "NX"), 1_000);
    process.on("SIGTERM", () => setTimeout(() => process.exit(), noticeMs));
  },
  ready: () => client.ping(),
  get: async (name, key) => JSON.parse(await client.get(`${name}:${key}`)),
  set: (name, key, value, { ttlMs }) =>
    client.set(`${name}:${key}`, JSON.stringify(value), "PX", ttlMs),
  increment: (name, key) => client.incr(`${name}:${key}`),
  publish: (text) => client.publish("news", text),
});
