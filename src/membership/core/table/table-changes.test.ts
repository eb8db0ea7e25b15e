// Tests how a change of a member's record affects the links to that member.

import { expect, test } from "vitest";
import { forged, GENERATION, LoneNode } from "../../../../test/support/lone-node.js";
import { ALICE, framesOn, linkedMember, loneParts } from "../../../../test/support/lone-parts.js";

test("a link is probed when its member restarts, but not when only the member's version changes", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  parts.table.merge(forged(ALICE, { version: 2 }));
  parts.dispatcher.drain(0);
  expect(framesOn(parts, link)).toEqual([]);
  parts.table.merge(forged(ALICE, { generation: GENERATION + 1 }));
  parts.dispatcher.drain(0);
  expect(framesOn(parts, link)).toMatchObject([{ type: "probe" }]);
});

test("a peer keeps redialling a failed member that has answered before, even after maxDeadMembers evicts the member's tombstone", () => {
  const lone = new LoneNode({ limits: { maxDeadMembers: 0 } });
  const member = lone.meets(ALICE);
  member.tells(forged(ALICE));
  lone.advance(60_000);
  member.tells(forged(ALICE, { status: "failed" }));
  // The failure report takes effect because the member does not refute it in time.
  lone.advance(9_000);
  member.sends({ type: "goodbye", reason: "it ends" });
  expect(lone.record(ALICE)).toBeUndefined();
  lone.opened.length = 0;
  lone.advance(60_000);
  expect(lone.opened).toContain(ALICE);
});
