// Tests quality checks. A quality check sends ten probes in quick succession. Its result, together with those of the
// other watchers, decides whether the member is declared failed.

import { beforeEach, describe, expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { newEntry } from "../table/table-entry.js";
import { QualityChecks } from "./quality-checks.js";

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
/** The other watchers of the checked member, each with the sequence number of the indirect probe that is sent to it. */
let watchers: Map<string, number>;
let witnessesNeeded: number;
let vetoers: string[];
let qualityChecks: QualityChecks;

beforeEach(() => {
  done = [];
  isListed = true;
  watchers = new Map([["a", 100]]);
  witnessesNeeded = 0;
  vetoers = [];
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
    mayVeto: (watcher) => vetoers.includes(watcher),
    mayBeDeaf: (_address, _asked, witnesses) => witnesses.length < witnessesNeeded,
    declareFailed: (address) => void done.push(`declareFailed ${address}`),
  });
});

function answer(watcher: string, seq: number, late: number, now: number): boolean {
  const result = late < LATE ? "reachable" : "silent";
  return qualityChecks.onIndirectResult(
    watcher,
    { type: "indirect-result", seq, result, late },
    now,
  );
}

function doneNow(): string[] {
  return done.splice(0);
}

/**
 * Runs a quality check's series of ten probes, of which the last `late` are answered late. Returns the time of the last
 * answer.
 */
function hold(late: number, begin = START_MS): number {
  for (let probe = 0; probe < PROBES; probe += 1) {
    const now = begin + probe * STEP_MS;
    qualityChecks.onTimeout(now);
    qualityChecks.onResult(BOB, probe < PROBES - late, now + 1);
  }
  return begin + (PROBES - 1) * STEP_MS + 1;
}

test("a check of a member's connection quality sends ten probes, 350 ms apart", () => {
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

test("a check of a member's connection quality stops early when five probes have been answered late", () => {
  qualityChecks.beginOwn(BOB, START_MS);
  hold(PROBES);
  expect(doneNow().filter((what) => what.startsWith("probe"))).toHaveLength(LATE);
});

describe("a quality check that a peer starts itself", () => {
  test.each([
    [
      "a peer asks other watchers to check a member's connection quality when that member answers half of the peer's probes late",
      LATE,
      [`ask a about ${BOB}, ${PROBES} probes`],
      2 * PROBES * STEP_MS,
    ],
    [
      "a peer takes no action when a member answers fewer than half of the probes of a connection quality check late",
      LATE - 1,
      [],
      Number.POSITIVE_INFINITY,
    ],
  ])("%s", (_, late, expected, nextInMs) => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(late);
    expect(doneNow().filter((what) => !what.startsWith("probe"))).toEqual(expected);
    expect(qualityChecks.nextAtMs()).toBe(endedAt + nextInMs);
  });

  test("a peer waits 30 seconds before it checks the same member's connection quality again on its own initiative", () => {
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

  test("a check of a member's connection quality is cancelled when the member dies, and starts again from zero when it rejoins", () => {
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

  test("a member that failed its last connection quality check is checked again immediately when it rejoins", () => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(LATE);
    qualityChecks.onDead(BOB, endedAt);
    expect(qualityChecks.wasFoundLate(BOB)).toBe(false);
    qualityChecks.onListed(BOB, endedAt + 1);
    expect(qualityChecks.nextAtMs()).toBe(endedAt + 1);
  });

  test("a peer does not check a rejoining member's connection quality if that quality was never in doubt, or if the member has been dead for a minute", () => {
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

describe("a quality check that other watchers requested", () => {
  test.each([
    ["silent", LATE],
    ["reachable", LATE - 1],
  ])(
    'a peer reports the result "%s" to every watcher that requested a connection quality check, when %i of the probes were answered late',
    (result, late) => {
      qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, START_MS);
      qualityChecks.serve(BOB, { linkId: 2, seq: 9 }, START_MS);
      hold(late);
      const told = doneNow().filter((what) => !what.startsWith("probe"));
      expect(told).toEqual([`answer 1:7 ${result} ${late}`, `answer 2:9 ${result} ${late}`]);
    },
  );

  test("a peer checks a member's connection quality when another watcher asks, even during the cooldown after its own check of that member", () => {
    qualityChecks.beginOwn(BOB, START_MS);
    const endedAt = hold(0);
    doneNow();
    qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, endedAt);
    hold(PROBES, endedAt);
    expect(doneNow()).toContain(`answer 1:7 silent ${LATE}`);
  });

  test("a connection quality check reports its result to at most 32 of the watchers that requested it", () => {
    for (let seq = 0; seq < 1_000; seq += 1) qualityChecks.serve(BOB, { linkId: 1, seq }, START_MS);
    hold(0);
    expect(doneNow().filter((what) => what.startsWith("answer")).length).toBe(32);
  });
});

describe("the probe results of a quality check", () => {
  test("a connection quality check ignores probe results that arrive before it starts or while it has no probe outstanding", () => {
    qualityChecks.onResult(BOB, false, START_MS);
    qualityChecks.serve(BOB, { linkId: 1, seq: 7 }, START_MS);
    for (let extra = 0; extra < 20; extra += 1) qualityChecks.onResult(BOB, false, START_MS);
    hold(0);
    expect(doneNow()).toContain("answer 1:7 reachable 0");
  });

  test("a connection quality check finishes after a timeout if some probes have no result, and does not count those probes as late", () => {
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

test("a process stall postpones the next probe of a connection quality check by the length of the stall", () => {
  qualityChecks.beginOwn(BOB, START_MS);
  qualityChecks.onTimeout(START_MS);
  qualityChecks.delayBy(60_000);
  expect(qualityChecks.nextAtMs()).toBe(START_MS + STEP_MS + 60_000);
});

describe("a joint quality check, which collects the results of the other watchers", () => {
  beforeEach(() => {
    watchers = new Map(["a", "b", "c", "d"].map((watcher, index) => [watcher, 100 + index]));
    qualityChecks.beginJoint(BOB, START_MS);
  });

  test("a member is declared failed as soon as half of its other watchers confirm that it failed a connection quality check, if no watcher may veto", () => {
    const asked = [...watchers.keys()].map((one) => `ask ${one} about ${BOB}, ${PROBES} probes`);
    expect(doneNow()).toEqual(asked);
    expect(answer("a", 100, LATE, START_MS)).toBe(true);
    expect(answer("b", 101, LATE - 1, START_MS)).toBe(true);
    expect(doneNow()).toEqual([]);
    expect(answer("c", 102, PROBES, START_MS)).toBe(true);
    expect(doneNow()).toEqual([`declareFailed ${BOB}`]);
    expect(answer("d", 103, PROBES, START_MS)).toBe(false);
  });

  test("a peer declares a member failed after a connection quality check only when enough watchers have seen at least one late ack", () => {
    doneNow();
    witnessesNeeded = 3;
    answer("a", 100, LATE, START_MS);
    answer("b", 101, LATE, START_MS);
    answer("c", 102, 0, START_MS);
    expect(doneNow()).toEqual([]);
    answer("d", 103, 1, START_MS);
    expect(doneNow()).toEqual([`declareFailed ${BOB}`]);
  });

  test.each([
    ["keeps the member live if that watcher saw no late ack", 0, []],
    ["declares the member failed if that watcher saw one late ack", 1, [`declareFailed ${BOB}`]],
    [
      "declares the member failed if that watcher does not answer in time",
      undefined,
      [`declareFailed ${BOB}`],
    ],
  ])(
    "before a connection quality check is decided, a peer waits for any watcher that may veto the failure, and %s",
    (_, late, expected) => {
      doneNow();
      vetoers = ["c"];
      answer("a", 100, LATE, START_MS);
      answer("b", 101, LATE, START_MS);
      expect(doneNow()).toEqual([]);
      if (late !== undefined) answer("c", 102, late, START_MS);
      qualityChecks.onTimeout(START_MS + 2 * PROBES * STEP_MS);
      expect(doneNow()).toEqual(expected);
    },
  );

  test("a connection quality check accepts one result from each watcher that was asked, and only with the matching sequence number", () => {
    doneNow();
    expect(answer("a", 101, PROBES, START_MS)).toBe(false);
    expect(answer("stranger", 100, PROBES, START_MS)).toBe(false);
    expect(answer("a", 100, PROBES, START_MS)).toBe(true);
    expect(answer("a", 100, PROBES, START_MS)).toBe(false);
    expect(doneNow()).toEqual([]);
  });

  test("a failed connection quality check does not declare a member failed if the member is already dead", () => {
    doneNow();
    isListed = false;
    answer("a", 100, PROBES, START_MS);
    answer("b", 101, PROBES, START_MS);
    expect(doneNow()).toEqual([]);
  });

  test("a peer ignores other watchers' results of a connection quality check if they arrive after twice the check's duration", () => {
    const endAt = START_MS + 2 * PROBES * STEP_MS;
    expect(qualityChecks.nextAtMs()).toBe(endAt);
    qualityChecks.onTimeout(endAt - 1);
    expect(answer("a", 100, PROBES, endAt - 1)).toBe(true);
    qualityChecks.onTimeout(endAt);
    expect(answer("b", 101, PROBES, endAt)).toBe(false);
    expect(doneNow()).not.toContain(`declareFailed ${BOB}`);
  });

  test("a peer starts no new check of a member's connection quality while it is collecting other watchers' results for that member", () => {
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

test("wasFoundLate is true for a member that failed a connection quality check, until the 30-second cooldown has passed", () => {
  qualityChecks.beginOwn(BOB, START_MS);
  const endMs = hold(LATE);
  qualityChecks.onTimeout(endMs + 1);
  expect(qualityChecks.wasFoundLate(BOB)).toBe(true);
  qualityChecks.onTimeout(endMs + REST_MS);
  expect(qualityChecks.wasFoundLate(BOB)).toBe(false);
});
