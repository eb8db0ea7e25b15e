import { expect, test } from "vitest";
import { memberDetail } from "../../../../test/support/member-detail.js";
import { keepWhatCounts } from "../../cli/commands/check.js";
import { findingsOf } from "./findings.js";

const HEALTHY = { version: "1", blockedMs: 0, unreachable: [], queues: {}, warningDetails: [] };

test.each([
  [[], []],
  [["PFADD"], [{ check: "redis-refusals", problem: expect.stringContaining("refused PFADD") }]],
])("gossip check counts the recent Redis refusals %j as faults", (redisRefusals, expected) => {
  const report = { ...HEALTHY, askedAt: 0, answeredAt: 0, redisRefusals };
  const examined = new Map([["a:1", { type: "reported", report, sentAt: 0, receivedAt: 0 }]]);
  const agent = { holders: new Set(), failureReasonOf: () => undefined };
  const findings = findingsOf([memberDetail({ address: "a:1" })], examined, undefined, agent);
  const answer = { findings, setup: { notes: [], risks: [] } };
  keepWhatCounts(answer);
  expect(answer.findings).toMatchObject(expected);
});
