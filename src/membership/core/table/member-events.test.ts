// Tests which changes of a member's record become events for the application.

import { describe, expect, test } from "vitest";
import { forged } from "../../../../test/support/lone-node.js";
import { ALICE, loneParts } from "../../../../test/support/lone-parts.js";
import { nativeRecord } from "../../../../test/support/native-records.js";
import type { MemberEvent } from "./member.js";
import { MemberEvents } from "./member-events.js";
import type { RecordStatus } from "./member-record.js";

const ADDRESS = "127.0.0.1:1";

function toldOf(before: RecordStatus, after: RecordStatus): string[] {
  const events: MemberEvent[] = [];
  const announcer = new MemberEvents((event) => void events.push(event));
  const change = {
    address: ADDRESS,
    before: nativeRecord(ADDRESS, { status: before }),
    after: nativeRecord(ADDRESS, { status: after }),
    wasListed: before === "live",
    isListed: after === "live",
  };
  announcer.onChange({ ...change, reason: "" });
  return events.map(({ type }) => type);
}

test.each([
  ["live", "failed", ["member-failed"]],
  ["live", "left", ["member-left"]],
  // No event, because the member failed before we joined and we never reported it.
  ["failed", "left", []],
  ["left", "left", []],
  ["failed", "forgotten", []],
  ["left", "forgotten", []],
  ["failed", "live", ["member-joined"]],
  ["left", "live", ["member-joined"]],
] as const)(
  "emits the expected events when a member's status changes from %s to %s",
  (before, after, told) => {
    expect(toldOf(before, after)).toEqual(told);
  },
);

/** The events that a sequence of changes and steps produces. */
function storyOf(act: (announcer: MemberEvents, change: (was: Told, is: Told) => void) => void) {
  const events: MemberEvent[] = [];
  const announcer = new MemberEvents((event) => void events.push(event));
  const change = (was: Told, is: Told): void => {
    announcer.onChange({
      address: ADDRESS,
      before: nativeRecord(ADDRESS, was),
      after: nativeRecord(ADDRESS, is),
      wasListed: was.status === "live",
      isListed: is.status === "live",
      reason: "",
    });
  };
  act(announcer, change);
  return events.map(({ type }) => type);
}

type Told = { readonly status: RecordStatus; readonly incarnation?: number };

const LIVE: Told = { status: "live" };
const FAILED: Told = { status: "failed" };

test("a member that was reported as failed but had left is then reported as left", () => {
  const told = storyOf((_announcer, change) => {
    change(LIVE, FAILED);
    change(FAILED, { status: "left" });
    change({ status: "left" }, { status: "left" });
  });
  expect(told).toEqual(["member-failed", "member-left"]);
});

describe("a suspicion", () => {
  const suspect = (announcer: MemberEvents) =>
    announcer.onSuspected(nativeRecord(ADDRESS, LIVE), "it does not answer");
  const clear = (announcer: MemberEvents) =>
    announcer.onCleared(nativeRecord(ADDRESS, LIVE), "it answered");

  test("is reported only once, and again only after it has been cleared", () => {
    const told = storyOf((announcer) => {
      suspect(announcer);
      suspect(announcer);
      clear(announcer);
      clear(announcer);
      suspect(announcer);
    });
    expect(told).toEqual(["member-suspected", "suspicion-cleared", "member-suspected"]);
  });

  test("is cleared when the member raises its incarnation, but not by other record updates", () => {
    const told = storyOf((announcer, change) => {
      suspect(announcer);
      change(LIVE, LIVE);
      change(LIVE, { status: "live", incarnation: 1 });
      change(LIVE, { status: "live", incarnation: 2 });
    });
    expect(told).toEqual(["member-suspected", "suspicion-cleared"]);
  });

  test("ends when the member fails, so that a later suspicion is reported again", () => {
    const told = storyOf((announcer, change) => {
      suspect(announcer);
      change(LIVE, FAILED);
      change(FAILED, LIVE);
      suspect(announcer);
    });
    expect(told).toEqual([
      "member-suspected",
      "member-failed",
      "member-joined",
      "member-suspected",
    ]);
  });
});

test("no leave is reported for a failed member whose tombstone has expired", () => {
  const { table, effects } = loneParts();
  const failed = forged(ALICE, { status: "failed" });
  table.merge(forged(ALICE));
  table.merge(failed);
  table.forgetExpired(failed.expiresAt + 1);
  effects.length = 0;
  table.merge(forged(ALICE, { status: "left" }));
  expect(effects).toEqual([]);
});
