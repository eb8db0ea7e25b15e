// Tests how many messages and bytes of one call `CallInbox` keeps.

import { expect, test } from "vitest";
import { CallInbox } from "../../../src/transport/grpc/call-inbox.js";

/** The overhead of two messages, in addition to their bytes. */
const COSTS = 2 * 256;

test.each([
  ["all messages that fit", [3, 3], 5, COSTS + 10, [3, 3], 0],
  ["exactly as many messages as are allowed", [1, 1, 1], 3, 2 * COSTS, [1, 1, 1], 0],
  ["no more messages than are allowed", [1, 1, 1, 1, 1], 3, 4 * COSTS, [1, 1, 1], 2],
  ["exactly as many bytes as are allowed", [4, 6], 5, COSTS + 10, [4, 6], 0],
  ["no more bytes than are allowed", [4, 7], 5, COSTS + 10, [4], 1],
  ["no message after one that did not fit", [4, 7, 1, 0], 5, COSTS + 10, [4], 3],
  ["few empty messages, which cost memory too", [0, 0, 0, 0], 5, COSTS, [0, 0], 2],
  ["no message if none is allowed", [0, 1], 0, COSTS + 10, [], 2],
])("an inbox keeps %s", (_, lengths, maxMessages, maxBytes, kept, dropped) => {
  const inbox = new CallInbox(maxMessages, maxBytes);
  for (const length of lengths) inbox.add(new Uint8Array(length));
  expect(inbox.messages.map((message) => message.byteLength)).toEqual(kept);
  expect(inbox.dropped).toBe(dropped);
});
