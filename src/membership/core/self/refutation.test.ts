// Tests when a peer immediately refutes a declaration that it has failed, and when it must wait.

import { expect, test } from "vitest";
import { addressOf, nativeRecord } from "../../../../test/support/native-records.js";
import { DEFAULT_LIMITS } from "../../../base/core/limits.js";
import { NodeCounters } from "../../../base/core/node-counters.js";
import { History } from "../table/history.js";
import { MemberEvents } from "../table/member-events.js";
import { MembershipTable } from "../table/membership-table.js";
import { type ClaimKind, Refutation } from "./refutation.js";

const ME = "10.0.0.1:7946";
const WATCHERS = ["10.0.0.2:7946", "10.0.0.3:7946", "10.0.0.4:7946", "10.0.0.5:7946"] as const;
const [FIRST, SECOND] = WATCHERS;
const STRANGER = "10.0.9.9:7946";
const PERIOD_MS = 1_000;

/** A peer with four watchers, which answer it by default. */
class Subject {
  readonly table = new MembershipTable({
    own: nativeRecord(ME),
    limits: DEFAULT_LIMITS,
    onChange: () => {},
  });
  readonly refutation = new Refutation({
    table: this.table,
    history: new History(() => {}),
    counters: new NodeCounters(),
    health: { score: 0 },
    timing: { probeTimeoutMs: 500 },
    peerStatistics: {
      of: (address) => ({ roundTripMs: WATCHERS.includes(address) ? 1 : undefined }),
    },
    memberEvents: new MemberEvents(() => {}),
    prober: { probe: () => {} },
    rumorSender: { announce: (record) => void this.table.merge(record) },
  });
  #now = 123_456;

  constructor() {
    for (const watcher of WATCHERS) this.table.merge(nativeRecord(watcher));
    this.#pass();
  }

  get isOut(): boolean {
    return this.table.own.status !== "live";
  }

  /** Each of these members misses `count` probes. */
  misses(count: number, ...of: readonly string[]): void {
    for (let index = 0; index < count; index += 1) {
      for (const address of of) this.refutation.onMissed(address, this.#now);
    }
  }

  /** Each of these members answers `count` probes in time. */
  isAnswered(count: number, ...by: readonly string[]): void {
    for (let index = 0; index < count; index += 1) {
      for (const address of by) this.refutation.onTimely(address, this.#now);
    }
  }

  /** Delivers a claim from each of these members that our current incarnation has failed. */
  hears(claimKind: ClaimKind, ...from: readonly string[]): void {
    const claim = { ...this.table.own, status: "failed" as const, expiresAt: 1_000_000 };
    for (const address of from) this.refutation.onClaim(claim, claimKind, address, this.#now);
  }

  /** The number of periods until the peer rejoins, if all further probes are answered in time. */
  periodsOut(): number {
    let periods = 0;
    for (; this.isOut && periods < 1_000; periods += 1) this.#pass();
    return periods;
  }

  #pass(): void {
    this.#now += PERIOD_MS;
    for (const watcher of WATCHERS) this.refutation.onTimely(watcher, this.#now);
    this.refutation.onPeriod(this.#now);
  }
}

test("a peer that receives an unconfirmed report of its own failure refutes it at once", () => {
  const subject = new Subject();
  subject.hears("reported", FIRST, SECOND);
  expect(subject.isOut).toBe(false);
  expect(subject.table.own.incarnation).toBe(1);
});

test.each(["passed", "exchanged"] as const)(
  "a peer whose probes keep going unanswered backs off 0 s, 10 s and 20 s before rejoining after successive confirmed failures (kind of first failure claim: %s)",
  (claimKind) => {
    const subject = new Subject();
    subject.misses(1, ...WATCHERS);
    subject.hears(claimKind, FIRST, SECOND);
    expect(subject.periodsOut()).toBeLessThanOrEqual(1);
    subject.misses(1, ...WATCHERS);
    subject.hears("passed", FIRST, SECOND);
    expect(subject.periodsOut()).toBe(11);
    subject.misses(1, ...WATCHERS);
    subject.hears("passed", FIRST, SECOND);
    expect(subject.periodsOut()).toBe(21);
  },
);

test.each([
  ["its own probes were all answered, as after a stall", []],
  [
    "the members that missed its probes have since raised their incarnations, as happens after a split",
    WATCHERS.slice(1),
  ],
] as const)(
  "a peer that is repeatedly declared failed rejoins without a back-off if %s",
  (_, silent) => {
    const subject = new Subject();
    for (let count = 0; count < 5; count += 1) {
      subject.isAnswered(2, FIRST);
      subject.misses(4, ...silent);
      for (const address of silent) {
        subject.table.merge({ ...nativeRecord(address), incarnation: count + 1 });
      }
      subject.hears("passed", FIRST, SECOND);
      expect(subject.periodsOut()).toBeLessThanOrEqual(1);
    }
  },
);

test.each([
  ["a single watcher", [FIRST, FIRST]],
  ["one watcher and an unlisted peer", [FIRST, STRANGER]],
] as const)(
  "a peer that is declared failed by only %s rejoins without a back-off, even when that is repeated",
  (_, from) => {
    const subject = new Subject();
    for (let count = 0; count < 5; count += 1) {
      subject.isAnswered(2, ...WATCHERS);
      subject.misses(1, ...WATCHERS);
      subject.hears("passed", ...from);
      expect(subject.isOut).toBe(true);
      expect(subject.periodsOut()).toBeLessThanOrEqual(1);
    }
  },
);

test("an unconfirmed report of a peer's failure lengthens the peer's back-off after its next failure, if most members have missed its probes", () => {
  const subject = new Subject();
  subject.misses(2, ...WATCHERS);
  subject.hears("reported", FIRST);
  // The peer rejoins immediately, but the failure is counted, as the back-off after the next failure shows.
  expect(subject.isOut).toBe(false);
  subject.hears("passed", FIRST, SECOND);
  expect(subject.periodsOut()).toBe(11);
});

test.each([
  ["three of four miss them: lengthened", 3, 3, 11],
  ["two of four miss them: not lengthened", 2, 3, 1],
  ["one of four misses 32 probes: not lengthened", 1, 32, 1],
] as const)(
  "a peer lengthens its rejoin back-off after an unconfirmed report of its own failure only if most members miss its probes (%s)",
  (_, silent, times, periods) => {
    const subject = new Subject();
    subject.misses(times, ...WATCHERS.slice(0, silent));
    subject.hears("reported", FIRST);
    subject.hears("passed", FIRST, SECOND);
    expect(subject.periodsOut()).toBe(periods);
  },
);

test("a peer that calculates its rejoin back-off counts a member as unresponsive only if that member missed more than half of its probes", () => {
  for (const [missed, periods] of [
    [4, 11],
    [3, 1],
  ] as const) {
    const subject = new Subject();
    subject.isAnswered(2, ...WATCHERS);
    subject.misses(missed, ...WATCHERS);
    subject.hears("reported", FIRST);
    subject.hears("passed", FIRST, SECOND);
    expect(subject.periodsOut()).toBe(periods);
  }
});

test("a peer that is reported as failed bases its back-off before rejoining on the outcomes of only its latest 32 probes", () => {
  for (const [answered, periods] of [
    [5, 1],
    [3, 11],
  ] as const) {
    const subject = new Subject();
    subject.misses(8, ...WATCHERS);
    subject.isAnswered(answered, ...WATCHERS);
    subject.hears("reported", FIRST);
    subject.hears("passed", FIRST, SECOND);
    expect(subject.periodsOut()).toBe(periods);
  }
});

test.each([
  [
    "a peer that is declared failed during intermittent packet loss rejoins only after its probes have been answered on time for three seconds",
    3,
    4,
  ],
  [
    "a peer that is declared failed after a single network outage rejoins within one ping period",
    1,
    1,
  ],
])("%s", (_, turns, periods) => {
  const subject = new Subject();
  for (let turn = 0; turn < turns; turn += 1) {
    subject.misses(6 / turns, ...WATCHERS);
    subject.isAnswered(1, FIRST);
  }
  subject.hears("passed", FIRST, SECOND);
  expect(subject.periodsOut()).toBe(periods);
});

test("a peer that was declared failed needs acks from most of its watchers to rejoin, and not from other members, if those watchers have answered it before", () => {
  const subject = new Subject();
  subject.hears("passed", FIRST, SECOND);
  subject.isAnswered(10, FIRST);
  for (let index = 10; index < 20; index += 1) subject.isAnswered(1, addressOf(index));
  expect(subject.isOut).toBe(true);
  subject.isAnswered(1, SECOND);
  subject.isAnswered(1, WATCHERS[2]);
  expect(subject.isOut).toBe(false);
});

test("a peer that was declared failed still rejoins within one ping period if most listed members have never answered it", () => {
  const subject = new Subject();
  for (let index = 0; index < 60; index += 1) subject.table.merge(nativeRecord(addressOf(index)));
  subject.hears("passed", FIRST, SECOND);
  expect(subject.isOut).toBe(true);
  expect(subject.periodsOut()).toBeLessThanOrEqual(1);
});

test.each([
  ["only one member misses two of its probes", 2, [FIRST]],
  ["only unlisted members miss its probes", 10, [STRANGER, "10.0.9.8:7946", "10.0.9.7:7946"]],
] as const)(
  "a peer does not lengthen its rejoin back-off after an unconfirmed report of its own failure if %s",
  (_, count, of) => {
    const subject = new Subject();
    subject.misses(count, ...of);
    subject.hears("reported", FIRST);
    subject.hears("passed", FIRST, SECOND);
    expect(subject.periodsOut()).toBeLessThanOrEqual(1);
  },
);

test("a peer does not treat a report of its own failure as confirmed by watchers that still list the peer as live", () => {
  const subject = new Subject();
  const { own } = subject.table;
  subject.hears("reported", FIRST);
  for (const watcher of WATCHERS) subject.refutation.onClaim(own, "exchanged", watcher, 124_456);
  subject.hears("passed", FIRST, SECOND);
  expect(subject.periodsOut()).toBeLessThanOrEqual(1);
});
