// One client of each system, at default options, behind one interface.

import { once } from "node:events";
import { type ClientHttp2Stream, connect, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import type { Peer } from "gossip";
import * as v from "valibot";

const TOPIC = "prices";
const REQUEST = "echo";
/** The brokers' clients have no back-pressure, so their publishers wait for the server after each batch. */
const BATCH = 1_000;

/** With `json`, values are objects that every subscriber parses and validates. Otherwise they are bytes. */
const IS_JSON = process.argv[3] === "json";
const SCHEMA = v.object({ sku: v.string(), cents: v.number() });
export const PAYLOAD = Buffer.alloc(100, "x");
/** 100 bytes as JSON. */
const PRICE = { sku: "x".repeat(78), cents: 120 };

function encoded(): Buffer | string {
  return IS_JSON ? JSON.stringify(PRICE) : PAYLOAD;
}

function decoded(payload: Buffer): unknown {
  return IS_JSON ? v.parse(SCHEMA, JSON.parse(payload.toString())) : payload;
}

export interface Client {
  /** Where the other clients connect. */
  readonly address: string;
  waitFor?(members: number): Promise<unknown>;
  subscribe?(onMessage: (value: unknown) => void, channel?: string): Promise<unknown>;
  /** Publishes a burst as fast as the system allows. */
  publish?(count: number): Promise<void>;
  publishOne?(): unknown;
  handle?(): unknown;
  request?(address: string, payload: Buffer): Promise<unknown>;
}

export const CLIENTS: Readonly<Record<string, (address: string) => Promise<Client>>> = {
  gossip: (seed) => gossipClient(seed, {}),
  "gossip-unretained": (seed) => gossipClient(seed, { retain: false }),
  "gossip-pubsub": channelClient,
  nats: natsClient,
  redis: redisClient,
  http2: echoClient,
};

async function startPeer(seed: string | undefined): Promise<Peer> {
  const library: typeof import("gossip") = await import(process.argv[4] ?? "gossip");
  return library.Peer.start({ address: "127.0.0.1:0", seeds: seed === undefined ? [] : [seed] });
}

async function gossipClient(
  seed: string | undefined,
  options: { retain?: false },
): Promise<Client> {
  const peer = await startPeer(seed);
  const schema = IS_JSON ? (SCHEMA as v.GenericSchema) : undefined;
  const topic = peer.topic(TOPIC, { ...options, schema });
  return {
    address: peer.address,
    waitFor: (count) => peer.waitFor((members) => members.size === count),
    subscribe: (onMessage) => {
      const subscription = topic.subscribe();
      void (async () => {
        for await (const event of subscription) {
          if (event.type !== "message") throw new Error(`lost messages: ${JSON.stringify(event)}`);
          onMessage(event.value);
        }
      })();
      return subscription.ready();
    },
    publish: async (count) => {
      for (let sent = 0; sent < count; sent += 1) await topic.send(IS_JSON ? PRICE : PAYLOAD);
    },
    publishOne: () => topic.publish(IS_JSON ? PRICE : PAYLOAD),
    handle: () => peer.handle(REQUEST, {}, (payload) => payload),
    request: (address, payload) => peer.request(address, REQUEST, payload),
  };
}

async function channelClient(seed: string | undefined): Promise<Client> {
  const peer = await startPeer(seed);
  const { href } = new URL("adapters/pubsub.js", process.argv[4]);
  const adapter: typeof import("gossip/pubsub") = await import(href);
  const client = adapter.pubSubClient(peer);
  return {
    address: peer.address,
    waitFor: (count) => peer.waitFor((members) => members.size === count),
    subscribe: (onMessage, channel = TOPIC) => {
      client.on("messageBuffer", (_, payload) => onMessage(decoded(payload)));
      return client.subscribe(channel);
    },
    publish: async (count) => {
      for (let sent = 0; sent < count; sent += 1) await client.publish(TOPIC, encoded());
    },
    publishOne: () => client.publish(TOPIC, encoded()),
  };
}

async function natsClient(address: string): Promise<Client> {
  const nats = await (await import("@nats-io/transport-node")).connect({ servers: address });
  return {
    address,
    subscribe: (onMessage) => {
      nats.subscribe(TOPIC, {
        callback: (_, message) =>
          onMessage(IS_JSON ? v.parse(SCHEMA, message.json()) : message.data),
      });
      return nats.flush();
    },
    publish: async (count) => {
      for (let sent = 1; sent <= count; sent += 1) {
        nats.publish(TOPIC, encoded());
        if (sent % BATCH === 0) await nats.flush();
      }
    },
    publishOne: () => nats.publish(TOPIC, encoded()),
    handle: () => {
      nats.subscribe(REQUEST, { callback: (_, message) => void message.respond(message.data) });
      return nats.flush();
    },
    request: (_, payload) => nats.request(REQUEST, payload),
  };
}

async function redisClient(address: string): Promise<Client> {
  const { Redis } = await import("ioredis");
  const redis = new Redis(`redis://${address}`);
  // A subscription must not overtake the client's ready check.
  await redis.ping();
  return {
    address,
    subscribe: (onMessage) => {
      redis.on("messageBuffer", (_, payload) => onMessage(decoded(payload)));
      return redis.subscribe(TOPIC);
    },
    publish: async (count) => {
      for (let sent = 0; sent < count; sent += BATCH) {
        const batch = redis.pipeline();
        for (let index = sent; index < Math.min(count, sent + BATCH); index += 1)
          batch.publish(TOPIC, encoded());
        await batch.exec();
      }
    },
    publishOne: () => redis.publish(TOPIC, encoded()),
  };
}

/** The least that a request can cost over HTTP/2: bytes come back on one open stream. */
async function echoClient(): Promise<Client> {
  const server = createServer().on("stream", (stream) => {
    stream.respond();
    stream.on("error", () => {}).pipe(stream);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const waiting: ((value: undefined) => void)[] = [];
  let stream: ClientHttp2Stream | undefined;
  let bytes = 0;
  const onData = ({ length }: Buffer): void => {
    for (bytes += length; bytes >= PAYLOAD.length; bytes -= PAYLOAD.length)
      waiting.shift()?.(undefined);
  };
  return {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    request: (address, payload) => {
      stream ??= connect(address).request({ ":method": "POST" }).on("data", onData);
      stream.write(payload);
      return new Promise((resolve) => waiting.push(resolve));
    },
  };
}
