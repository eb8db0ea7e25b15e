import { expect, test } from "vitest";
import { messageId } from "./topic-events.js";

test.each([1, 99, 100, 105, 1_000, 2 ** 53 - 1])(
  "a topic message with sequence number %d has an ID that ends with that number",
  (sequence) => {
    expect(messageId({ origin: "a:1", generation: 36 }, sequence)).toBe(`a:1/10/${sequence}`);
  },
);
