// Tests how a peer uses its links to decide whether it slept, after a large jump of the wall clock.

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

test("a peer concludes that it slept when its existing links stay silent for the link timeout after a large wall-clock jump", () => {
  const parts = loneParts();
  const { absence, timing } = parts;
  linkedMember(parts, ALICE);
  absence.onStep(2 * timing.deadRetentionMs, 0);
  const fresh = readyLink(parts, BOB, 1);
  expect(absence.onHeard(fresh, undefined, 1)).toBe(false);
  expect(absence.onHeard(fresh, undefined, timing.linkTimeoutMs + 1)).toBe(true);
});

test("a peer assumes that it slept while most of its links stay silent after a large wall-clock jump, but ignores links to failed members", () => {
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
