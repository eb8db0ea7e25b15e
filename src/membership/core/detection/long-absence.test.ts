// Tests how a peer decides, after a large jump of the wall clock, whether its machine was suspended. It checks whether
// its links still answer.

import { expect, test } from "vitest";
import { forged } from "../../../../test/support/lone-node.js";
import {
  ALICE,
  BOB,
  framesOn,
  linkedMember,
  loneParts,
  readyLink,
} from "../../../../test/support/lone-parts.js";
import { addressOf } from "../../../../test/support/native-records.js";

test("after a large wall-clock jump, a peer concludes that it was suspended if its existing links stay silent until the link timeout", () => {
  const parts = loneParts();
  const { absence, timing } = parts;
  linkedMember(parts, ALICE);
  absence.onStep(2 * timing.deadRetentionMs, 0);
  const fresh = readyLink(parts, BOB, 1);
  expect(absence.onHeard(fresh, undefined, 1)).toBe(false);
  expect(absence.onHeard(fresh, undefined, timing.linkTimeoutMs + 1)).toBe(true);
});

test("after a large wall-clock jump, a peer assumes that it was suspended while most of its links are silent, not counting links to failed members", () => {
  for (const status of ["live", undefined, "failed"] as const) {
    const parts = loneParts();
    const link = linkedMember(parts, ALICE);
    for (const address of [BOB, addressOf(4)]) {
      if (status !== undefined) parts.table.merge(forged(address, { status }));
      readyLink(parts, address);
    }
    parts.absence.onStep(2 * parts.timing.deadRetentionMs, 0);
    const probe = framesOn(parts, link).find((frame) => frame.type === "probe");
    parts.absence.onHeard(link, probe?.seq, 1);
    expect(parts.absence.isLong(1)).toBe(status !== "failed");
  }
});
