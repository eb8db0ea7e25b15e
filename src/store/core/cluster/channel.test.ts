import { expect, test } from "vitest";
import { Channel } from "./channel.js";

const [FIRST, SECOND] = [{}, {}];

test.each([
  [
    "the second write is acknowledged by its backup",
    (channel) => channel.addAnswer({ id: 2 }, SECOND),
    [1, 2],
  ],
  ["a read is answered", (channel) => channel.addAnswer({ id: 3 }, undefined), [1, 3]],
  ["the batching delay ends", (channel) => channel.stopLingering(), [1]],
])(
  "a shard's holder delays its answer to the first of two concurrent writes, in order to batch answers, until %s",
  (_, happen, ids) => {
    const frames = [];
    const send = ({ answers }) => frames.push(answers.map(({ id }) => id));
    const channel = new Channel("a:1", { send, hasRoom: () => true, onDue: () => {} });
    channel.onReplicating(FIRST);
    channel.onReplicating(SECOND);
    channel.addAnswer({ id: 1 }, FIRST);
    channel.flush(0);
    expect(frames).toEqual([]);
    expect(channel.lingerMs).toBe(5);
    happen(channel);
    channel.flush(0);
    expect(frames).toEqual([ids]);
  },
);
