// A Redis server, and its clients in this process. A question is a message, which each answers on a second channel.

import { Redis } from "ioredis";
import { startIn } from "../host.js";
import { type Bus, FIRST_PORT, type OnDelivery } from "./bus.js";

/** Without persistence. */
export async function startRedis(members: number, onDelivery: OnDelivery): Promise<Bus> {
  const command = ["redis-server", "--bind", "127.0.0.1", "--port", `${FIRST_PORT}`, "--save", ""];
  startIn(undefined, command);
  for (let member = 0; member < members; member += 1) {
    const [subscriber, answerer] = [connect(), connect()];
    subscriber.on("message", (channel, text) => {
      if (channel === "questions") void answerer.publish("answers", text);
      else onDelivery(text);
    });
    await subscriber.subscribe("news", "questions", ...(member === 0 ? ["answers"] : []));
  }
  const publisher = connect();
  return {
    publish: (text) => publisher.publish("news", text),
    ask: (text) => publisher.publish("questions", text),
  };
}

/** The client tries again until the server listens. */
function connect(): Redis {
  return new Redis(FIRST_PORT, "127.0.0.1").on("error", () => {});
}
