// Runs the code in the pub/sub guide's table of libraries between two peers, and prints the names of the rows that it
// ran.

import assert from "node:assert/strict";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { RedisTransport } from "@boringnode/bus/transports/redis";
import { feathers } from "@feathersjs/feathers";
import { createRedisEventTarget } from "@graphql-yoga/redis-event-target";
import { Logger } from "@nestjs/common";
import { ClientRedis, ServerRedis } from "@nestjs/microservices";
import { createAdapter } from "@socket.io/redis-adapter";
import sync from "feathers-sync";
import { Peer } from "gossip";
import { pubSubClient } from "gossip/pubsub";
import { RedisPubSub } from "graphql-redis-subscriptions";
import { Redis } from "ioredis";
import { ServiceBroker, Transporters } from "moleculer";
import mqemitterRedis from "mqemitter-redis";
import { lastValueFrom } from "rxjs";
import { Server } from "socket.io";

const rows = JSON.parse(process.argv[2]);
const used = new Set();
const first = await Peer.start({ address: "127.0.0.1:0" });
const second = await Peer.start({ address: "127.0.0.1:0", seeds: [first.address] });
await second.ready();

/** Evaluates the code in a library's table row once for each peer, and returns both results. */
function pairOf(library, imports) {
  const [name, code] = rows.find(([each]) => each.startsWith(library));
  used.add(name);
  const create = new Function("client", ...Object.keys(imports), `return ${code}`);
  return [first, second].map((peer) => create(pubSubClient(peer), ...Object.values(imports)));
}

async function subscribed(channel, count = 1) {
  const client = pubSubClient(first);
  while ((await client.pubsub("NUMSUB", channel))[1] < count) await sleep(10);
}

/** Each trial sends `text` from one peer to the other through a library, and returns the text that arrived. */
const TRIALS = {
  async graphql(text) {
    const [a, b] = pairOf("graphql-redis-subscriptions", { RedisPubSub });
    const got = new Promise((resolve) => b.subscribe("graphql", resolve));
    await subscribed("graphql");
    await a.publish("graphql", text);
    return got;
  },

  async yoga(text) {
    const [a, b] = pairOf("GraphQL Yoga", { createRedisEventTarget });
    const got = new Promise((resolve) => b.addEventListener("yoga", resolve));
    await subscribed("yoga");
    a.dispatchEvent(new CustomEvent("yoga", { detail: text }));
    return (await got).detail;
  },

  async mqemitter(text) {
    const [a, b] = pairOf("mqemitter-redis", { mqemitterRedis });
    const got = new Promise((resolve) => b.on("mq", (message, _done) => resolve(message)));
    await subscribed("mq");
    a.emit({ topic: "mq", payload: text });
    return (await got).payload;
  },

  async socketIo(text) {
    const [a, b] = pairOf("@socket.io", { createAdapter }).map(
      (adapter) => new Server({ adapter }),
    );
    b.on("echo", (value, answer) => answer(value));
    await subscribed("socket.io-request#/#", 2);
    // The socket.io Redis adapter calls PUBSUB NUMSUB to find out how many answers to expect, so this also tests that
    // command.
    return String(await a.serverSideEmitWithAck("echo", text));
  },

  async feathers(text) {
    const [a, b] = pairOf("feathers-sync", { sync }).map((plugin) =>
      feathers()
        .configure(plugin)
        .use("notes", { create: async (note) => note }),
    );
    await subscribed("feathers-sync", 2);
    const got = once(b.service("notes"), "created");
    await a.service("notes").create({ text });
    return (await got)[0].text;
  },

  async moleculer(text) {
    const [a, b] = pairOf("Moleculer", { Transporters }).map(
      (transporter, index) =>
        new ServiceBroker({ transporter, nodeID: `node-${index}`, logger: false }),
    );
    b.createService({ name: "notes", actions: { echo: ({ params }) => params.text } });
    await Promise.all([a.start(), b.start()]);
    await a.waitForServices("notes");
    return a.call("notes.echo", { text });
  },

  async nest(text) {
    Logger.overrideLogger(false);
    const [, server] = pairOf("Nest's strategy", { ServerRedis });
    const [client] = pairOf("Nest's client", { ClientRedis });
    server.addHandler("nest", async (value) => value);
    server.listen(() => {});
    await subscribed("nest");
    return lastValueFrom(client.send("nest", text));
  },

  async bus(text) {
    const [a, b] = pairOf("@boringnode/bus", { RedisTransport, Redis });
    const got = new Promise((resolve) => b.setId("b").subscribe("bus", resolve));
    await subscribed("bus");
    await a.setId("a").publish("bus", text);
    return got;
  },
};

for (const [name, trial] of Object.entries(TRIALS)) {
  assert.equal(await Promise.race([trial(name), sleep(60_000, "timed out")]), name);
}
process.stdout.write(JSON.stringify([...used]), () => process.exit());
