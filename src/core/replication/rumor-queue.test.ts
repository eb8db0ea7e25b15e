// The newest rumor of each member goes once to each neighbour that has not sent it to us: at once when idle, and in
// batches under load.

import { describe, expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../test/support/native-records.js";
import type { SentRecord } from "../membership/member-record.js";
import { MEMBER_KIND } from "../membership/member-replication.js";
import { wholeRecord } from "../membership/own-member.js";
import { RumorQueue } from "./rumor-queue.js";

const NOW = 1_000;
const FLUSH_MS = 2;
const [ALICE, BOB, CAROL] = ["alice", "bob", "carol"];

function rumor(index: number, version = 1): SentRecord {
  return wholeRecord(nativeRecord(addressOf(index), { version }));
}

/** The rumors sent to each neighbour, as member and version, marked if they originate here. */
function take(
  queue: RumorQueue<SentRecord>,
  neighbours: string[],
  now = NOW,
): Record<string, string[]> {
  const taken: Record<string, string[]> = {};
  for (const [neighbour, { records, first }] of queue.take(neighbours, now)) {
    taken[neighbour] ??= [];
    for (const { address, version } of records) {
      taken[neighbour].push(`${first ? "*" : ""}${address} ${version}`);
    }
  }
  return taken;
}

test("each goes to all neighbours but the one that it came from, and then to none any more", () => {
  const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
  queue.add(rumor(1), undefined, false, NOW);
  queue.add(rumor(2), ALICE, false, NOW);
  expect(queue.size).toBe(2);
  const [one, two] = [`*${addressOf(1)} 1`, `${addressOf(2)} 1`];
  expect(take(queue, [ALICE, BOB])).toEqual({ [ALICE]: [one], [BOB]: [one, two] });
  expect(queue.size).toBe(0);
  expect(take(queue, [ALICE, BOB])).toEqual({});
});

test("one that a neighbour told us of meanwhile does not go back there", () => {
  const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
  queue.add(rumor(1), ALICE, false, NOW);
  queue.noteKnown(addressOf(1), BOB);
  queue.noteKnown(addressOf(2), CAROL);
  expect(Object.keys(take(queue, [ALICE, BOB, CAROL]))).toEqual([CAROL]);
});

test("an update of the same member takes the place of what waits, and goes to those again who knew that", () => {
  const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
  queue.add(rumor(1, 1), ALICE, false, NOW);
  expect(queue.waiting(addressOf(1))?.version).toBe(1);
  queue.add(rumor(1, 2), BOB, false, NOW);
  expect(queue.waiting(addressOf(1))?.version).toBe(2);
  expect(queue.waiting(addressOf(2))).toBeUndefined();
  expect(take(queue, [ALICE, BOB])).toEqual({ [ALICE]: [`${addressOf(1)} 2`] });
});

test("when too many wait, the oldest is left to the exchanges", () => {
  const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 3);
  for (const index of [1, 2, 3]) queue.add(rumor(index), undefined, false, NOW);
  // An update makes a rumor the youngest.
  queue.add(rumor(1, 2), undefined, false, NOW);
  queue.add(rumor(4), undefined, false, NOW);
  expect(queue.size).toBe(3);
  const left = [`*${addressOf(3)} 1`, `*${addressOf(1)} 2`, `*${addressOf(4)} 1`];
  expect(take(queue, [ALICE])).toEqual({ [ALICE]: left });
});

test("failure reports go apart from the rest", () => {
  const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
  queue.add(rumor(1), ALICE, true, NOW);
  queue.add(rumor(2), ALICE, false, NOW);
  const batches = Array.from(queue.take([BOB], NOW), ([, { unconfirmed, records }]) => {
    return { unconfirmed, addresses: records.map(({ address }) => address) };
  });
  expect(batches).toEqual([
    { unconfirmed: false, addresses: [addressOf(2)] },
    { unconfirmed: true, addresses: [addressOf(1)] },
  ]);
});

describe("the time to send", () => {
  test("is at once when nothing was sent just before", () => {
    const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
    expect(queue.flushAtMs).toBeUndefined();
    queue.add(rumor(1), undefined, false, NOW);
    expect(queue.flushAtMs).toBe(NOW);
  });

  test("is two milliseconds after the last one, and does not move with what comes in", () => {
    const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
    queue.add(rumor(1), undefined, false, NOW);
    take(queue, [ALICE], NOW);
    expect(queue.flushAtMs).toBeUndefined();
    queue.add(rumor(2), undefined, false, NOW + 1);
    queue.add(rumor(3), undefined, false, NOW + 1.5);
    expect(queue.flushAtMs).toBe(NOW + FLUSH_MS);
    take(queue, [ALICE], NOW + FLUSH_MS);
    queue.add(rumor(4), undefined, false, NOW + 3 * FLUSH_MS);
    expect(queue.flushAtMs).toBe(NOW + 3 * FLUSH_MS);
  });

  test("is over also when there is nobody to send to", () => {
    const queue = new RumorQueue<SentRecord>(MEMBER_KIND, 10);
    queue.add(rumor(1), undefined, false, NOW);
    expect(take(queue, [])).toEqual({});
    expect([queue.size, queue.flushAtMs]).toEqual([0, undefined]);
  });
});
