// Fuzzes the membership state machine with contradictory frames in any order. A member's record must never regress to
// an older state, and other peers must never overwrite the receiving peer's own record.

import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import type { TableChange } from "../../src/membership/core/table/membership-table.js";
import { mergeRecords } from "../../src/membership/core/table/merge.js";
import { LoneNode } from "../support/lone-node.js";
import { ADDRESSES, drawnFrame } from "./drawn-frames.js";
import { checkProperty, FUZZ_BOUND_MS } from "./fuzz-run.js";

const [US = "", ...OTHERS] = ADDRESSES;

/**
 * Generates one test action: receiving a frame from a neighbour, advancing the clock, updating the peer's own info, or
 * opening a new link.
 */
const drawnStep = fc.oneof(
  { weight: 8, arbitrary: fc.tuple(fc.nat({ max: 4 }), drawnFrame) },
  { weight: 2, arbitrary: fc.constantFrom(0, 1, 100, 600, 5_000) },
  { weight: 1, arbitrary: fc.constantFrom("update" as const, "link" as const) },
);

/** Asserts that a change to a member's record loses no information. */
function expectNoneLost({ before, after }: TableChange): void {
  if (before === undefined || after === undefined) return;
  // Merging the old and the new record must yield the new record, which shows that it supersedes the old one.
  expect(mergeRecords(before, after)).toEqual(after);
}

test(
  "a member's record never regresses to an older state, whatever frames the peer receives",
  async () => {
    const drawn = fc.array(drawnStep, { minLength: 1, maxLength: 40 });
    await checkProperty(100, drawn, (steps) => {
      const lone = new LoneNode({ address: US, onTableChange: expectNoneLost });
      const peers = OTHERS.slice(0, 5).map((address) => lone.meets(address));
      for (const step of steps) {
        if (step === "update") lone.act((core, now) => core.updateInfo({ name: "again" }, now));
        else if (step === "link") lone.meets(OTHERS[7] ?? US);
        else if (typeof step === "number") lone.advance(step);
        else peers[step[0]]?.sends(step[1]);
        expectConsistent(lone);
      }
    });
  },
  FUZZ_BOUND_MS,
);

/**
 * Asserts that the peer's own member record has not been overwritten, that no address has two records, and that
 * `liveCount` matches the member list.
 */
function expectConsistent({ core }: LoneNode): void {
  const { own } = core;
  expect(own.address).toBe(US);
  expect(["me", "again"]).toContain(own.name);
  expect(Number.isSafeInteger(own.generation)).toBe(true);
  const records = core.records();
  expect(new Set(records.map(({ address }: MemberRecord) => address)).size).toBe(records.length);
  // `members("live")` always includes the peer itself, even while other members consider the peer failed, so
  // `liveCount` must include it too.
  const shown = [...core.members("live")].length;
  expect(shown).toBe(core.liveCount);
}
