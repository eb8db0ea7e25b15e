// When a second link is opened, and what happens when a link ends.

import { expect, test } from "vitest";
import { forged, GENERATION } from "../../../../test/support/lone-node.js";
import {
  ALICE,
  BOB,
  linkedMember,
  loneParts,
  readyLink,
} from "../../../../test/support/lone-parts.js";

test("a second link is opened only after the first missed an answer", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  expect(parts.control.openBeside(ALICE, 0)).toBeUndefined();
  link.missed = 1;
  expect(parts.control.openBeside(ALICE, 0)).toBeDefined();
});

test("every stalled link to a failed member is closed, so that its backlog never arrives", () => {
  const parts = loneParts();
  linkedMember(parts, BOB);
  const [sound, stalled] = [parts.links.addInbound(-1, 0), parts.links.addInbound(-2, 0)];
  for (const link of [sound, stalled]) parts.links.setReady(link, BOB, GENERATION);
  stalled.missed = 1;
  parts.table.merge(forged(BOB, { status: "failed" }));
  parts.dispatcher.drain(0);
  expect(parts.links.allTo(BOB)).toEqual([sound]);
});

test("closing a link without pending probes repeats no probe", () => {
  const parts = loneParts();
  linkedMember(parts, BOB);
  parts.dispatcher.onFrame(
    linkedMember(parts, ALICE),
    { type: "indirect-probe", seq: 1, address: BOB, generation: GENERATION, qualityCheck: 0 },
    0,
  );
  parts.control.close(readyLink(parts, BOB), "no longer needed");
  parts.dispatcher.drain(0);
  expect(parts.counters.probesSent).toBe(1);
});

test("a leaving peer dials a member again only when the last link to it is lost", () => {
  const parts = loneParts();
  const links = [linkedMember(parts, ALICE), readyLink(parts, ALICE)];
  parts.leave.begin(0);
  const hasDialled = links.map((link) => {
    parts.control.onEnded(link.id, "broken", "broken", 0);
    parts.dispatcher.onFact({ type: "settled" }, 0);
    return parts.effects.some(({ type }) => type === "open-link");
  });
  expect(hasDialled).toEqual([false, true]);
});

test("a goodbye repeats one probe, however many were pending on the link", () => {
  const parts = loneParts();
  const link = linkedMember(parts, BOB);
  const ask = {
    type: "indirect-probe",
    seq: 1,
    address: BOB,
    generation: GENERATION,
    qualityCheck: 0,
  } as const;
  parts.dispatcher.onFrame(linkedMember(parts, ALICE), ask, 0);
  parts.prober.probe(BOB, 0);
  parts.dispatcher.onFrame(link, { type: "goodbye", reason: "no longer needed" }, 1);
  expect(parts.counters.probesSent).toBe(3);
});
