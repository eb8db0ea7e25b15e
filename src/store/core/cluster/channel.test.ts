import { expect, test } from "vitest";
import { Channel } from "./channel.js";

const [FIRST, SECOND] = [{}, {}];

test("a channel holds a call back for the previous call's answer only while it is busy", () => {
  const sizes = [];
  const send = ({ calls }) => sizes.push(calls.length);
  const channel = new Channel("a:1", { send, hasRoom: () => true, onDue: () => {} });
  const call = (now) => {
    channel.addCall({ operation: { key: "k" } }, {});
    channel.flush(now);
  };
  for (let count = 0; count < 100; count += 1) call(0);
  channel.stopLingering();
  channel.flush(5);
  call(200);
  call(200);
  expect(sizes).toEqual([1, 1, 1, 1, 96, 1, 1]);
});

test.each([
  [
    "the second write is acknowledged by its backup",
    (channel) => channel.addAnswer({ id: 2 }, SECOND),
    [1, 2],
  ],
  ["a read is answered", (channel) => channel.addAnswer({ id: 3 }, undefined), [1, 3]],
  ["the batching delay ends", (channel) => channel.stopLingering(), [1]],
])(
  "on a busy channel, a shard's holder delays its answer to the first of two concurrent writes, in order to batch answers, until %s",
  (_, happen, ids) => {
    const frames = [];
    const send = ({ answers }) => frames.push(answers.map(({ id }) => id));
    const channel = new Channel("a:1", { send, hasRoom: () => true, onDue: () => {} });
    for (let id = 10; id < 20; id += 1) channel.addAnswer({ id }, undefined);
    channel.flush(0);
    frames.length = 0;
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
