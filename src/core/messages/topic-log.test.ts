import { expect, test } from "vitest";
import { TopicLog } from "./topic-log.js";
import { REPAIR_MS } from "./topic-timing.js";

test("a message that was long on its way is kept for neighbours as long as a fresh one", () => {
  const id = { topic: "news", origin: "127.0.0.1:7946", generation: 1 };
  const log = new TopicLog(id, { messages: 0, bytes: 0, forMs: 0 });
  const arrivedAtMs = 2 * REPAIR_MS;
  const payload = new Uint8Array(1);
  log.add({ sequence: 1, clock: 0, publishedAtMs: 0, arrivedAtMs, encoding: "bytes", payload });
  log.trim(arrivedAtMs + REPAIR_MS - 1);
  expect(log.get(1)?.payload).toBe(payload);
  log.trim(arrivedAtMs + REPAIR_MS);
  expect(log.get(1)).toBeUndefined();
});
