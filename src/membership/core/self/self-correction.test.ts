// Tests how a peer starts a new generation, and the warnings that it raises.

import { expect, test } from "vitest";
import { forged, GENERATION, LoneNode } from "../../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../../test/support/lone-parts.js";

test("a peer that resumes after an address conflict uses a later generation, even if its clock has not advanced", () => {
  const parts = loneParts();
  parts.selfCorrection.onResume(0);
  expect(parts.table.own.generation).toBeGreaterThan(GENERATION);
});

test("a peer warns about a member whose start time is in the future, naming the member and advising to set the clock", () => {
  const lone = new LoneNode();
  lone.meets(ALICE).tells(forged(ALICE, { generation: 2 * GENERATION }));
  const warnings = lone.core.warnings(lone.now).join();
  expect(warnings).toContain(ALICE);
  expect(warnings).toContain("set the clock");
});
