// Tests that an anti-entropy exchange leaves both peers with the same member list, and uses no more messages than
// necessary. Also tests that a peer redirects requesters to other members when too many ask for its whole list.

import { describe, expect, test, vi } from "vitest";
import { ExchangePair, ExchangeSide } from "../../../../test/support/exchange-pair.js";
import { ALICE, linkedMember, loneParts } from "../../../../test/support/lone-parts.js";
import { addressOf, changed, nativeRecord } from "../../../../test/support/native-records.js";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { testEach } from "../../../../test/support/test-sets.js";
import { type Random, randomIndex } from "../../../base/core/random.js";
import type { MemberRecord } from "../table/member-record.js";
import { checkOf } from "../table/sketch.js";

const [ONE, TWO] = [nativeRecord(addressOf(0)), nativeRecord(addressOf(1))];
const NOW = 1_000;
const MEMBERS = 1_000;
const SETTLED_MS = 10_000;

function newPair(): ExchangePair {
  // Copy each frame as a network would, so that later changes do not affect it.
  const one = new ExchangeSide(ONE, TWO.address);
  const two = new ExchangeSide(TWO, ONE.address);
  return new ExchangePair(one, two, (frame) => structuredClone(frame));
}

function fill({ table }: ExchangeSide, members: number): void {
  table.merge(ONE);
  table.merge(TWO);
  for (let index = 2; index < members; index += 1) table.merge(nativeRecord(addressOf(index)));
}

/** Changes the records of `count` members. Each record changes on one side only, or differently on both sides. */
function differ({ one, two }: ExchangePair, count: number, random: Random): void {
  const indexes = new Set<number>();
  while (indexes.size < count) indexes.add(2 + randomIndex(MEMBERS - 2, random));
  for (const index of indexes) {
    const sides = [[one], [two], [one, two]][randomIndex(3, random)] ?? [];
    for (const { table } of sides) {
      table.merge(changed(table.get(addressOf(index))?.record ?? ONE, random));
    }
  }
}

function sorted({ table }: ExchangeSide): MemberRecord[] {
  return table.records().sort((a, b) => (a.address < b.address ? -1 : 1));
}

function expectEqual({ one, two }: ExchangePair): void {
  expect(two.table.fingerprint).toEqual(one.table.fingerprint);
  expect(sorted(two)).toEqual(sorted(one));
}

describe("one exchange makes two lists equal", () => {
  testEach({
    quick: [
      [30, 10],
      [100, 5],
      [300, 3],
      [900, 2],
    ],
    slow: [
      [1, 20],
      [10, 20],
    ],
  })(
    "one anti-entropy exchange makes two member lists equal when %i of a thousand records differ",
    (count, runs) => {
      for (let run = 0; run < runs; run += 1) {
        const pair = newPair();
        const random = seededRandom(1_000 * run + count);
        fill(pair.one, MEMBERS);
        fill(pair.two, MEMBERS);
        differ(pair, count, random);
        // Add members that only one of the two peers knows.
        const newcomers = Math.min(20, count);
        for (let index = 0; index < newcomers; index += 1) {
          const side = random() < 0.5 ? pair.one : pair.two;
          side.table.merge(nativeRecord(addressOf(MEMBERS + index)));
        }
        pair.exchange(NOW);
        expectEqual(pair);
        expect(pair.one.exchanges.isBusy(pair.one.link, NOW)).toBe(false);
        expect(pair.exchange(NOW).frames).toEqual(["probe", "same"]);
      }
    },
  );

  test("one anti-entropy exchange merges a member's newer name from one peer with its newer status from the other", () => {
    const pair = newPair();
    fill(pair.one, 20);
    fill(pair.two, 20);
    const held = nativeRecord(addressOf(5));
    pair.one.table.merge({ ...held, version: 2, name: "renamed" });
    pair.two.table.merge({ ...held, status: "failed", expiresAt: 100 });
    pair.exchange(NOW);
    expectEqual(pair);
    const both = { status: "failed", name: "renamed" };
    expect(pair.two.table.get(held.address)?.record).toMatchObject(both);
  });

  test("one anti-entropy exchange makes two member lists equal when either peer knows only itself", () => {
    for (const joins of ["one", "two"] as const) {
      const pair = newPair();
      fill(joins === "one" ? pair.two : pair.one, MEMBERS);
      const { frames } = pair.exchange(NOW);
      expect(frames.slice(0, 2)).toEqual(["probe", "whole-list"]);
      expectEqual(pair);
      expect(pair.two.counters.wholeListsSent).toBe(1);
    }
  });

  test("a second anti-entropy exchange makes two member lists equal after records changed during the first", () => {
    const pair = newPair();
    fill(pair.one, 50);
    fill(pair.two, 50);
    differ(pair, 0, seededRandom(1));
    pair.two.table.merge(nativeRecord(addressOf(5), { version: 2 }));
    pair.one.table.merge(nativeRecord(addressOf(6), { version: 2 }));
    const { exchanges, link, sent, table } = pair.one;
    const { fingerprint } = table;
    pair.two.receive({ type: "probe", seq: 900, fingerprint }, NOW);
    table.merge(nativeRecord(addressOf(6), { version: 3 }));
    pair.two.table.merge(nativeRecord(addressOf(5), { version: 3 }));
    for (const frame of pair.two.sent.splice(0)) pair.one.receive(frame, NOW);
    for (const frame of sent.splice(0)) pair.two.receive(frame, NOW);
    exchanges.onLinkEnded(link);
    pair.exchange(NOW);
    expectEqual(pair);
  });
});

describe("an exchange uses the fewest messages", () => {
  test("an anti-entropy exchange ends after the probe and its answer if the member lists are equal, or if the probe carries no hash of the list", () => {
    const pair = newPair();
    fill(pair.one, MEMBERS);
    fill(pair.two, MEMBERS);
    expect(pair.exchange(NOW)).toEqual({ frames: ["probe", "same"], rounds: 2 });
    pair.one.table.merge(nativeRecord(addressOf(5), { version: 2 }));
    pair.two.receive({ type: "probe", seq: 900, fingerprint: undefined }, NOW);
    expect(pair.two.sent.pop()).toMatchObject({ seq: 900, comparison: { type: "same" } });
    expect(pair.two.counters.differencesFound).toBe(0);
  });

  test("the initiator of an anti-entropy exchange pushes the records that the responder lacks, and requests the records that it lacks itself", () => {
    const pair = newPair();
    fill(pair.one, MEMBERS);
    fill(pair.two, MEMBERS);
    pair.one.table.merge(nativeRecord(addressOf(MEMBERS)));
    expect(pair.exchange(NOW).frames).toEqual(["probe", "different", "records"]);
    pair.two.table.merge(nativeRecord(addressOf(MEMBERS + 1)));
    const { frames } = pair.exchange(NOW);
    expect(frames).toEqual(["probe", "different", "records-request", "records"]);
  });

  test("an anti-entropy exchange requests a larger set-reconciliation sketch when 60 member records differ, and the whole member list when 400 differ", () => {
    const pair = newPair();
    fill(pair.one, MEMBERS);
    fill(pair.two, MEMBERS);
    const random = seededRandom(3);
    differ(pair, 60, random);
    const { frames } = pair.exchange(NOW);
    expect(frames.slice(0, 4)).toEqual(["probe", "different", "symbols-request", "symbols"]);
    expect(frames.slice(4, 5)).toEqual(["records-request"]);
    expect(pair.two.counters.wholeListsSent).toBe(0);
    expectEqual(pair);
    differ(pair, 400, random);
    pair.exchange(NOW);
    expectEqual(pair);
    expect(pair.two.counters.wholeListsSent).toBe(1);
  });
});

describe("a record that the responder lacked when it answered", () => {
  function answered(isChanged: boolean): readonly string[] {
    const { one, two } = newPair();
    for (const side of [one, two]) fill(side, 20);
    const update = nativeRecord(addressOf(5), { version: 2 });
    one.table.merge(update);
    two.receive({ type: "probe", seq: 7, fingerprint: one.table.fingerprint }, NOW);
    // A rumor overtakes the exchange, so the responder now has the record.
    if (isChanged) two.table.merge(update);
    for (const frame of two.sent.splice(0)) one.receive(frame, NOW);
    for (const frame of one.sent.splice(0)) two.receive(frame, NOW);
    for (const frame of two.sent.splice(0)) one.receive(frame, NOW);
    return one.sent.flatMap((frame) =>
      frame.type === "records" ? frame.records.map(({ address }) => address) : [],
    );
  }

  test("the initiator of an anti-entropy exchange skips sending a member record that the responder has received from elsewhere during the exchange", () => {
    expect(answered(false)).toEqual([addressOf(5)]);
    expect(answered(true)).toEqual([]);
  });
});

describe("a busy peer", () => {
  test("a peer that is over its rate limit answers a request for its whole member list with eight other live members to ask instead", {
    tags: "slow",
  }, () => {
    const pair = newPair();
    fill(pair.two, 20_000);
    for (let index = 2; index < 10_000; index += 1) {
      pair.two.table.merge({
        ...nativeRecord(addressOf(index)),
        status: "failed",
        expiresAt: 100,
      });
    }
    const { fingerprint } = pair.one.table;
    const ask = (now: number) => {
      pair.two.receive({ type: "probe", seq: 1, fingerprint }, now);
      const [answer] = pair.two.sent.splice(0);
      if (answer?.type !== "probe-answer") throw new Error("a probe is answered");
      return answer;
    };
    // The burst limit is 200,000 records, which is ten lists of this size.
    const types = Array.from({ length: 11 }, () => ask(NOW).comparison.type);
    expect(types).toEqual([...Array(10).fill("whole-list"), "busy"]);
    pair.one.receive(ask(NOW), NOW);
    expect(pair.one.sent).toEqual([{ type: "rumors", records: [ONE] }]);
    const named = pair.one.named ?? [];
    expect(new Set(named).size).toBe(8);
    for (const address of named) expect(pair.two.table.live(address)).toBeDefined();
    expect(named).not.toContain(TWO.address);
    expect(pair.one.exchanges.isBusy(pair.one.link, NOW)).toBe(false);
    expect(ask(NOW + 1_000).comparison.type).toBe("whole-list");
  });

  test("a peer can send its whole member list 200 times in one burst when the records carry only capability flags as metadata", () => {
    const { two } = newPair();
    const metadata = { "gossip.caps": "2047" };
    for (let index = 2; index < 202; index += 1) {
      two.table.merge(nativeRecord(addressOf(index), { metadata }));
      two.receive({ type: "records-request", seq: 1, hashes: [], all: true }, NOW);
    }
    expect(two.counters.wholeListsSent).toBe(200);
  });

  test("a peer's byte rate limit for whole member lists also applies to explicit requests for all records", () => {
    const { two } = newPair();
    const metadata = { text: "x".repeat(60_000) };
    for (let index = 2; index < 102; index += 1) {
      two.table.merge(nativeRecord(addressOf(index), { metadata }));
    }
    const recordsAt = (now: number): number => {
      two.receive({ type: "records-request", seq: 1, hashes: [], all: true }, now);
      const frames = two.sent.splice(0);
      return frames.flatMap((frame) => (frame.type === "records" ? frame.records : [])).length;
    };
    expect(recordsAt(NOW)).toBe(101);
    expect([recordsAt(NOW), recordsAt(NOW + 1_000)]).toEqual([0, 0]);
    expect(recordsAt(NOW + 10_000)).toBe(101);
  });
});

describe("a link carries one exchange at a time", () => {
  function begun(): ExchangePair {
    const pair = newPair();
    fill(pair.one, 20);
    fill(pair.two, 20);
    pair.two.table.merge(nativeRecord(addressOf(5), { version: 2 }));
    const { fingerprint } = pair.one.table;
    pair.two.receive({ type: "probe", seq: 7, fingerprint }, NOW);
    for (const frame of pair.two.sent.splice(0)) pair.one.receive(frame, NOW);
    return pair;
  }

  test("an unfinished anti-entropy exchange stops blocking its link when the exchange times out or the link closes", () => {
    const { one } = begun();
    expect(one.exchanges.isBusy(one.link, NOW + SETTLED_MS - 1)).toBe(true);
    expect(one.exchanges.isBusy(one.link, NOW + SETTLED_MS)).toBe(false);
    const other = begun().one;
    other.exchanges.onLinkEnded(other.link);
    expect(other.exchanges.isBusy(other.link, NOW)).toBe(false);
  });

  test("a peer merges member records that belong to another anti-entropy exchange, without ending its current exchange", () => {
    const { one } = begun();
    const record = nativeRecord(addressOf(30));
    one.receive({ type: "records", seq: 0, records: [record], last: true }, NOW);
    expect(one.table.get(record.address)?.record).toEqual(record);
    expect(one.exchanges.isBusy(one.link, NOW)).toBe(true);
    one.sent.splice(0);
    one.receive({ type: "symbols", seq: 8, from: 0, symbols: [] }, NOW);
    expect(one.sent).toEqual([]);
    one.receive({ type: "records", seq: 7, records: [], last: false }, NOW);
    expect(one.exchanges.isBusy(one.link, NOW)).toBe(true);
    one.receive({ type: "records", seq: 7, records: [], last: true }, NOW);
    expect(one.exchanges.isBusy(one.link, NOW)).toBe(false);
  });
});

test("a peer limits its work on a forged, oversized set-reconciliation sketch, and requests the whole member list instead", () => {
  const { one } = newPair();
  fill(one, 50);
  const forged = Array.from({ length: 100_000 }, (_, index) => ({
    high: index,
    low: 1,
    check: checkOf(index, 1),
    count: 1,
  }));
  const symbols = vi.spyOn(one.table, "symbols");
  one.receive(
    { type: "probe-answer", seq: 7, comparison: { type: "different", symbols: forged } },
    NOW,
  );
  expect(one.sent.splice(0)).toMatchObject([{ type: "symbols-request", seq: 7 }]);
  one.receive({ type: "symbols", seq: 7, from: 0, symbols: forged }, NOW);
  expect(one.sent.splice(0)).toMatchObject([{ type: "records-request", seq: 7, all: true }]);
  // A sketch is a sequence of coded symbols from which the difference between two lists is decoded. We compute no more
  // symbols than we requested, because each costs a pass over all records.
  expect(Math.max(...symbols.mock.calls.map(([length]) => length))).toBeLessThanOrEqual(512);
});

test("the differencesFound counter rises when a probe's answer reports that the member lists differ", () => {
  const parts = loneParts();
  const link = linkedMember(parts, ALICE);
  const symbols = loneParts().table.symbols(8);
  parts.exchanges.onProbeAnswer(
    link,
    { type: "probe-answer", seq: 1, comparison: { type: "different", symbols } },
    0,
  );
  expect(parts.counters.differencesFound).toBe(1);
});
