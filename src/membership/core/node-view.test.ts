// Tests what a node reports about members that it does not list.

import { expect, test } from "vitest";
import { forged } from "../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../test/support/lone-parts.js";

test("recordOf returns undefined and deadVersion returns -1 for an unreachable member", () => {
  const { table, view } = loneParts();
  table.merge(forged(ALICE));
  expect(view.recordOf(ALICE)).toEqual(forged(ALICE));
  table.setUnreachable(ALICE, true);
  expect(view.recordOf(ALICE)).toBeUndefined();
  expect(view.deadVersion(ALICE)).toBe(-1);
});
