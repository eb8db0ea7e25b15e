// A simulated cluster whose peers have opened the same streams.

import { resumableStreams } from "gossip/streams";
import { Simulator } from "../../../src/simulator/index.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { withFewShards } from "../support/few-shards.js";
import { settle } from "../support/settle.js";

export async function start({ seed = 1, peers = 3, limits, optionsOf = () => ({}) } = {}) {
  const logger = new RecordingLogger();
  const sim = new Simulator({ seed, peers, start: "converged", options: { logger, limits } });
  const all = sim.peers.map(({ peer }, index) =>
    resumableStreams(withFewShards(peer), optionsOf(index)),
  );
  const run = (promise) => settle(sim, Promise.resolve(promise));
  await run(Promise.all(all.map((streams) => streams.ready())));
  /** A producer of numbered tokens. */
  const counting = (count, { gapMs = 20, prefix = "" } = {}) =>
    async function* () {
      for (let token = 0; token < count; token += 1) {
        await new Promise((resolve) => sim.after(gapMs, resolve));
        yield `${prefix}${token}`;
      }
    };
  return { sim, all, run, counting, logger };
}

export function tokens(from, to, prefix = "") {
  return Array.from({ length: to - from }, (_, index) => `${prefix}${from + index}`);
}

/** Resolves with the chunks of a stream, and with the reason if it fails. */
export async function readAll(reading) {
  const chunks = [];
  try {
    const stream = await reading;
    if (stream === undefined) return undefined;
    for await (const chunk of stream) chunks.push(chunk);
    return { chunks };
  } catch ({ code, reason, message }) {
    return { chunks, failure: `${code} ${reason}: ${message}` };
  }
}
