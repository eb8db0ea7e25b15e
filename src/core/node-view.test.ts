// What a node tells of members that it does not list.

import { expect, test } from "vitest";
import { forged } from "../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../test/support/lone-parts.js";

test("a member out of reach has no live record, and a dead version below all real ones", () => {
  const { table, view } = loneParts();
  table.merge(forged(ALICE));
  expect(view.recordOf(ALICE)).toEqual(forged(ALICE));
  table.setUnreachable(ALICE, true);
  expect(view.recordOf(ALICE)).toBeUndefined();
  expect(view.deadVersion(ALICE)).toBe(-1);
});
