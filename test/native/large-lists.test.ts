// A list of maximum-size records is sent in frames that every peer accepts, at the pace of the link.

import { expect, test } from "vitest";
import { Simulator } from "../../src/simulator/index.js";

const METADATA_BYTES = 8_000;
const LIMITS = { maxMetadataBytes: 8_192, maxMessageBytes: 20_000, maxUnsentBytes: 65_536 };

function metadataOf(index: number): Record<string, string> {
  return { blob: `${index}`.padEnd(METADATA_BYTES, "abcdefghij") };
}

test.each([1, 2])("a newcomer lists 24 members with maximum-size metadata (seed %i)", (seed) => {
  const sim = new Simulator({ seed, peers: 24, options: { limits: LIMITS }, start: "converged" });
  sim.runFor(2_000);
  const newcomer = sim.peer(23);
  sim.crash(newcomer);
  sim.runFor(5_000);
  for (const [index, { peer, name }] of sim.running.entries()) {
    peer.updateInfo({ name, metadata: metadataOf(index) });
  }
  sim.runFor(10_000);
  sim.restart(newcomer);
  sim.runFor(10_000);
  for (const observer of sim.running) {
    expect(observer.peer.members().size).toBe(24);
    expect(Object.keys(observer.peer.stats().rejected)).toContain("inflated-too-long");
    expect(observer.peer.stats().rejected["inflated-too-long"]).toBe(0);
    expect(observer.peer.stats().rejected["reader-too-slow"]).toBe(0);
  }
  const listed = newcomer.peer.members().get(sim.peer(3).address);
  expect(listed?.info.metadata).toEqual(metadataOf(3));
});

test("a newcomer with a far smaller maxMessageBytes is listed, and lists the others", () => {
  const sim = new Simulator({
    seed: 1,
    peers: 6,
    start: "stopped",
    optionsOf: (index) => (index === 5 ? { limits: { maxMessageBytes: 1_024 } } : undefined),
  });
  for (const peer of sim.peers.slice(0, 5)) sim.restart(peer);
  sim.runFor(2_000);
  for (const { peer, name, index } of sim.running) {
    peer.updateInfo({ name, metadata: { blob: `${index}`.padEnd(60_000, "abcdefghij") } });
  }
  sim.runFor(2_000);
  sim.restart(sim.peer(5));
  sim.runFor(5_000);
  expect(sim.running.map(({ peer }) => peer.members().size)).toEqual([6, 6, 6, 6, 6, 6]);
});

test("a newcomer is not sent the metadata of dead members", () => {
  const sim = new Simulator({ seed: 1, peers: 12, start: "stopped" });
  const [newcomer, ...others] = sim.peers.slice().reverse();
  if (newcomer === undefined) throw new Error("there are twelve");
  for (const other of others) sim.restart(other);
  sim.runFor(2_000);
  const leavers = sim.running.slice(3);
  for (const { peer, name, index } of leavers) {
    peer.updateInfo({ name, metadata: metadataOf(index) });
  }
  sim.runFor(5_000);
  for (const leaver of leavers) sim.leave(leaver);
  sim.runFor(2_000);
  sim.restart(newcomer);
  sim.runFor(2_000);
  const { deadMembers, bytesIn } = newcomer.peer.stats();
  expect(newcomer.peer.members().size).toBe(4);
  expect(deadMembers).toBe(leavers.length);
  expect(bytesIn["records"]).toBeLessThan(METADATA_BYTES);
});

test("a newcomer lists all members, however low maxRecordsPerFrame is", () => {
  const limits = { maxRecordsPerFrame: 8 };
  const sim = new Simulator({ seed: 1, peers: 100, options: { limits }, start: "converged" });
  sim.runFor(2_000);
  const newcomer = sim.peer(99);
  sim.restart(newcomer);
  sim.runFor(5_000);
  expect(newcomer.listSize).toBe(100);
  expect(newcomer.peer.stats().rejected["too-many-records"]).toBe(0);
});

test("a newcomer eventually lists all members despite a low maxInflatedBytesPerSecond", () => {
  const limits = { maxInflatedBytesPerSecond: 1_048_576 };
  const sim = new Simulator({ seed: 1, peers: 40, options: { limits }, start: "converged" });
  sim.runFor(2_000);
  const newcomer = sim.peer(39);
  sim.crash(newcomer);
  for (const { peer, name, index } of sim.running) {
    peer.updateInfo({ name, metadata: { blob: `${index}`.padEnd(60_000, "abcdefghij") } });
    sim.runFor(200);
  }
  sim.runFor(10_000);
  sim.restart(newcomer);
  expect(sim.runUntil(() => newcomer.listSize === 40, { withinMs: 60_000 })).toBeDefined();
});
