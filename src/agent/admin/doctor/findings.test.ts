import { BLOCKED_REASON } from "gossip/internal/peer.js";
import { expect, test } from "vitest";
import { memberDetail } from "../../../../test/support/member-detail.js";

import { findingsOf } from "./findings.js";

const DAY_MS = 86_400_000;
const LOOP = { address: "a:1", crashes: 3, spanMs: 60_000 };
const HEALTHY = { version: "1", blockedMs: 0, unreachable: [], queues: {}, warningDetails: [] };

/**
 * Returns the findings for three members. `report`, `other` and `third` override the self-reports of `a:1`, `b:1` and
 * `c:1`.
 */
function findingsFor({
  member = {},
  examination = {},
  report = {},
  other = {},
  third = {},
  notJoined,
  holders = [],
}) {
  const addresses = ["a:1", "b:1", "c:1"];
  const examined = [report, other, third].map((part) => {
    const whole = { ...HEALTHY, askedAt: 0, answeredAt: 0, ...part };
    return { type: "reported", report: whole, sentAt: 0, receivedAt: 0 };
  });
  Object.assign(examined[0], examination);
  const members = addresses.map((address) => memberDetail({ address, isSelf: false }));
  members[0] = { ...members[0], ...member };
  const byAddress = new Map(addresses.map((address, index) => [address, examined[index]]));
  const agent = { holders: new Set(holders), failureReasonOf: () => undefined };
  return findingsOf(members, byAddress, notJoined, agent);
}

const found = (faults) =>
  findingsFor(faults).map(({ address, severity, check }) => `${address} ${severity} ${check}`);

const clockAt = (atMs: number) => ({ askedAt: atMs, answeredAt: atMs });

test.each([
  ["warning failed", { member: { status: "failed" } }],
  ["warning health", { member: { health: "not-serving" } }],
  ["critical event-loop", { member: { health: "not-serving", reason: BLOCKED_REASON } }],
  ["critical joined", { member: { isSelf: true }, notJoined: "it has met no member" }],
  ["critical joined", { report: { seeking: "no member has answered" } }],
  ["critical no-answer", { examination: { type: "silent", reason: "timed out" } }],
  ["warning version", { examination: { type: "older" } }],
  ["warning version", { report: { version: "2" } }],
  ["warning one-way", { report: { unreachable: ["b:1"] } }],
  ["critical cut", { report: { unreachable: ["b:1"] }, other: { unreachable: ["a:1"] } }],
  ["warning clock", { report: clockAt(1_000) }],
  ["critical clock", { report: clockAt(-60_000) }],
  ["warning event-loop", { report: { blockedMs: 500 } }],
  [
    "warning event-loop",
    { report: { recentBlocks: { count: 8, totalMs: 2_000, longestMs: 300 } } },
  ],
  ["critical crash-loop", { other: { crashLoops: [LOOP] } }],
  [
    "critical crash-loop",
    { member: { status: "failed" }, other: { crashLoops: [LOOP] }, third: { crashLoops: [LOOP] } },
  ],
  ["warning certificate", { report: { certificateExpiresAt: 6 * DAY_MS } }],
  ["critical certificate", { report: { certificateExpiresAt: DAY_MS - 1 } }],
  ["warning limit", { report: { queues: { members: { length: 8, limit: 10 } } } }],
  ["critical limit", { report: { queues: { members: { length: 10, limit: 10 } } } }],
  ["critical encryption", { report: { exposedAt: "203.0.113.5" } }],
  ["warning keys", { report: { keyIds: ["old"] } }],
  ["warning seeds", { report: { sourceFaults: ["no such file"] } }],
  ["warning lost-state", { report: { losses: [{ message: "lost", at: 0 }] } }],
  [
    "warning warning",
    { report: { warningDetails: [{ problem: "a problem", remedy: "a remedy" }] } },
  ],
])(
  'gossip doctor reports exactly one finding, "%s", for an otherwise healthy cluster with the fault %j',
  (finding, fault) => {
    expect(found(fault)).toEqual([`a:1 ${finding}`]);
  },
);

test.each([
  [
    "a member whose report arrives slowly",
    { report: clockAt(9_000), examination: { receivedAt: 9_000 } },
  ],
  ["a full list of dead members", { report: { queues: { deadMembers: { length: 1, limit: 1 } } } }],
  [
    "a member whose event loop was blocked once for 900 ms",
    { report: { recentBlocks: { count: 1, totalMs: 900, longestMs: 900 } } },
  ],
  ["a member that left", { member: { status: "left" } }],
])("gossip doctor reports no finding for %s", (_, state) => {
  expect(found(state)).toEqual([]);
});

const REFUSED = 'the store "s" has refused writes for lack of room';
const detailed = (warning) => ({ report: { warningDetails: [{ remedy: "", ...warning }] } });

test.each([
  ["a failed member", false, { member: { status: "failed" } }],
  ["a block that is over", false, { report: { blockedMs: 500 } }],
  ["an earlier loss", false, { report: { losses: [{ message: "lost", at: 0 }] } }],
  ["a crash loop", true, { member: { status: "failed" }, other: { crashLoops: [LOOP] } }],
  ["a warning that is marked harmless", false, detailed({ problem: "any", isHarmless: true })],
  ["an unmarked warning, whatever its words,", true, detailed({ problem: REFUSED })],
])("%s fails gossip check: %s", (_, counts, fault) => {
  expect(findingsFor(fault).map(({ harmless }) => !harmless)).toEqual([counts]);
});

test.each([
  ["b:1", ["a:1 warning warning"]],
  ["gone:1", []],
])("a warning that a member cannot reach %s gives the findings %j", (unreachable, findings) => {
  expect(found(detailed({ problem: "any", unreachable }))).toEqual(findings);
});

/**
 * The members' reports for a cluster in which nobody can dial `a:1` or `b:1`, but those two can dial the agent `c:1`.
 */
const UNDIALABLE = {
  report: {
    unreachable: ["b:1"],
    warningDetails: [{ problem: "a:1 cannot reach b:1", remedy: "check", unreachable: "b:1" }],
  },
  other: { unreachable: ["a:1"] },
  third: { unreachable: ["a:1", "b:1"] },
};

test("gossip doctor reports a warning, not a critical finding, for members that can dial out but cannot be dialled, if they hold no store", () => {
  const findings = found({ ...UNDIALABLE, holders: ["c:1"] });
  expect(findings).toEqual(["a:1 warning one-way", "b:1 warning one-way"]);
});

test("gossip doctor reports a critical finding for store holders that cannot dial each other", () => {
  expect(found({ ...UNDIALABLE, holders: ["a:1", "b:1"] })).toContain("a:1 critical cut");
});

test("gossip doctor reports a critical finding for a member that can neither dial nor be dialled", () => {
  const [report, other] = [{ unreachable: ["b:1", "c:1"] }, { unreachable: ["a:1"] }];
  expect(found({ report, other, third: other })).toEqual(["a:1 critical cut", "a:1 critical cut"]);
});

test.each(["live", "failed"])("a %s one-off member causes no finding", (status) => {
  const member = { status, isSelf: true, info: { name: "gossip/one-off" } };
  const warningDetails = [{ problem: "b:1 cannot reach a:1", remedy: "check", unreachable: "a:1" }];
  const other = { unreachable: ["a:1"], crashLoops: [LOOP], warningDetails };
  expect(found({ member, other, notJoined: "it has met no member" })).toEqual([]);
});
