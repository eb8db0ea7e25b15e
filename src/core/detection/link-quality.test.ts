// A quality check sends ten probes in quick succession. Its result, and the other watchers', decide about a member.

import { beforeEach, describe, expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../test/support/native-records.js";
import { newEntry } from "../membership/table-entry.js";
import { QualityChecks } from "./link-quality.js";

const BOB = addressOf(2);
const START_MS = 1_000;
const PROBES = 10;
const STEP_MS = 350;
const LATE = 5;
const REST_MS = 30_000;
const RELAPSE_MS = 60_000;
const LAST_RESULT_MS = 5_000;

let done: string[];
let isListed: boolean;
/** The other watchers, each with the sequence number of its indirect probe. */
let watchers: Map<string, number>;
let qualityChecks: QualityChecks;

beforeEach(() => {
  done = [];
  isListed = true;
  watchers = new Map([["a", 100]]);
  qualityChecks = new QualityChecks({
    table: {
      live: (address) => (isListed ? newEntry(nativeRecord(address)) : undefined),
      otherWatchersOf: () => new Set(watchers.keys()),
    },
    probe: (address, now) => void done.push(`probe ${address} at ${now}`),
    answer: ({ linkId, seq }, result, late) =>
      void done.push(`answer ${linkId}:${seq} ${result} ${late}`),
    ask: (watcher, address, probes) => {
      done.push(`ask ${watcher} about ${address}, ${probes} probes`);
      return watchers.get(watcher);
    },
    declareFailed: (address) => void done.push(`declareFailed ${address}`),
  });
});

function doneNow(): string[] {
  return done.splice(0);
}

/** Sends all probes of a quality check, `late` of them late. Returns when the last was answered. */
function hold(late: number, begin = START_MS): number {
  for (let probe = 0; probe < PROBES; probe += 1) {
    const now = begin + probe * STEP_MS;
    qualityChecks.onTimeout(now);
    qualityChecks.onResult(BOB, probe >= late, now + 1);
  }
  return begin + (PROBES - 1) * STEP_MS + 1;
}

test("a quality check is ten probes, 350 ms apart", () => {
  qualityChecks.beginOwn(BOB, START_MS);
  expect(qualityChecks.nextAtMs()).toBe(START_MS);
  qualityChecks.onTimeout(START_MS);
  qualityChecks.onTimeout(START_MS + STEP_MS - 1);
  expect(doneNow()).toEqual([`probe ${BOB} at ${START_MS}`]);
  expect(qualityChecks.nextAtMs()).toBe(START_MS + STEP_MS);
  for (let at = START_MS + STEP_MS; at < START_MS + 20 * STEP_MS; at += 50)
    qualityChecks.onTimeout(at);
  const expected = Array.from(
    { length: PROBES - 1 },
    (_, index) => START_MS + (index + 1) * STEP_MS,
  );
  expect(doneNow().slice(0, PROBES)).toEqual(expected.map((at) => `probe ${BOB} at ${at}`));
});

describe("on our own account", () => {
  test.each([
    [
      "has the others asked when half of the probes were late",
      LATE,
      [`ask a about ${BOB}, ${PROBES} probes`],
      2 * PROBES * STEP_MS,
    ],
    ["has no consequence when fewer were", LATE - 1, [], Number.POSITIVE_INFINITY],
  ])("%s", (_, late, expected, nextInMs) => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(late);
    expect(doneNow().filter((what) => !what.startsWith("probe"))).toEqual(expected);
    expect(qualityChecks.nextAtMs()).toBe(endedAt + nextInMs);
  });

  test("is not repeated before the member was left in peace for a while", () => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(0);
    doneNow();
    qualityChecks.beginOwn(BOB, endedAt + REST_MS - 1);
    qualityChecks.onTimeout(endedAt + REST_MS - 1);
    expect(doneNow()).toEqual([]);
    qualityChecks.beginOwn(BOB, endedAt + REST_MS);
    qualityChecks.onTimeout(endedAt + REST_MS);
    expect(doneNow()).toEqual([`probe ${BOB} at ${endedAt + REST_MS}`]);
  });

  test("ends when the member is dead, and begins anew once it is back", () => {
    qualityChecks.beginOwn(BOB, START_MS);
    qualityChecks.onTimeout(START_MS);
    qualityChecks.onResult(BOB, false, START_MS);
    qualityChecks.onDead(BOB, START_MS);
    expect(qualityChecks.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
    qualityChecks.onListed(BOB, START_MS);
    expect(qualityChecks.nextAtMs()).toBe(START_MS);
    hold(LATE - 1);
    expect(doneNow()).not.toContain(`ask a about ${BOB}, ${PROBES} probes`);
  });

  test("begins at once when a member is back that was found late before it went", () => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(LATE);
    qualityChecks.onDead(BOB, endedAt);
    expect(qualityChecks.wasFoundLate(BOB)).toBe(false);
    qualityChecks.onListed(BOB, endedAt + 1);
    expect(qualityChecks.nextAtMs()).toBe(endedAt + 1);
  });

  test("does not begin for one that is back whose line nobody doubted, nor after a minute", () => {
    qualityChecks.onDead(BOB, START_MS);
    qualityChecks.onListed(BOB, START_MS);
    expect(qualityChecks.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
    qualityChecks.beginOwn(BOB, START_MS);
    qualityChecks.onDead(BOB, START_MS);
    qualityChecks.onTimeout(START_MS + RELAPSE_MS);
    qualityChecks.onListed(BOB, START_MS + RELAPSE_MS);
    expect(qualityChecks.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
  });
});

describe("for others", () => {
  test.each([
    ["silent", LATE],
    ["reachable", LATE - 1],
  ])("the outcome is %s with %i late, and told to each that asked", (result, late) => {
    qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, START_MS);
    qualityChecks.serve(BOB, { linkId: 2, seq: 9 }, START_MS);
    hold(late);
    const told = doneNow().filter((what) => !what.startsWith("probe"));
    expect(told).toEqual([`answer 1:7 ${result} ${late}`, `answer 2:9 ${result} ${late}`]);
  });

  test("a quality check is held even while we leave the member in peace ourselves", () => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(0);
    doneNow();
    qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, endedAt);
    hold(PROBES, endedAt);
    expect(doneNow()).toContain(`answer 1:7 silent ${PROBES}`);
  });

  test("not more may ask than have to", () => {
    for (let seq = 0; seq < 1_000; seq += 1) qualityChecks.serve(BOB, { linkId: 1, seq }, START_MS);
    hold(0);
    expect(doneNow().filter((what) => what.startsWith("answer")).length).toBe(32);
  });
});

describe("results", () => {
  test("of probes that were not sent, or of no quality check, do not count", () => {
    qualityChecks.onResult(BOB, false, START_MS);
    qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, START_MS);
    for (let extra = 0; extra < 20; extra += 1) qualityChecks.onResult(BOB, false, START_MS);
    hold(0);
    expect(doneNow()).toContain("answer 1:7 reachable 0");
  });

  test("that never come are not waited for, and say nothing", () => {
    qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, START_MS);
    for (let probe = 0; probe < PROBES; probe += 1) {
      qualityChecks.onTimeout(START_MS + probe * STEP_MS);
      if (probe < 3) qualityChecks.onResult(BOB, false, START_MS + probe * STEP_MS);
    }
    const endAt = START_MS + (PROBES - 1) * STEP_MS + LAST_RESULT_MS;
    expect(qualityChecks.nextAtMs()).toBe(endAt);
    doneNow();
    qualityChecks.onTimeout(endAt - 1);
    expect(doneNow()).toEqual([]);
    qualityChecks.onTimeout(endAt);
    expect(doneNow()).toEqual(["answer 1:7 reachable 3"]);
    expect(qualityChecks.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
  });
});

test("time in which this process stood still is added", () => {
  qualityChecks.beginOwn(BOB, START_MS);
  qualityChecks.onTimeout(START_MS);
  qualityChecks.delayBy(60_000);
  expect(qualityChecks.nextAtMs()).toBe(START_MS + STEP_MS + 60_000);
});

describe("all watchers together", () => {
  beforeEach(() => {
    watchers = new Map(["a", "b", "c", "d"].map((watcher, index) => [watcher, 100 + index]));
    qualityChecks.beginJoint(BOB, START_MS);
  });

  test("declare it failed when half of them find the member late, and not before", () => {
    const asked = [...watchers.keys()].map((one) => `ask ${one} about ${BOB}, ${PROBES} probes`);
    expect(doneNow()).toEqual(asked);
    expect(qualityChecks.onIndirectResult("a", 100, LATE, START_MS)).toBe(true);
    expect(qualityChecks.onIndirectResult("b", 101, LATE - 1, START_MS)).toBe(true);
    expect(doneNow()).toEqual([]);
    expect(qualityChecks.onIndirectResult("c", 102, PROBES, START_MS)).toBe(true);
    expect(doneNow()).toEqual([`declareFailed ${BOB}`]);
    expect(qualityChecks.onIndirectResult("d", 103, PROBES, START_MS)).toBe(false);
  });

  test("each counts once, and only with the number that it was asked by", () => {
    doneNow();
    expect(qualityChecks.onIndirectResult("a", 101, PROBES, START_MS)).toBe(false);
    expect(qualityChecks.onIndirectResult("stranger", 100, PROBES, START_MS)).toBe(false);
    expect(qualityChecks.onIndirectResult("a", 100, PROBES, START_MS)).toBe(true);
    expect(qualityChecks.onIndirectResult("a", 100, PROBES, START_MS)).toBe(false);
    expect(doneNow()).toEqual([]);
  });

  test("do not declare who is not listed any more", () => {
    doneNow();
    isListed = false;
    qualityChecks.onIndirectResult("a", 100, PROBES, START_MS);
    qualityChecks.onIndirectResult("b", 101, PROBES, START_MS);
    expect(doneNow()).toEqual([]);
  });

  test("have twice the time of a quality check, and what comes later is nobody's", () => {
    const endAt = START_MS + 2 * PROBES * STEP_MS;
    expect(qualityChecks.nextAtMs()).toBe(endAt);
    qualityChecks.onTimeout(endAt - 1);
    expect(qualityChecks.onIndirectResult("a", 100, PROBES, endAt - 1)).toBe(true);
    qualityChecks.onTimeout(endAt);
    expect(qualityChecks.onIndirectResult("b", 101, PROBES, endAt)).toBe(false);
    expect(doneNow()).not.toContain(`declareFailed ${BOB}`);
  });

  test("keep us from another quality check of our own meanwhile", () => {
    doneNow();
    qualityChecks.beginOwn(BOB, START_MS);
    qualityChecks.onTimeout(START_MS);
    expect(doneNow()).toEqual([]);
    qualityChecks.onDead(BOB, START_MS);
    qualityChecks.beginOwn(BOB, START_MS);
    qualityChecks.onTimeout(START_MS);
    expect(doneNow()).toEqual([`probe ${BOB} at ${START_MS}`]);
  });
});

test("a member counts as found late until its rest is over", () => {
  qualityChecks.beginOwn(BOB, START_MS);
  const endMs = hold(LATE);
  qualityChecks.onTimeout(endMs + 1);
  expect(qualityChecks.wasFoundLate(BOB)).toBe(true);
  qualityChecks.onTimeout(endMs + REST_MS);
  expect(qualityChecks.wasFoundLate(BOB)).toBe(false);
});
