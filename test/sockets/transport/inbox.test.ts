// Tests how many messages and bytes of one call `CallInbox` keeps.

import { expect, test } from "vitest";
import { CallInbox } from "../../../src/transport/grpc/call-inbox.js";

/** The fixed memory overhead that `CallInbox` charges for two messages, in addition to their bytes. */
const COSTS = 2 * 256;

test.each([
  ["all messages if they fit within its limits", [3, 3], 5, COSTS + 10, [3, 3], 0],
  ["exactly maxMessages messages", [1, 1, 1], 3, 2 * COSTS, [1, 1, 1], 0],
  ["no more than maxMessages messages", [1, 1, 1, 1, 1], 3, 4 * COSTS, [1, 1, 1], 2],
  ["messages that total exactly maxBytes", [4, 6], 5, COSTS + 10, [4, 6], 0],
  ["no message that would exceed maxBytes", [4, 7], 5, COSTS + 10, [4], 1],
  ["no message after the first that exceeded maxBytes", [4, 7, 1, 0], 5, COSTS + 10, [4], 3],
  [
    "only as many empty messages as their overhead allows within maxBytes",
    [0, 0, 0, 0],
    5,
    COSTS,
    [0, 0],
    2,
  ],
  ["no message if maxMessages is 0", [0, 1], 0, COSTS + 10, [], 2],
])(
  "the CallInbox that buffers a gRPC call's messages keeps %s",
  (_, lengths, maxMessages, maxBytes, kept, dropped) => {
    const inbox = new CallInbox(maxMessages, maxBytes);
    for (const length of lengths) inbox.add(new Uint8Array(length));
    expect(inbox.messages.map((message) => message.byteLength)).toEqual(kept);
    expect(inbox.dropped).toBe(dropped);
  },
);
