// How a peer starts a new generation, and what it warns of.

import { expect, test } from "vitest";
import { forged, GENERATION, LoneNode } from "../../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../../test/support/lone-parts.js";

test("a peer resumes with a later generation, even if its clock has not moved", () => {
  const parts = loneParts();
  parts.selfCorrection.onResume(0);
  expect(parts.table.own.generation).toBeGreaterThan(GENERATION);
});

test("the warning about a member from the future names it and says what to do", () => {
  const lone = new LoneNode();
  lone.meets(ALICE).tells(forged(ALICE, { generation: 2 * GENERATION }));
  const warnings = lone.core.warnings(lone.now).join();
  expect(warnings).toContain(ALICE);
  expect(warnings).toContain("set the clock");
});
