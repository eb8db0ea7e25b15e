// How rejected relayed records are counted.

import { expect, test } from "vitest";
import { LoneCore, record } from "../../../test/support/lone-core.js";
import { ALICE } from "../../../test/support/lone-parts.js";
import { DEFAULT_LIMITS } from "../base/limits.js";

test("a version out of range is not counted as a jump too", () => {
  const peer = new LoneCore();
  peer.meet(record(ALICE, 1));
  peer.ask(record(ALICE, DEFAULT_LIMITS.maxVersion + 1));
  expect(peer.rejected("version-out-of-range")).toBe(1);
  expect(peer.rejected("version-jump")).toBe(0);
});
