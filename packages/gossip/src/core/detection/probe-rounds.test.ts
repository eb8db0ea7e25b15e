// What a missed probe says of the link that it was sent on.

import { expect, test } from "vitest";
import { ALICE, BOB, linkedMember, loneParts } from "../../../../../test/support/lone-parts.js";

test("a missed probe counts against a link only if nothing else came on it", () => {
  const parts = loneParts();
  const silent = linkedMember(parts, ALICE);
  const busy = linkedMember(parts, BOB);
  for (const address of [ALICE, BOB]) parts.probeRounds.probe(address, false, 0);
  busy.heardAtMs = 1;
  parts.probeRounds.onTimeout(1_000);
  expect([silent.missed, busy.missed]).toEqual([1, 0]);
});
