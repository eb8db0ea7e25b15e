// Which deletions a legacy peer is sent: only those of dead native members that it lists, and never one of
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
/** Native peers count versions from the seconds since 2024, and legacy peers from 0. */
const V = 60_000_000;
const { pingPeriodMs } = DEFAULT_TIMING;

describe("beside the native protocol", () => {
  /** The last version of each dead native member, or -1 if it is only unreachable from here. */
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

  test("a dead member is deleted at one version above the legacy peer's record", () => {
    const corrections = correctionsWith({ [OURS]: V + 7 });
    const listed = [record(OURS, V, "ours"), record(LEGACY, 3, "itself"), record("a:1", V)];
    expect(corrections.of(listed, LEGACY)).toEqual([record(OURS, V + 1, "ours", true)]);
  });

  test("a record newer than the dead member's last version is corrected after a failed dial", () => {
    const corrections = correctionsWith({ [OURS]: V });
    const listed = [record(OURS, V + 2)];
    expect(corrections.of(listed, LEGACY)).toEqual([]);
    expect(corrections.onAbsent(OURS, V + 2)).toBe(true);
    expect(corrections.onAbsent(OURS, V + 2)).toBe(false);
    expect(corrections.of(listed, LEGACY)).toEqual([record(OURS, V + 3, "", true)]);
  });

  test("the record of an unreachable member is corrected after a failed dial", () => {
    const corrections = correctionsWith({ [OURS]: -1 });
    expect(corrections.of([record(OURS, V)], LEGACY)).toEqual([]);
    corrections.onAbsent(OURS, V);
    expect(corrections.of([record(OURS, V)], LEGACY)).toHaveLength(1);
  });

  test("no deletion is sent for a legacy peer, a possible legacy peer or the receiver itself", () => {
    const corrections = correctionsWith({ [OURS]: V, [LEGACY]: V });
    const listed = [record(OURS, 3, "an original by now"), record(LEGACY, V), record("a:1", 5)];
    expect(corrections.of(listed, LEGACY)).toEqual([]);
    expect(corrections.onAbsent("a:1", 5)).toBe(false);
  });

  test("no deletion exceeds the highest version on the wire", () => {
    const corrections = correctionsWith({ [OURS]: MAX_VERSION_ON_WIRE });
    expect(corrections.of([record(OURS, MAX_VERSION_ON_WIRE)], LEGACY)).toEqual([]);
  });
});

describe("with the legacy protocol alone", () => {
  /** The deleted records that were sent to the legacy peer. */
  function deletionsSentTo(peer: LoneCore, address: string): PeerRecord[] {
    const calls = peer.exchanges.filter((call) => call.address === address);
    return calls.flatMap(({ records }) => records).filter(({ deleted }) => deleted);
  }

  test("a legacy peer that lists a failed native member is corrected after a second failed dial", () => {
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

  test("a legacy peer with a newer record of a failed member is corrected too", () => {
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

  test("a legacy peer is never told that another legacy peer failed", () => {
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

  test("when a legacy peer takes a native member's address, only the others are sent the deletion", () => {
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
