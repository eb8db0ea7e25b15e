// What the legacy core reports about its members.

import { expect, test } from "vitest";
import { LoneCore, record } from "../../../test/support/lone-core.js";
import { ALICE, BOB } from "../../../test/support/lone-parts.js";

test("a member is known since it first answered", () => {
  const peer = new LoneCore();
  peer.advance(5_000);
  peer.meet(record(ALICE, 1));
  expect(peer.core.detail(ALICE, 0)).toMatchObject({
    address: ALICE,
    knownSinceMs: Math.round(peer.now),
  });
  expect(peer.core.detail(BOB, 0)).toBeUndefined();
});

test("the saved retention time of a failed member counts down", () => {
  const peer = new LoneCore();
  peer.meet(record(ALICE, 1));
  peer.behave(ALICE, "refuses");
  peer.advance(30_000);
  const [sooner] = peer.core.keptMembers(peer.now);
  const [later] = peer.core.keptMembers(peer.now + 1_000);
  expect(later?.remainingMs).toBeCloseTo((sooner?.remainingMs ?? 0) - 1_000);
});
