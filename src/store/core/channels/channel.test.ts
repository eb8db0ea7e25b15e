import { expect, test } from "vitest";
import { Channel } from "./channel.js";

test.each([
  ["frames are left after a burst", true, 2, () => {}],
  ["all frames are sent", false, 1, () => {}],
  ["its link is full", false, 2, (_, context) => Object.assign(context, { hasRoom: () => false })],
])("if %s, a channel waits for the end of the burst: %s", (_, isPausing, count, change) => {
  const context = { hasRoom: () => true, send() {}, onDue() {} };
  const channel = new Channel("a:1", context);
  for (let sent = 0; sent < count; sent += 1) channel.send({ kind: "lease" }, 300_000);
  channel.flush(0);
  change(channel, context);
  expect(channel.isPausing).toBe(isPausing);
});
