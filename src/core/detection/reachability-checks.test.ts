// Reachability checks: their steps, their results, and the askers that get them.

import { beforeEach, describe, expect, test } from "vitest";
import { addressOf } from "../../../test/support/native-records.js";
import { type Asker, Checks } from "./reachability-checks.js";

const [BOB, CAROL] = [addressOf(2), addressOf(3)];
const NOW = 1_000;
const SECOND_PORT_PROBE_MS = 50;
const MAX_CHECK_MS = 5_000;
const MAX_ASKERS = 32;

let done: string[];
let told: (readonly Asker[])[];
let checks: Checks;

beforeEach(() => {
  done = [];
  told = [];
  checks = new Checks({
    probe: (address) => void done.push(`probe ${address}`),
    probePort: (address) => void done.push(`probePort ${address}`),
    onResult: (address, result, askers) => {
      done.push(`${result} ${address}`);
      told.push(askers);
    },
  });
});

/** What was done since the last call. */
function doneNow(): string[] {
  return done.splice(0);
}

function asker(seq: number): Asker {
  return { linkId: 1, seq };
}

test("a look is a probe, and its answer ends it", () => {
  checks.begin(BOB, undefined, NOW);
  expect(doneNow()).toEqual([`probe ${BOB}`]);
  expect([checks.has(BOB), checks.has(CAROL), checks.size]).toEqual([true, false, 1]);
  checks.onAnswered(CAROL, NOW);
  expect(doneNow()).toEqual([]);
  checks.onAnswered(BOB, NOW);
  expect(doneNow()).toEqual([`reachable ${BOB}`]);
  checks.onAnswered(BOB, NOW);
  checks.onMissed(BOB, NOW);
  expect(doneNow()).toEqual([]);
  expect(checks.size).toBe(0);
});

test("who refuses one link after the other is probed anew twice, and no more", () => {
  checks.begin(BOB, undefined, NOW);
  for (let count = 0; count < 20; count += 1) checks.onLost(BOB, NOW + count);
  expect(doneNow()).toEqual([`probe ${BOB}`, `probe ${BOB}`, `probe ${BOB}`]);
  checks.onTimeout(NOW + MAX_CHECK_MS);
  expect(doneNow()).toEqual([`silent ${BOB}`]);
});

test("a probe that is missed ends it too", () => {
  checks.begin(BOB, undefined, NOW);
  checks.onMissed(BOB, NOW);
  expect(doneNow()).toEqual([`probe ${BOB}`, `silent ${BOB}`]);
});

test("one look serves all who ask meanwhile, each once", () => {
  checks.begin(BOB, asker(1), NOW);
  checks.begin(BOB, undefined, NOW);
  checks.begin(BOB, asker(2), NOW);
  expect(doneNow()).toEqual([`probe ${BOB}`]);
  checks.onAnswered(BOB, NOW);
  expect(told).toEqual([[asker(1), asker(2)]]);
  checks.begin(BOB, asker(3), NOW);
  checks.onMissed(BOB, NOW);
  expect(told[1]).toEqual([asker(3)]);
});

test.each([MAX_ASKERS, MAX_ASKERS + 1])("so many may ask, and not more, of %i", (count) => {
  for (let seq = 0; seq < count; seq += 1) checks.begin(BOB, asker(seq), NOW);
  checks.onMissed(BOB, NOW);
  expect(told[0]?.length).toBe(MAX_ASKERS);
});

describe("a link that breaks", () => {
  test("makes a look of its own: a closed port is one that refuses twice, 50 ms apart", () => {
    checks.onLinkBroken(BOB, NOW);
    expect(doneNow()).toEqual([`probePort ${BOB}`]);
    checks.onPortProbe(BOB, "refused", NOW + 1);
    expect(checks.nextAtMs()).toBe(NOW + 1 + SECOND_PORT_PROBE_MS);
    checks.onTimeout(NOW + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([]);
    checks.onTimeout(NOW + 1 + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([`probePort ${BOB}`]);
    // Not again before the outcome.
    checks.onTimeout(NOW + 1_000);
    expect(doneNow()).toEqual([]);
    checks.onPortProbe(BOB, "refused", NOW + 1_000);
    expect(doneNow()).toEqual([`refused ${BOB}`]);
    checks.onPortProbe(BOB, "refused", NOW + 1_000);
    expect(doneNow()).toEqual([]);
  });

  test("is looked at once, however many do", () => {
    checks.begin(BOB, asker(1), NOW);
    checks.onLinkBroken(BOB, NOW);
    checks.onLinkBroken(BOB, NOW);
    expect(doneNow()).toEqual([`probe ${BOB}`, `probePort ${BOB}`]);
    checks.onPortProbe(BOB, "silent", NOW);
    expect(doneNow()).toEqual([`silent ${BOB}`]);
    expect(told).toEqual([[asker(1)]]);
  });

  test("in front of an open port is opened anew, twice", () => {
    for (const _time of [1, 2]) {
      checks.onLinkBroken(BOB, NOW);
      checks.onPortProbe(BOB, "accepted", NOW);
      expect(doneNow()).toEqual([`probePort ${BOB}`, `probe ${BOB}`]);
    }
    checks.onLinkBroken(BOB, NOW);
    expect(doneNow()).toEqual([`silent ${BOB}`]);
  });

  test("between two refusals the port may open again: that is no closed port", () => {
    checks.onLinkBroken(BOB, NOW);
    checks.onPortProbe(BOB, "refused", NOW);
    checks.onTimeout(NOW + SECOND_PORT_PROBE_MS);
    checks.onPortProbe(BOB, "accepted", NOW + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([`probePort ${BOB}`, `probePort ${BOB}`, `probe ${BOB}`]);
    checks.onAnswered(BOB, NOW + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([`reachable ${BOB}`]);
  });
});

describe("a probe that went down with its link", () => {
  test("is sent again on another one", () => {
    checks.begin(BOB, undefined, NOW);
    checks.onLost(CAROL, NOW);
    checks.onLost(BOB, NOW);
    expect(doneNow()).toEqual([`probe ${BOB}`, `probe ${BOB}`]);
  });

  test("is not while its port is probed", () => {
    checks.onLinkBroken(BOB, NOW);
    checks.onLost(BOB, NOW);
    expect(doneNow()).toEqual([`probePort ${BOB}`]);
  });
});

describe("a look that nothing comes of", () => {
  test("ends after a while, as silent", () => {
    checks.begin(BOB, asker(1), NOW);
    checks.begin(CAROL, undefined, NOW + 1);
    expect(checks.nextAtMs()).toBe(NOW + MAX_CHECK_MS);
    doneNow();
    checks.onTimeout(NOW + MAX_CHECK_MS - 1);
    expect(doneNow()).toEqual([]);
    checks.onTimeout(NOW + MAX_CHECK_MS);
    expect(doneNow()).toEqual([`silent ${BOB}`]);
    expect(checks.nextAtMs()).toBe(NOW + 1 + MAX_CHECK_MS);
  });

  test("is given the time in which this process stood still", () => {
    checks.begin(BOB, undefined, NOW);
    checks.onLinkBroken(CAROL, NOW);
    checks.onPortProbe(CAROL, "refused", NOW);
    doneNow();
    checks.delayBy(60_000);
    expect(checks.nextAtMs()).toBe(NOW + SECOND_PORT_PROBE_MS + 60_000);
    checks.onTimeout(NOW + 60_000);
    expect(doneNow()).toEqual([]);
    checks.onTimeout(NOW + 60_000 + MAX_CHECK_MS);
    expect(doneNow()).toEqual([`silent ${BOB}`, `silent ${CAROL}`]);
    expect(checks.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
  });
});
