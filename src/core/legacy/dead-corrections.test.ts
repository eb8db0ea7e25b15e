// What legacy peers are told of peers of our kind that are dead: only what they list, and never anything of
// another legacy peer.

import { describe, expect, test } from "vitest";
import { LoneCore, record } from "../../../test/support/lone-core.js";
import { DEFAULT_LIMITS } from "../base/limits.js";
import { MAX_VERSION_ON_WIRE, type PeerRecord } from "../base/record.js";
import { DEFAULT_TIMING } from "../base/shared-timing.js";
import { DeadCorrections } from "./dead-corrections.js";
import { LegacyTable } from "./legacy-table.js";

const LEGACY = "10.0.0.2:7946";
const OTHER_LEGACY = "10.0.0.3:7946";
const OURS = "10.0.0.4:7946";
/** Peers of our kind count from the seconds since 2024, legacy peers from 0. */
const V = 60_000_000;
const { pingPeriodMs } = DEFAULT_TIMING;

describe("beside the native protocol", () => {
  /** The native members that are dead, by their last version; -1 where only we cannot reach them. */
  function correctionsWith(dead: Readonly<Record<string, number>>): DeadCorrections {
    const members = new LegacyTable({ own: "", limits: DEFAULT_LIMITS, onEvent: () => {} });
    const natives = {
      lists: () => false,
      recordOf: () => undefined,
      records: (): PeerRecord[] => [],
      count: () => 1,
      deadVersion: (address: string) => dead[address],
    };
    return new DeadCorrections({ members, natives, limits: DEFAULT_LIMITS });
  }

  test("one that left or failed is deleted one above what the original lists", () => {
    const corrections = correctionsWith({ [OURS]: V + 7 });
    const listed = [record(OURS, V, "ours"), record(LEGACY, 3, "itself"), record("a:1", V)];
    expect(corrections.of(listed, LEGACY)).toEqual([record(OURS, V + 1, "ours", true)]);
  });

  test("what is newer than the life that ended is corrected once a dial was in vain", () => {
    const corrections = correctionsWith({ [OURS]: V });
    const listed = [record(OURS, V + 2)];
    expect(corrections.of(listed, LEGACY)).toEqual([]);
    expect(corrections.onAbsent(OURS, V + 2)).toBe(true);
    expect(corrections.onAbsent(OURS, V + 2)).toBe(false);
    expect(corrections.of(listed, LEGACY)).toEqual([record(OURS, V + 3, "", true)]);
  });

  test("so is what is said of one that only we cannot reach", () => {
    const corrections = correctionsWith({ [OURS]: -1 });
    expect(corrections.of([record(OURS, V)], LEGACY)).toEqual([]);
    corrections.onAbsent(OURS, V);
    expect(corrections.of([record(OURS, V)], LEGACY)).toHaveLength(1);
  });

  test("nothing is said of originals, of who may be one, or of the one that is told", () => {
    const corrections = correctionsWith({ [OURS]: V, [LEGACY]: V });
    const listed = [record(OURS, 3, "an original by now"), record(LEGACY, V), record("a:1", 5)];
    expect(corrections.of(listed, LEGACY)).toEqual([]);
    expect(corrections.onAbsent("a:1", 5)).toBe(false);
  });

  test("nothing is above the last version that the wire holds", () => {
    const corrections = correctionsWith({ [OURS]: MAX_VERSION_ON_WIRE });
    expect(corrections.of([record(OURS, MAX_VERSION_ON_WIRE)], LEGACY)).toEqual([]);
  });
});

describe("by the legacy rule", () => {
  /** Deleted records of others that the legacy peer was sent. */
  function deletionsSentTo(peer: LoneCore, address: string): PeerRecord[] {
    const calls = peer.exchanges.filter((call) => call.address === address);
    return calls.flatMap(({ records }) => records).filter(({ deleted }) => deleted);
  }

  test("an original that lists one of ours that failed is told so once a second dial was in vain", () => {
    const peer = new LoneCore();
    const ghost = record(OURS, V, "ghost");
    peer.meet(record(LEGACY, 1));
    peer.meet(ghost);
    peer.behave(LEGACY, () => [
      record(LEGACY, 1),
      peer.self,
      ...(deletionsSentTo(peer, LEGACY).length > 0 ? [] : [ghost]),
    ]);
    peer.behave(OURS, "refuses");
    peer.advance(20 * pingPeriodMs);
    expect(peer.statusOf(OURS)).toBe("failed");
    expect(deletionsSentTo(peer, LEGACY)).toEqual([record(OURS, V + 1, "ghost", true)]);
    expect(peer.dialsOf(OURS)).toBeGreaterThanOrEqual(2);
  });

  test("so is one that has heard of it later than we have", () => {
    const peer = new LoneCore();
    peer.meet(record(LEGACY, 1));
    peer.meet(record(OURS, V));
    peer.behave(LEGACY, () => [
      record(LEGACY, 1),
      peer.self,
      ...(peer.statusOf(OURS) === "failed" ? [record(OURS, V + 2)] : []),
    ]);
    peer.behave(OURS, "refuses");
    peer.advance(40 * pingPeriodMs);
    expect(deletionsSentTo(peer, LEGACY)).toContainEqual(record(OURS, V + 3, "", true));
  });

  test("it is never told that another original failed", () => {
    const peer = new LoneCore();
    const ghost = record(OTHER_LEGACY, 4, "ghost");
    peer.meet(record(LEGACY, 1));
    peer.meet(ghost);
    peer.behave(LEGACY, () => [record(LEGACY, 1), peer.self, ghost]);
    peer.behave(OTHER_LEGACY, "refuses");
    peer.advance(60 * pingPeriodMs);
    expect(peer.statusOf(OTHER_LEGACY)).toBe("failed");
    expect(deletionsSentTo(peer, LEGACY)).toEqual([]);
  });

  test("an original where one of ours was is told of nobody, and the others that ours has ended", () => {
    const peer = new LoneCore();
    const before = record(OURS, V, "ours");
    const after = record(OURS, 1, "an original");
    peer.meet(record(LEGACY, 1));
    peer.meet(before);
    expect(peer.ask(after)).toEqual([peer.self]);
    peer.answer(OURS, [after, peer.self]);
    expect(peer.member(OURS)).toEqual(after);
    peer.behave(OURS, () => [after, peer.self]);
    peer.behave(LEGACY, () => [record(LEGACY, 1), peer.self, before]);
    peer.advance(3 * pingPeriodMs);
    expect(deletionsSentTo(peer, LEGACY)).toContainEqual(record(OURS, V + 1, "ours", true));
    expect(deletionsSentTo(peer, OURS)).toEqual([]);
  });
});
