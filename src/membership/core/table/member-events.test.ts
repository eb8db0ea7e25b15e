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
  "a member's status change from %s to %s emits only the expected member event, if any",
  (before, after, told) => {
    expect(toldOf(before, after)).toEqual(told);
  },
);

/** Runs `act`, which applies record changes and suspicions, and returns the types of the events that were emitted. */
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

type Told = {
  readonly status: RecordStatus;
  readonly incarnation?: number;
  readonly generation?: number;
};

const LIVE: Told = { status: "live" };
const FAILED: Told = { status: "failed" };

test("member-left is emitted after member-failed if a member that was reported as failed turns out to have left", () => {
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

  test("member-suspected is emitted once per suspicion, and again only after the suspicion has been cleared", () => {
    const told = storyOf((announcer) => {
      suspect(announcer);
      suspect(announcer);
      clear(announcer);
      clear(announcer);
      suspect(announcer);
    });
    expect(told).toEqual(["member-suspected", "suspicion-cleared", "member-suspected"]);
  });

  test("suspicion-cleared is emitted only once when a suspected member raises its incarnation twice", () => {
    const told = storyOf((announcer, change) => {
      suspect(announcer);
      change(LIVE, LIVE);
      change(LIVE, { status: "live", incarnation: 1 });
      change(LIVE, { status: "live", incarnation: 2 });
    });
    expect(told).toEqual(["member-suspected", "suspicion-cleared"]);
  });

  test("suspicion-cleared is emitted when a suspected member restarts", () => {
    const told = storyOf((announcer, change) => {
      suspect(announcer);
      change({ ...LIVE, generation: 1 }, { ...LIVE, generation: 2 });
    });
    expect(told).toContain("suspicion-cleared");
  });

  test("member-suspected is emitted again for a member that was suspected, failed and then rejoined", () => {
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

test("member-left is not emitted for a failed member whose leave arrives after its tombstone has expired", () => {
  const { table, effects } = loneParts();
  const failed = forged(ALICE, { status: "failed" });
  table.merge(forged(ALICE));
  table.merge(failed);
  table.forgetExpired(failed.expiresAt + 1);
  effects.length = 0;
  table.merge(forged(ALICE, { status: "left" }));
  expect(effects).toEqual([]);
});
