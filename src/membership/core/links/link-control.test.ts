// Tests when a second link is opened, and what happens when a link ends.

import { expect, test } from "vitest";
import { forged, GENERATION } from "../../../../test/support/lone-node.js";
import {
  ALICE,
  BOB,
  framesOn,
  linkedMember,
  loneParts,
  readyLink,
} from "../../../../test/support/lone-parts.js";

test("a peer opens a second link to a member only after a probe on the first link went unanswered", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  expect(parts.control.openSecondLink(ALICE, 0)).toBeUndefined();
  link.missed = 1;
  expect(parts.control.openSecondLink(ALICE, 0)).toBeDefined();
});

test("a peer defers probes while a link is silent, and sends only the unexpired probes once the link receives a frame", () => {
  const parts = loneParts();
  const link = linkedMember(parts, BOB);
  link.missed = 1;
  for (const now of [0, 1_000, 2_000]) parts.prober.probe(BOB, now);
  expect(framesOn(parts, link)).toEqual([]);
  parts.dispatcher.onFact({ type: "heard", link, frame: { type: "probe", seq: 1 } }, 2_100);
  expect(framesOn(parts, link)).toMatchObject([{ type: "probe", seq: 3 }]);
});

test("a watcher does not answer an indirect probe request if dial throttling kept it from probing the target", () => {
  const parts = loneParts();
  const asker = linkedMember(parts, ALICE);
  parts.table.merge(forged(BOB));
  // After a stall, a peer makes one dial at a time.
  parts.control.congestion.onStall(1_000, 0);
  parts.control.openOther("10.0.0.99:7946", 0);
  parts.dispatcher.onFrame(
    asker,
    { type: "indirect-probe", seq: 1, address: BOB, generation: GENERATION, qualityCheck: 0 },
    0,
  );
  parts.detector.onTimeout(60_000);
  expect(parts.detector.suspected).toBe(0);
  expect(framesOn(parts, asker)).toEqual([]);
});

test("a peer does not ask a slow watcher to probe a silent member on its behalf", () => {
  const parts = loneParts();
  const watcher = linkedMember(parts, ALICE);
  linkedMember(parts, BOB);
  parts.control.congestion.onAnswer(ALICE, 5_000, 0);
  parts.dispatcher.onFact({ type: "probe-missed", address: BOB, sentAtMs: 0 }, 500);
  expect(parts.detector.suspected).toBe(1);
  expect(framesOn(parts, watcher).map(({ type }) => type)).not.toContain("indirect-probe");
});

test("a peer checks whether a member's port is open when an established link breaks, even while a slow dial to that member is pending", () => {
  const parts = loneParts();
  parts.control.onOverdue(parts.control.openOther(BOB, 0).id, 2_000);
  parts.control.onEnded(linkedMember(parts, BOB).id, "broken", "reset", 3_000);
  parts.dispatcher.drain(3_000);
  expect(parts.effects).toContainEqual(expect.objectContaining({ type: "port-probe" }));
});

test("an overdue dial does not hold up the dial of a process that has started after it", () => {
  const { control, wallClock } = loneParts();
  control.onOverdue(control.open(BOB, { type: "other" }, false, 1_000).id, 3_000);
  const mayDialAfterStartAt = (startMs) => {
    control.closeBefore(BOB, wallClock.wallMs(startMs));
    return control.congestion.dialAtMs(BOB, 3_000) === 3_000;
  };
  expect([500, 2_000].map(mayDialAfterStartAt)).toEqual([false, true]);
});

test("during congestion, a peer allows more time for a member's probe answer if that member has recently refuted a failure report", () => {
  const parts = loneParts();
  const { congestion } = parts.control;
  linkedMember(parts, BOB);
  for (const address of [ALICE, "10.0.0.99:7946"]) congestion.onAnswer(address, 3_000, 0);
  expect(congestion.extraWaitMsFor(BOB)).toBe(0);
  parts.table.merge(forged(BOB, { incarnation: 1 }));
  expect(congestion.extraWaitMsFor(BOB)).toBe(18_000);
});

test("a peer closes its link to a failed member if that link has missed a probe", () => {
  const parts = loneParts();
  linkedMember(parts, BOB);
  const [sound, stalled] = [parts.links.addInbound(-1, 0), parts.links.addInbound(-2, 0)];
  for (const link of [sound, stalled]) parts.links.setReady(link, BOB, GENERATION);
  stalled.missed = 1;
  parts.table.merge(forged(BOB, { status: "failed" }));
  parts.dispatcher.drain(0);
  expect(parts.links.allTo(BOB)).toEqual([sound]);
});

test("closing a link that has no pending probes does not resend any probe", () => {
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

test("a peer that is leaving the cluster redials a member only after it has lost all its links to that member", () => {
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

test("when the other side closes a link that has two pending probes, the peer sends one new probe instead of two", () => {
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
