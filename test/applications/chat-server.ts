// A chat server. Rooms are topics without retention, and announcements are one retained topic.

import { setTimeout } from "node:timers/promises";
import * as v from "valibot";
import { runApplication } from "./application.js";

const ROOMS = 1_500;
const schema = v.object({ count: v.number(), text: v.string() });

runApplication(async (peer, share) => {
  /** The number of messages that this server has sent to each topic. */
  const sent = {};
  /** The first and the last message number received, for each publisher and topic. */
  const received = {};
  const faults = [];
  let isStopping = false;

  const topicOf = (name) =>
    peer.topic(name, name === "announcements" ? { schema } : { schema, retain: false });

  async function read(subscription) {
    for await (const event of subscription) {
      if (event.type !== "message") {
        faults.push({ from: event.from, fault: `${event.reason} ${event.missed}` });
        continue;
      }
      const { count } = event.value;
      received[event.from] ??= {};
      const range = received[event.from][event.topic] ?? { first: count, last: count - 1 };
      if (count !== range.last + 1)
        faults.push({ from: event.from, fault: `${count} after ${range.last}` });
      received[event.from][event.topic] = { first: range.first, last: count };
    }
  }

  async function chat() {
    for (let turn = 0; !isStopping; turn += 1) {
      for (const name of [
        "announcements",
        ...[0, 1, 2, 3].map((step) => `room.${(4 * turn + step) % ROOMS}`),
      ]) {
        sent[name] = (sent[name] ?? 0) + 1;
        await topicOf(name).send({ count: sent[name], text: "hello ".repeat(20) });
      }
      await setTimeout(25);
    }
  }

  // Subscribe to half of the rooms, as if this server had users in only those rooms.
  const rooms = Array.from({ length: ROOMS / 2 }, (_, index) => `room.${2 * index + (share % 2)}`);
  const topics = ["announcements", ...rooms];
  const subscriptions = topics.map((name) => topicOf(name).subscribe());
  for (const subscription of subscriptions) void read(subscription);
  const chatting = chat();
  await peer.ready();
  await Promise.all(subscriptions.map((subscription) => subscription.ready()));

  return {
    sent: () => ({ ...sent }),
    inbox: () => ({ topics, received, faults }),
    async stop() {
      isStopping = true;
      await chatting;
      await peer.leave();
      return sent;
    },
  };
});
