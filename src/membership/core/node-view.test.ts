// Tests what a peer reports about members that are not in its list of live members.

import { expect, test } from "vitest";
import { forged } from "../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../test/support/lone-parts.js";

test("a peer's view of its members treats an unreachable member as neither live nor dead: recordOf returns undefined and deadVersion returns -1", () => {
  const { table, view } = loneParts();
  table.merge(forged(ALICE));
  expect(view.recordOf(ALICE)).toEqual(forged(ALICE));
  table.setUnreachable(ALICE, true);
  expect(view.recordOf(ALICE)).toBeUndefined();
  expect(view.deadVersion(ALICE)).toBe(-1);
});
