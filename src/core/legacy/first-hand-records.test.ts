// Which of the addresses that answer become members.

import { expect, test } from "vitest";
import { LoneCore, record } from "../../../test/support/lone-core.js";

test("another spelling of a member's address, with an unwritten record, is not a second member", () => {
  const peer = new LoneCore();
  peer.meet(record("127.0.0.1:9000", 1, "alice"));
  peer.meet(record("localhost:9000", 0, ""));
  expect(peer.statusOf("127.0.0.1:9000")).toBe("live");
  expect(peer.statusOf("localhost:9000")).toBeUndefined();
});
