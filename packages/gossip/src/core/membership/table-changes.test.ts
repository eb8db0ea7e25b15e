// What a change of a member's record means for the link to it.

import { expect, test } from "vitest";
import { forged, GENERATION } from "../../../../../test/support/lone-node.js";
import {
  ALICE,
  framesOn,
  linkedMember,
  loneParts,
} from "../../../../../test/support/lone-parts.js";

test("a link is probed when its member restarts, and not when it only changes", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  parts.table.merge(forged(ALICE, { version: 2 }));
  expect(framesOn(parts, link)).toEqual([]);
  parts.table.merge(forged(ALICE, { generation: GENERATION + 1 }));
  expect(framesOn(parts, link)).toMatchObject([{ type: "probe" }]);
});
