// Tests how peers measure the propagation delay of a member's info update, and how they estimate the update's encoded
// size.

import { expect, test } from "vitest";
import { ByteWriter } from "../../src/base/protobuf/byte-writer.js";
import { writeSent } from "../../src/membership/codec/native-record-codec.js";
import {
  FRAME_BYTES,
  frameBatches,
  maxBytesOf,
} from "../../src/membership/core/replication/frame-batches.js";
import type { SentRecord } from "../../src/membership/core/table/member-record.js";
import { type SimPeer, Simulator } from "../../src/simulator/index.js";
import { addressOf, nativeRecord } from "../support/native-records.js";

const ONE_WAY_MS = 10;

interface Arrivals {
  readonly sumMs: number;
  readonly count: number;
}

function arrivalsAt(peers: readonly SimPeer[]): Arrivals {
  let [sumMs, count] = [0, 0];
  for (const { peer } of peers) {
    const { arrivals } = peer.stats();
    sumMs += arrivals.sumMs;
    count += arrivals.count;
  }
  return { sumMs, count };
}

test("the propagation delay that peers report for a member's info update is close to the true delay, even with wrong clocks", {
  tags: "slow",
}, () => {
  const sim = new Simulator({
    seed: 1,
    peers: 40,
    start: "converged",
    network: { latency: { oneWayMs: ONE_WAY_MS, jitterMs: 1 } },
  });
  const [owner, ...others] = sim.peers;
  if (owner === undefined) return expect.fail("there is no first peer");
  // Some clocks are wrong by hours.
  for (const [index, peer] of others.entries()) sim.jumpClock(peer, (index % 5) * 3_600_000);
  // Run until a probe has been answered on every link, so that all round-trip times are known.
  sim.runFor(60_000);
  const before = arrivalsAt(others);

  const updatedAtMs = sim.nowMs;
  const tookMs: number[] = [];
  sim.observe({
    onTableChange: (observer, { address }) => {
      if (address === owner.address && observer !== owner) tookMs.push(sim.nowMs - updatedAtMs);
    },
  });
  owner.peer.updateInfo({ name: "news" });
  sim.runFor(5_000);
  expect(tookMs).toHaveLength(others.length);

  const after = arrivalsAt(others);
  expect(after.count - before.count).toBe(others.length);
  const reportedMs = (after.sumMs - before.sumMs) / others.length;
  const trueMs = tookMs.reduce((sum, ms) => sum + ms, 0) / others.length;
  expect(trueMs).toBeGreaterThan(ONE_WAY_MS);
  expect(reportedMs).toBeGreaterThan(0.7 * trueMs);
  expect(reportedMs).toBeLessThan(1.3 * trueMs);
});

test("not every peer measures the propagation delay of a member's info update if the links' round-trip times are still unknown", () => {
  const sim = new Simulator({ seed: 1, peers: 12, start: "converged" });
  // No probe has been answered yet, so no round-trip time is known.
  sim.peer(0).peer.updateInfo({ name: "news" });
  sim.runFor(20);
  const heard = sim.peers.slice(1).filter(({ peer }) => {
    return peer.members().get(sim.peer(0).address)?.info.name === "news";
  });
  expect(heard.length).toBeGreaterThan(0);
  expect(arrivalsAt(sim.peers).count).toBeLessThan(heard.length);
});

/** Builds the delta record of a member that deleted `count` long keys from its metadata. */
function withoutKeys(index: number, count: number): SentRecord {
  const deletedKeys = Array.from({ length: count }, (_, key) => `${key}`.padEnd(200, "ü"));
  return { ...nativeRecord(addressOf(index), { version: 3 }), sinceVersion: 2, deletedKeys };
}

function sentBytes(records: readonly SentRecord[]): number {
  const writer = new ByteWriter();
  for (const record of records) writeSent(writer, record);
  return writer.length;
}

test("the size estimate of a member record includes its deleted metadata keys", () => {
  const record = withoutKeys(1, 20);
  expect(sentBytes([record])).toBeGreaterThan(20 * 200);
  expect(maxBytesOf(record)).toBeGreaterThanOrEqual(sentBytes([record]));
});

test("member records with many deleted metadata keys are split across frames so that each frame stays within the size limit", () => {
  const records = Array.from({ length: 10 }, (_, index) => withoutKeys(index, 20));
  expect(sentBytes(records)).toBeGreaterThan(FRAME_BYTES);
  for (const { begin, end } of frameBatches(records, records.length)) {
    expect(sentBytes(records.slice(begin, end))).toBeLessThanOrEqual(FRAME_BYTES);
  }
});
