// Tests how the detector answers indirect probes, and what it records in a member's history.

import { expect, test } from "vitest";
import { forged, GENERATION } from "../../../../test/support/lone-node.js";
import {
  ALICE,
  BOB,
  framesOn,
  linkedMember,
  loneParts,
} from "../../../../test/support/lone-parts.js";

test("a peer that measures a member's connection quality for another peer reports probes that are lost on a broken link as late", () => {
  const parts = loneParts();
  const asker = linkedMember(parts, ALICE);
  linkedMember(parts, BOB);
  parts.dispatcher.onFrame(
    asker,
    { type: "indirect-probe", seq: 1, address: BOB, generation: GENERATION, qualityCheck: 10 },
    0,
  );
  for (let now = 0; now < 10_000; now += 1_000) {
    parts.detector.onTimeout(now);
    parts.dispatcher.onFact(
      { type: "probe-lost", address: BOB, isBroken: true, isLinked: false },
      now,
    );
  }
  expect(framesOn(parts, asker)).toMatchObject([{ type: "indirect-result", late: 5 }]);
});

test("a member's history records that a suspicion was cleared because the member answered", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  parts.prober.probe(ALICE, 0);
  parts.dispatcher.onFact({ type: "probe-missed", address: ALICE, sentAtMs: 0 }, 0);
  parts.prober.probe(ALICE, 1);
  const seq = framesOn(parts, link).findLast(({ type }) => type === "probe")?.seq;
  parts.dispatcher.onFrame(link, { type: "probe-answer", seq, comparison: { type: "same" } }, 2);
  expect(parts.history.of(ALICE).at(-1)).toMatchObject({ type: "cleared", reason: "it answered" });
});

test("a peer that is asked to probe a departed member replies that the member has left, even after the member's tombstone has expired", () => {
  const parts = loneParts();
  const asker = linkedMember(parts, ALICE);
  const left = forged(BOB, { status: "left" });
  parts.table.merge(forged(BOB));
  parts.table.merge(left);
  parts.dispatcher.drain(0);
  parts.table.forgetExpired(left.expiresAt + 1);
  expect(parts.table.get(BOB)).toBeUndefined();
  parts.dispatcher.onFrame(
    asker,
    { type: "indirect-probe", seq: 1, address: BOB, generation: GENERATION, qualityCheck: 0 },
    0,
  );
  expect(framesOn(parts, asker)).toMatchObject([
    { records: [{ address: BOB, status: "left" }] },
    { type: "indirect-result" },
  ]);
});
