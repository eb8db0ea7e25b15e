// Pending probes: matching answers, missed deadlines, broken links and stalls of the process.

import { describe, expect, test } from "vitest";
import { addressOf } from "../../../../test/support/native-records.js";
import { LinkTable } from "../links/link-table.js";
import { newExchangeOutcomes, PendingProbes } from "./pending-probes.js";

const [OWN, BOB, CAROL] = [addressOf(1), addressOf(2), addressOf(3)];
const NOW = 1_000;
const FORGOTTEN_MS = 30_000;

function setup() {
  const links = new LinkTable(OWN, 16);
  return {
    probes: new PendingProbes(),
    toBob: links.addOutbound(BOB, 0),
    toCarol: links.addOutbound(CAROL, 0),
  };
}

test("a pending probe is completed only once, by an ack that has its sequence number and arrives on its link", () => {
  const { probes, toBob, toCarol } = setup();
  const probe = probes.begin(BOB, toBob, true, 500, NOW);
  expect(probe).toMatchObject({ address: BOB, linkId: toBob.id, sentAtMs: NOW, deadlineMs: 1_500 });
  expect(probes.end(probe.seq, toCarol.id)).toBeUndefined();
  expect(probes.end(probe.seq + 1, toBob.id)).toBeUndefined();
  expect(probes.end(probe.seq, toBob.id)).toBe(probe);
  expect(probes.end(probe.seq, toBob.id)).toBeUndefined();
  expect(probes.size).toBe(0);
});

test("PendingProbes.isProbingOn reports a link as being probed until the probe is answered or times out", () => {
  const { probes, toBob, toCarol } = setup();
  const { seq, isExchange } = probes.begin(BOB, toBob, false, 500, NOW);
  expect(isExchange).toBe(false);
  expect([probes.isProbingOn(toBob.id), probes.isProbingOn(toCarol.id)]).toEqual([true, false]);
  probes.end(seq, toBob.id);
  expect(probes.isProbingOn(toBob.id)).toBe(false);
  probes.begin(CAROL, toBob, true, 500, NOW);
  expect(probes.isProbingOn(toBob.id)).toBe(true);
  probes.takeMissed(NOW + 500);
  expect(probes.isProbingOn(toBob.id)).toBe(false);
});

test("PendingProbes.isComparingOn reports a pending anti-entropy exchange on a link until it is answered or times out, and ignores plain probes", () => {
  const { probes, toBob, toCarol } = setup();
  probes.begin(BOB, toBob, false, 500, NOW);
  expect(probes.isComparingOn(toBob.id)).toBe(false);
  const { seq } = probes.begin(BOB, toBob, true, 500, NOW);
  expect([probes.isComparingOn(toBob.id), probes.isComparingOn(toCarol.id)]).toEqual([true, false]);
  probes.end(seq, toBob.id);
  expect(probes.isComparingOn(toBob.id)).toBe(false);
  probes.begin(BOB, toBob, true, 500, NOW);
  probes.takeMissed(NOW + 500);
  expect(probes.isComparingOn(toBob.id)).toBe(false);
});

test("PendingProbes issues distinct, non-zero sequence numbers to probes and other requests", () => {
  const { probes, toBob } = setup();
  const numbers = [
    probes.begin(BOB, toBob, true, 500, NOW).seq,
    probes.nextSeq(),
    probes.begin(BOB, toBob, true, 500, NOW).seq,
    probes.nextSeq(),
  ];
  expect(new Set(numbers).size).toBe(4);
  // The sequence number 0 is reserved for records that are sent without a request.
  expect(numbers).not.toContain(0);
});

describe("a probe that times out", () => {
  test("an unanswered probe is reported as missed exactly once, at its deadline", () => {
    const { probes, toBob } = setup();
    const probe = probes.begin(BOB, toBob, true, 500, NOW);
    expect(probes.nextAtMs()).toBe(1_500);
    expect(probes.takeMissed(1_499)).toEqual([]);
    expect(probes.isProbing(BOB)).toBe(true);
    expect(probes.takeMissed(1_500)).toEqual([probe]);
    expect(probes.takeMissed(1_501)).toEqual([]);
    expect(probes.isProbing(BOB)).toBe(false);
    expect(probes.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
  });

  test("a probe that has timed out is still matched with a late ack", () => {
    const { probes, toBob } = setup();
    const probe = probes.begin(BOB, toBob, true, 500, NOW);
    probes.takeMissed(1_500);
    expect(probes.end(probe.seq, toBob.id)).toMatchObject({ isMissed: true });
  });

  test("a probe that has timed out is forgotten 30 seconds after it was sent", () => {
    const { probes, toBob } = setup();
    const { seq } = probes.begin(BOB, toBob, true, 500, NOW);
    probes.takeMissed(NOW + FORGOTTEN_MS - 1);
    expect(probes.size).toBe(1);
    probes.takeMissed(NOW + FORGOTTEN_MS);
    expect(probes.size).toBe(0);
    expect(probes.end(seq, toBob.id)).toBeUndefined();
  });

  test("an unanswered probe is reported as missed before it is forgotten, even if timeouts are first checked 30 seconds after it was sent", () => {
    const { probes, toBob } = setup();
    const probe = probes.begin(BOB, toBob, true, 500, NOW);
    expect(probes.takeMissed(NOW + FORGOTTEN_MS)).toEqual([probe]);
    expect(probes.size).toBe(0);
  });
});

test("PendingProbes.nextAtMs returns the earliest deadline among the probes that have not timed out", () => {
  const { probes, toBob, toCarol } = setup();
  probes.begin(BOB, toBob, true, 900, NOW);
  const first = probes.begin(CAROL, toCarol, true, 500, NOW);
  expect(probes.nextAtMs()).toBe(1_500);
  expect(probes.takeMissed(1_600)).toEqual([first]);
  expect(probes.nextAtMs()).toBe(1_900);
  expect([probes.isProbing(BOB), probes.isProbing(CAROL)]).toEqual([true, false]);
});

test("closing a link removes all pending probes on that link, including those that have timed out", () => {
  const { probes, toBob, toCarol } = setup();
  const missed = probes.begin(BOB, toBob, true, 100, NOW);
  probes.takeMissed(1_200);
  const pending = probes.begin(BOB, toBob, true, 500, 1_200);
  const other = probes.begin(CAROL, toCarol, true, 500, 1_200);
  expect(probes.endAllOn(toBob.id)).toEqual([missed, pending]);
  expect(probes.size).toBe(1);
  expect(probes.end(other.seq, toCarol.id)).toBe(other);
});

test("a probe with a timeout longer than the 30-second late-ack window stays pending until it times out", () => {
  const { probes, toBob } = setup();
  const probe = probes.begin(BOB, toBob, true, 2 * FORGOTTEN_MS, NOW);
  expect(probes.takeMissed(NOW + FORGOTTEN_MS)).toEqual([]);
  expect(probes.takeMissed(NOW + 2 * FORGOTTEN_MS)).toEqual([probe]);
});

describe("the outcome of an exchange", () => {
  test("the exchange statistics count the outcome of an anti-entropy exchange that is answered in time, and ignore plain probes", () => {
    const { probes, toBob } = setup();
    const exchange = probes.begin(BOB, toBob, true, 500, NOW);
    const probe = probes.begin(BOB, toBob, false, 500, NOW);
    for (const { seq } of [exchange, probe]) {
      const ended = probes.end(seq, toBob.id);
      if (ended !== undefined) probes.noteOutcome(ended, "different");
    }
    expect(probes.exchangeOutcomes).toEqual({ ...newExchangeOutcomes(), different: 1 });
  });

  test("an anti-entropy exchange that times out or loses its link is counted as unanswered exactly once, even if its ack arrives later", () => {
    const { probes, toBob } = setup();
    const late = probes.begin(BOB, toBob, true, 500, NOW);
    probes.begin(BOB, toBob, true, 500, NOW);
    probes.takeMissed(NOW + 500);
    probes.end(late.seq, toBob.id);
    probes.noteOutcome(late, "same");
    probes.begin(BOB, toBob, true, 500, NOW + 500);
    probes.begin(BOB, toBob, false, 500, NOW + 500);
    probes.endAllOn(toBob.id);
    expect(probes.exchangeOutcomes).toEqual({ ...newExchangeOutcomes(), unanswered: 3 });
  });
});

describe("a stall of the process", () => {
  test("a stall of the process extends the deadlines of pending probes by the length of the stall", () => {
    const { probes, toBob } = setup();
    const probe = probes.begin(BOB, toBob, true, 500, NOW);
    probes.onStall(3_000, 0);
    expect(probes.takeMissed(4_499)).toEqual([]);
    expect(probes.takeMissed(4_500)).toEqual([probe]);
  });

  test("a pending probe's deadline gets an extra grace period for each of the first eight process stalls, but not for later stalls", () => {
    const { probes, toBob } = setup();
    const probe = probes.begin(BOB, toBob, true, 500, NOW);
    for (let stall = 0; stall < 10; stall += 1) probes.onStall(200, 500);
    expect(probe.deadlineMs).toBe(NOW + 500 + 10 * 200 + 8 * 500);
  });

  test("a pending probe survives a process stall that is longer than the 30-second late-ack window", () => {
    const { probes, toBob } = setup();
    const probe = probes.begin(BOB, toBob, true, 500, NOW);
    probes.onStall(60_000, 0);
    expect(probes.takeMissed(NOW + 60_000)).toEqual([]);
    expect(probes.end(probe.seq, toBob.id)).toBe(probe);
  });
});
