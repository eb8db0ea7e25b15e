// Tests reachability checks: their steps, their results, and the requesters that receive the results.

import { beforeEach, describe, expect, test } from "vitest";
import { addressOf } from "../../../../test/support/native-records.js";
import { type Asker, ReachabilityChecks } from "./reachability-checks.js";

const [BOB, CAROL] = [addressOf(2), addressOf(3)];
const NOW = 1_000;
const SECOND_PORT_PROBE_MS = 50;
const MAX_CHECK_MS = 5_000;
const MAX_ASKERS = 32;

let done: string[];
let told: (readonly Asker[])[];
let checks: ReachabilityChecks;

beforeEach(() => {
  done = [];
  told = [];
  checks = new ReachabilityChecks(
    {
      probe: (address) => done.push(`probe ${address}`) > 0,
      probePort: (address) => void done.push(`probePort ${address}`),
      patienceMs: () => 0,
      onResult: (address, result, askers) => {
        done.push(`${result} ${address}`);
        told.push(askers);
      },
    },
    500,
  );
});

/** Returns the actions that were recorded since the last call. */
function doneNow(): string[] {
  return done.splice(0);
}

function asker(seq: number): Asker {
  return { linkId: 1, seq };
}

test("a reachability check sends a probe, and reports the member as reachable exactly once when it answers", () => {
  checks.begin(BOB, undefined, NOW);
  expect(doneNow()).toEqual([`probe ${BOB}`]);
  expect([checks.has(BOB), checks.has(CAROL)]).toEqual([true, false]);
  checks.onAnswered(CAROL, NOW);
  expect(doneNow()).toEqual([]);
  checks.onAnswered(BOB, NOW);
  expect(doneNow()).toEqual([`reachable ${BOB}`]);
  checks.onAnswered(BOB, NOW);
  checks.onMissed(BOB, NOW);
  expect(doneNow()).toEqual([]);
  expect(checks.has(BOB)).toBe(false);
});

test("a reachability check retries its probe at most twice when the link keeps closing, and then reports the member as silent at the deadline", () => {
  checks.begin(BOB, undefined, NOW);
  for (let count = 0; count < 20; count += 1) checks.onLost(BOB, NOW + count);
  expect(doneNow()).toEqual([`probe ${BOB}`, `probe ${BOB}`, `probe ${BOB}`]);
  checks.onTimeout(NOW + MAX_CHECK_MS);
  expect(doneNow()).toEqual([`silent ${BOB}`]);
});

test.each([
  ["a long probe timeout", 10_000, 0],
  ["the longer probe timeout that applies during congestion", 500, 20_000],
])(
  "the deadline of a reachability check is extended to allow for %s",
  (_, probeTimeoutMs, patienceMs) => {
    const context = {
      probe: () => true,
      probePort() {},
      patienceMs: () => patienceMs,
      onResult() {},
    };
    const patient = new ReachabilityChecks(context, probeTimeoutMs);
    patient.begin(BOB, undefined, NOW);
    expect(patient.nextAtMs()).toBe(NOW + 20_000);
  },
);

test("concurrent requests to check one member's reachability share a single probe, and each requester gets the result once", () => {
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

test.each([MAX_ASKERS, MAX_ASKERS + 1])(
  "a reachability check that %i watchers request reports its result to no more than 32 of them",
  (count) => {
    for (let seq = 0; seq < count; seq += 1) checks.begin(BOB, asker(seq), NOW);
    checks.onMissed(BOB, NOW);
    expect(told[0]?.length).toBe(MAX_ASKERS);
  },
);

describe("when the link to a member breaks", () => {
  test("a peer dials a member's port when their link breaks, and considers the port closed after two refused dials 50 ms apart", () => {
    checks.onLinkBroken(BOB, NOW);
    expect(doneNow()).toEqual([`probePort ${BOB}`]);
    checks.onPortProbe(BOB, "refused", NOW + 1);
    expect(checks.nextAtMs()).toBe(NOW + 1 + SECOND_PORT_PROBE_MS);
    checks.onTimeout(NOW + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([]);
    checks.onTimeout(NOW + 1 + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([`probePort ${BOB}`]);
    // The port is not probed again before the result arrives.
    checks.onTimeout(NOW + 1_000);
    expect(doneNow()).toEqual([]);
    checks.onPortProbe(BOB, "refused", NOW + 1_000);
    expect(doneNow()).toEqual([`refused ${BOB}`]);
    checks.onPortProbe(BOB, "refused", NOW + 1_000);
    expect(doneNow()).toEqual([]);
  });

  test("a member's port is dialled only once when two of its links break during a reachability check", () => {
    checks.begin(BOB, asker(1), NOW);
    checks.onLinkBroken(BOB, NOW);
    checks.onLinkBroken(BOB, NOW);
    expect(doneNow()).toEqual([`probe ${BOB}`, `probePort ${BOB}`]);
    checks.onPortProbe(BOB, "silent", NOW);
    expect(doneNow()).toEqual([`silent ${BOB}`]);
    expect(told).toEqual([[asker(1)]]);
  });

  test("a peer reopens a broken link at most twice while the member's port is open, and then reports the member as silent", () => {
    for (const _time of [1, 2]) {
      checks.onLinkBroken(BOB, NOW);
      checks.onPortProbe(BOB, "accepted", NOW);
      expect(doneNow()).toEqual([`probePort ${BOB}`, `probe ${BOB}`]);
    }
    checks.onLinkBroken(BOB, NOW);
    expect(doneNow()).toEqual([`silent ${BOB}`]);
  });

  test("a member's port does not count as closed if it refuses the first dial but accepts the second", () => {
    checks.onLinkBroken(BOB, NOW);
    checks.onPortProbe(BOB, "refused", NOW);
    checks.onTimeout(NOW + SECOND_PORT_PROBE_MS);
    checks.onPortProbe(BOB, "accepted", NOW + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([`probePort ${BOB}`, `probePort ${BOB}`, `probe ${BOB}`]);
    checks.onAnswered(BOB, NOW + SECOND_PORT_PROBE_MS);
    expect(doneNow()).toEqual([`reachable ${BOB}`]);
  });
});

describe("a probe that is lost because its link closed", () => {
  test("a peer does not resend a lost probe while it is dialling the member's port to see whether the port is closed", () => {
    checks.onLinkBroken(BOB, NOW);
    checks.onLost(BOB, NOW);
    expect(doneNow()).toEqual([`probePort ${BOB}`]);
  });
});

describe("a check without a result", () => {
  test("a reachability check that gets no answer reports the member as silent when its deadline passes", () => {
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

  test("a process stall extends the deadlines of running reachability checks", () => {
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

test.each([
  ["refused", "refused"],
  ["accepted", "probe"],
])(
  "a peer rechecks a member's closed port with a single dial (the dial's outcome: %s)",
  (outcome, next) => {
    checks.recheckPort(BOB, NOW);
    checks.onPortProbe(BOB, outcome, NOW);
    expect(doneNow()).toEqual([`probePort ${BOB}`, `${next} ${BOB}`]);
  },
);
