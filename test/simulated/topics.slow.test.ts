// Tests what a subscriber receives after a restart, a split or a flood of messages, and how much traffic and memory
// that costs.

import type { Limits } from "../../src/base/core/limits.js";
import type { SimPeer } from "../../src/simulator/index.js";
import type { TopicOptions } from "../../src/topics/topic.js";
import { type Stage, scenario } from "./support/stage.js";

const TOPIC = "news";

/**
 * Subscribes to `TOPIC`, and returns an array that collects the first byte of each message, and each gap with its
 * number of missed messages.
 */
function read({ peer }: SimPeer, from = "now"): (number | string)[] {
  const got: (number | string)[] = [];
  void (async () => {
    for await (const event of peer.topic(TOPIC).subscribe({ from })) {
      got.push(event.type === "gap" ? `gap of ${event.missed}` : (event.value?.[0] ?? "invalid"));
    }
  })();
  return got;
}

function publish(
  { peer }: SimPeer,
  values: readonly number[],
  bytes = 1,
  options: TopicOptions = {},
): void {
  for (const value of values) peer.topic(TOPIC, options).publish(new Uint8Array(bytes).fill(value));
}

/**
 * Declares a scenario with four linked peers. `play` receives peer 0 and peer 1, in that order. `limits` applies only
 * to peer 0.
 */
function fourPeerScenario(
  name: string,
  play: (stage: Stage, subscriber: SimPeer, publisher: SimPeer) => Promise<void>,
  limits: Partial<Limits> = {},
): void {
  const optionsOf = (index: number) => (index === 0 ? { limits } : undefined);
  scenario(name, { peers: 4, optionsOf, isChecked: false }, (stage) => {
    stage.pass(1_000);
    return play(stage, stage.sim.peer(0), stage.sim.peer(1));
  });
}

function copiesAt({ topicLogs }: SimPeer): number {
  return Array.from(topicLogs).reduce((sum, { copies }) => sum + copies, 0);
}

fourPeerScenario(
  'a restarted subscriber that reads from "retained" gets a topic\'s retained messages, and all peers drop those messages when they expire',
  async (stage, publisher, subscriber) => {
    publish(publisher, [1, 2, 3, 4], 1, { retain: { messages: 2, forMs: 9_000 } });
    await stage.sim.runForAsync(1_000);
    stage.sim.restart(subscriber);
    const [retained, fresh] = [read(subscriber, "retained"), read(subscriber)];
    await stage.sim.runForAsync(20_000);
    stage.equal("messages received by the subscribers", [retained, fresh], [[3, 4], []]);
    const held = stage.sim.peers.map(({ peer }) => peer.topic(TOPIC).inspect().latest.length);
    stage.equal("messages retained after their expiry", held, [0, 0, 0, 0]);
  },
);

fourPeerScenario(
  "a large topic message reaches a subscriber without duplicates, and large messages are delivered even if the publisher leaves immediately",
  async (stage, subscriber, publisher) => {
    const got = read(subscriber);
    publish(publisher, [1], 60_000);
    await stage.sim.runForAsync(15);
    stage.equal("messages and copies received", [got, copiesAt(subscriber)], [[1], 1]);
    publish(publisher, [2, 3, 4, 5], 60_000);
    stage.sim.leave(publisher);
    await stage.sim.runForAsync(500);
    stage.equal("messages received by the subscriber", got, [1, 2, 3, 4, 5]);
  },
);

fourPeerScenario(
  "an occasional topic message is flooded over all links, while under steady load each message reaches a subscriber about once",
  async (stage, subscriber, publisher) => {
    const got = read(subscriber);
    const copiesOf = async (count: number): Promise<number> => {
      const before = copiesAt(subscriber);
      for (let left = count; left > 0; left -= 1) {
        publish(publisher, [0]);
        await stage.sim.runForAsync(5);
      }
      return (copiesAt(subscriber) - before) / count;
    };
    stage.equal("copies of a rare message", await copiesOf(1), 3);
    await copiesOf(450);
    stage.atMost("copies under load", await copiesOf(50), 1.1);
    stage.atMost("messages not yet received", 501 - got.length, 2);
  },
);

fourPeerScenario(
  "a peer retains no more than maxRetainedBytes of topic messages, and still delivers every message to its subscriber",
  async (stage, subscriber) => {
    const got = read(subscriber);
    for (let round = 0; round < 8; round += 1) {
      for (const publisher of stage.sim.peers.slice(1)) publish(publisher, [round], 60_000);
      await stage.sim.runForAsync(20);
    }
    const { length, limit } = subscriber.peer.stats().queues.retainedBytes;
    stage.atMost("bytes retained", length, limit);
    stage.atMost("unused bytes", limit - length, limit / 4);
    stage.equal("messages", got.length, 24);
  },
  { maxRetainedBytes: 1_048_576 },
);
