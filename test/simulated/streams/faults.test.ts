// A property of `gossip/streams` under random crashes, pauses and deploys.

import { resumableStreams } from "gossip/streams";
import { expect } from "vitest";
import { seededRandom } from "../../support/seeded-random.js";
import { firstQuick, testEach } from "../../support/test-sets.js";
import { withFewShards } from "../support/few-shards.js";
import { readAll, start, tokens } from "./cluster.js";

const SEEDS = Array.from({ length: 30 }, (_, index) => index + 1);
const PEERS = 4;
const LENGTH = 40;

testEach(firstQuick(SEEDS))(
  "with seed %i, every reader gets a prefix of the produced chunks, and gets an error unless it has them all",
  async (seed) => {
    const { sim, all, counting } = await start({ seed, peers: PEERS });
    const random = seededRandom(seed);
    const below = (count) => Math.floor(random() * count);
    const readers = [];
    const restart = (index) => {
      const seeds = sim.peers.map(({ address }) => address);
      sim.restart(sim.peer(index), { seeds });
      all[index] = resumableStreams(withFewShards(sim.peer(index).peer));
    };
    const faults = [
      (victim) => [() => sim.crash(sim.peer(victim)), () => restart(victim)],
      (victim) => [() => sim.pause(sim.peer(victim)), () => sim.resume(sim.peer(victim))],
      (victim) => [() => void sim.peer(victim).peer.leave(), () => restart(victim)],
    ];
    // Ids are reused, so that a new stream may take the id of a crashed stream. Each run produces distinct tokens.
    let runCount = 0;
    const work = async (steps, absent?) => {
      for (let step = 0; step < steps; step += 1) {
        const [index, id, after] = [below(PEERS), `${runCount >> 2}`, below(5)];
        const streams = all[index];
        if (index === absent) continue;
        if (random() < 0.3) {
          runCount += 1;
          streams
            .start(id, counting(LENGTH, { gapMs: 100, prefix: `${runCount}:` }))
            .catch(() => {});
        } else {
          const reader = { after, isCurrent: () => all[index] === streams, isOver: false };
          readers.push(reader);
          void readAll(streams.read(id, { after })).then((read) =>
            Object.assign(reader, read, { isOver: true }),
          );
        }
        await sim.runForAsync(200);
      }
    };
    for (let round = 0; round < 3; round += 1) {
      const victim = below(PEERS);
      const [begin, end] = faults[below(faults.length)](victim);
      await work(20);
      begin();
      await work(20 + below(40), victim);
      end();
    }
    await sim.runForAsync(40_000);
    expect(readers.filter(({ isOver, isCurrent }) => !isOver && isCurrent())).toEqual([]);
    const served = readers.filter(({ chunks }) => chunks !== undefined);
    for (const { after, chunks, failure } of served) {
      const end = failure === undefined ? LENGTH : after + chunks.length;
      expect(chunks).toEqual(tokens(after, end, chunks[0]?.replace(/\d+$/, "")));
    }
    expect(served.filter(({ failure }) => failure === undefined).length).toBeGreaterThan(10);
  },
);
