import { expect, test } from "vitest";
import { LoneMessagesCore, runOf } from "../../test/support/lone-messages-core.js";
import { messageId, openMessage } from "./topic-events.js";

test("a topic message relayed by an older release has headersLost set only if it was published with headers", () => {
  const lone = new LoneMessagesCore();
  lone.link();
  const reader = lone.subscribe("t", "retained");
  // A publisher gives a message an odd `clock` value if it has headers. So only the first of these messages had
  // headers.
  const messages = [3, 4].map((clock) => ({
    clock,
    ageMs: 0,
    encoding: "bytes",
    payload: Uint8Array.of(1),
  }));
  lone.hear({ type: "topic-messages", runs: [runOf({ messages, isPacked: false })] });
  const lost = messages.map(() => openMessage(reader.take(), reader.cursor).headersLost);
  expect(lost).toEqual([true, undefined]);
});

test.each([1, 99, 100, 105, 1_000, 2 ** 53 - 1])(
  "a topic message with sequence number %d has an ID that ends with that number",
  (sequence) => {
    expect(messageId({ origin: "a:1", generation: 36 }, sequence)).toBe(`a:1/10/${sequence}`);
  },
);
