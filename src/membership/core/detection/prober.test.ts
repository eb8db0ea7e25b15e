// How a missed probe affects the link that it was sent on.

import { expect, test } from "vitest";
import {
  ALICE,
  BOB,
  linkedMember,
  loneParts,
  readyLink,
} from "../../../../test/support/lone-parts.js";

test("a probe timeout increments a link's count of missed probes only if no frame has arrived on that link since the probe was sent", () => {
  const parts = loneParts();
  const silent = linkedMember(parts, ALICE);
  const busy = linkedMember(parts, BOB);
  for (const address of [ALICE, BOB]) parts.prober.probe(address, 0);
  busy.heardAtMs = 1;
  parts.prober.onTimeout(1_000);
  expect([silent.missed, busy.missed]).toEqual([1, 0]);
});

test("a joining peer allows five ping periods for a probe answer from the member that it uses to join the cluster", () => {
  const parts = loneParts();
  const link = readyLink(parts, ALICE);
  parts.newcomers.onLinked(link, ALICE, 0);
  parts.prober.probeOver(link, ALICE, false, 0);
  parts.prober.onTimeout(4_999);
  expect(link.missed).toBe(0);
  parts.prober.onTimeout(5_000);
  expect(link.missed).toBe(1);
});

test("a pending probe is still reported as missed after the probing peer rejects the probe's link as belonging to another cluster", () => {
  const parts = loneParts();
  const link = parts.links.addInbound(-1, 0);
  parts.prober.probeOver(link, ALICE, false, 0);
  parts.control.refuse(link, "another cluster");
  parts.dispatcher.drain(0);
  parts.prober.onTimeout(10_000);
  expect(parts.outbox.facts.first).toMatchObject({ type: "probe-missed", address: ALICE });
});
