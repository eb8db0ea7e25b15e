// One replica that produces and reads answers, with `gossip/streams` or with resumable-stream on Redis.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { createResumableStreamContext } from "resumable-stream/ioredis";
import { serve } from "../../test/support/child.js";
import { importBuilt } from "../support/builds.js";

interface Contender {
  readonly address: string;
  ready(): unknown;
  /** Starts an answer. Unless `isRemote`, resolves with a stream that reads the answer at this replica. */
  start(id: string, tokens: AsyncIterable<string>, isRemote: boolean): Promise<unknown>;
  read(id: string): Promise<unknown>;
}

let contender: Contender;
const readings: Promise<number[]>[] = [];

/** The same clock in all processes. */
const nowUs = (): number => Number(process.hrtime.bigint() / 1_000n);

async function withGossip(seeds: string[], checkout: string): Promise<Contender> {
  const { Peer } = await importBuilt(checkout);
  const { resumableStreams } = await importBuilt<typeof import("gossip/streams")>(
    checkout,
    "adapters/streams.js",
  );
  const peer = await Peer.start({ address: "127.0.0.1:0", seeds });
  const streams = resumableStreams(peer);
  return {
    address: peer.address,
    ready: () => streams.ready(),
    async start(id, tokens, isRemote) {
      await streams.start(id, () => tokens);
      return isRemote ? undefined : streams.read(id);
    },
    read: (id) => streams.read(id),
  };
}

function withRedis(address: string): Contender {
  const [publisher, subscriber] = [0, 1].map(() => new Redis(`redis://${address}`));
  const context = createResumableStreamContext({ waitUntil: null, publisher, subscriber });
  return {
    address,
    ready: () => publisher.ping(),
    async start(id, tokens, isRemote) {
      const stream = await context.createNewResumableStream(id, () => ReadableStream.from(tokens));
      return isRemote ? void stream?.cancel() : stream;
    },
    read: (id) => context.resumeExistingStream(id),
  };
}

async function* tokensOf({ count, gapMs }): AsyncGenerator<string> {
  for (let token = 0; token < count; token += 1) {
    await sleep(gapMs);
    yield `data: {"type":"text-delta","id":"0","delta":"${nowUs()}"}\n\n`;
  }
}

async function delaysMsOf(stream, count: number): Promise<number[]> {
  const delays: number[] = [];
  for await (const text of await stream)
    for (const [sentUs] of text.matchAll(/\d{6,}/g)) delays.push((nowUs() - sentUs) / 1_000);
  if (delays.length !== count) throw new Error(`a reader got ${delays.length} of ${count} tokens`);
  return delays;
}

serve({
  async start(seeds: string[], checkout: string, redis?: string) {
    contender = redis ? withRedis(redis) : await withGossip(seeds, checkout);
    return contender.address;
  },
  ready: () => contender.ready(),
  async answer(id: string, tokens, isRemote: boolean) {
    const stream = await contender.start(id, tokensOf(tokens), isRemote);
    if (!isRemote) readings.push(delaysMsOf(stream, tokens.count).then(() => []));
  },
  resume(id: string, count: number) {
    readings.push(delaysMsOf(contender.read(id), count));
  },
  finish: async () => (await Promise.all(readings.splice(0))).flat(),
});
