// Tests that the newest rumor about each member is sent once to each neighbour that did not send it to us: immediately
// when idle, and in batches under load.

import { describe, expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import type { SentRecord } from "../table/member-record.js";
import { wholeRecord } from "../table/own-member.js";
import { RumorQueue } from "./rumor-queue.js";

const NOW = 1_000;
const FLUSH_MS = 2;
const [ALICE, BOB, CAROL] = ["alice", "bob", "carol"];

function rumor(index: number, version = 1): SentRecord {
  return wholeRecord(nativeRecord(addressOf(index), { version }));
}

/**
 * Flushes the queue, and returns each neighbour's rumors as "address version". A `*` marks rumors that originate here.
 */
function take(queue: RumorQueue, neighbours: string[], now = NOW): Record<string, string[]> {
  const taken: Record<string, string[]> = {};
  for (const [neighbour, { records, first }] of queue.take(neighbours, now)) {
    taken[neighbour] ??= [];
    for (const { address, version } of records) {
      taken[neighbour].push(`${first ? "*" : ""}${address} ${version}`);
    }
  }
  return taken;
}

test("a single forwarded rumor is first sent to two neighbours, and later only to the neighbours that still lack it", () => {
  const queue = new RumorQueue(10);
  const neighbours = [ALICE, BOB, CAROL, "dave", "erin"];
  queue.add(rumor(1), ALICE, false, NOW);
  expect(queue.isLone(NOW)).toBe(true);
  expect(Array.from(queue.takeAhead(neighbours, NOW), ([to]) => to)).toEqual([BOB, CAROL]);
  expect(queue.isLone(NOW)).toBe(false);
  queue.noteKnown(addressOf(1), "dave");
  expect(Object.keys(take(queue, neighbours))).toEqual(["erin"]);
});

test("the rumor queue sends a rumor ahead of the next flush only if it is the sole queued rumor, came from another peer, and no flush was recent", () => {
  const queue = new RumorQueue(10);
  queue.add(rumor(1), undefined, false, NOW);
  expect(queue.isLone(NOW)).toBe(false);
  queue.add(rumor(1, 2), ALICE, false, NOW);
  queue.add(rumor(2), ALICE, false, NOW);
  expect(queue.isLone(NOW)).toBe(false);
  take(queue, [BOB]);
  queue.add(rumor(3), ALICE, false, NOW + 99);
  expect(queue.isLone(NOW + 99)).toBe(false);
});

test("a rumor is sent once to every neighbour except its sender", () => {
  const queue = new RumorQueue(10);
  queue.add(rumor(1), undefined, false, NOW);
  queue.add(rumor(2), ALICE, false, NOW);
  expect(queue.size).toBe(2);
  const [one, two] = [`*${addressOf(1)} 1`, `${addressOf(2)} 1`];
  expect(take(queue, [ALICE, BOB])).toEqual({ [ALICE]: [one], [BOB]: [one, two] });
  expect(queue.size).toBe(0);
  expect(take(queue, [ALICE, BOB])).toEqual({});
});

test("a queued rumor is not sent to a neighbour that sends us the same rumor before the flush", () => {
  const queue = new RumorQueue(10);
  queue.add(rumor(1), ALICE, false, NOW);
  queue.noteKnown(addressOf(1), BOB);
  queue.noteKnown(addressOf(2), CAROL);
  expect(Object.keys(take(queue, [ALICE, BOB, CAROL]))).toEqual([CAROL]);
});

test("a newer rumor replaces the queued rumor about the same member, and also goes to neighbours that had the old rumor", () => {
  const queue = new RumorQueue(10);
  queue.add(rumor(1, 1), ALICE, false, NOW);
  expect(queue.waiting(addressOf(1))?.version).toBe(1);
  queue.add(rumor(1, 2), BOB, false, NOW);
  expect(queue.waiting(addressOf(1))?.version).toBe(2);
  expect(queue.waiting(addressOf(2))).toBeUndefined();
  expect(take(queue, [ALICE, BOB])).toEqual({ [ALICE]: [`${addressOf(1)} 2`] });
});

test("a full rumor queue drops its oldest rumor", () => {
  const queue = new RumorQueue(3);
  for (const index of [1, 2, 3]) queue.add(rumor(index), undefined, false, NOW);
  // Updating rumor 1 moves it to the back of the queue, so rumor 2 becomes the oldest and is dropped.
  queue.add(rumor(1, 2), undefined, false, NOW);
  queue.add(rumor(4), undefined, false, NOW);
  expect(queue.size).toBe(3);
  const left = [`*${addressOf(3)} 1`, `*${addressOf(1)} 2`, `*${addressOf(4)} 1`];
  expect(take(queue, [ALICE])).toEqual({ [ALICE]: left });
});

test("rumors of unconfirmed failures are sent in a separate batch from other rumors", () => {
  const queue = new RumorQueue(10);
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

describe("a flush of the rumor queue", () => {
  test("a flush of the rumor queue is due at once if nothing was sent recently", () => {
    const queue = new RumorQueue(10);
    expect(queue.flushAtMs).toBeUndefined();
    queue.add(rumor(1), undefined, false, NOW);
    expect(queue.flushAtMs).toBe(NOW);
  });

  test("a flush of the rumor queue is due 2 ms after the previous flush, and new rumors do not postpone it", () => {
    const queue = new RumorQueue(10);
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

  test("a flush empties the rumor queue even if there are no neighbours", () => {
    const queue = new RumorQueue(10);
    queue.add(rumor(1), undefined, false, NOW);
    expect(take(queue, [])).toEqual({});
    expect([queue.size, queue.flushAtMs]).toEqual([0, undefined]);
  });
});
