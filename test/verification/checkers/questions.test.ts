// Tests `QuestionAccount`, the checker for `peer.ask` calls. It must accept the valid outcomes of a call, and report
// all others as violations.

import { expect, test } from "vitest";
import type { FailureReason } from "../../../src/base/core/errors.js";
import type { QuestionReply } from "../../../src/requests/requests.js";
import { QuestionAccount } from "./questions.js";

const ASKER = "10.0.0.1:7946";
const ASKED = "10.0.0.2:7946";

function failed(reason: FailureReason): QuestionReply {
  return { type: "failed", from: ASKED, reason, message: "" };
}

function answered(value: string): QuestionReply {
  return { type: "answered", from: ASKED, value };
}

/**
 * Runs a scenario in which `peer.ask` sends a request to one member, and returns the violations that the checker
 * reports.
 */
function faultsOf(happens: (account: QuestionAccount) => void): string[] {
  const faults: string[] = [];
  const account = new QuestionAccount((message) => faults.push(message));
  account.onAsked(1, ASKER, [ASKED]);
  happens(account);
  return faults;
}

test.each<[string, (account: QuestionAccount) => void]>([
  [
    "the asked member runs its handler and answers",
    (account) => {
      const answer = account.onServed(1, ASKED);
      account.onReply(1, answered(answer));
      account.onEnded(1);
      account.checkEnded();
    },
  ],
  [
    "the asked member refuses without running its handler",
    (account) => account.onReply(1, failed("refused")),
  ],
  [
    "the asked member is reported as failed but still runs its handler",
    (account) => {
      account.onReply(1, failed("member-failed"));
      account.onServed(1, ASKED);
    },
  ],
  [
    "the asker dies before any reply arrives",
    (account) => {
      account.onGivenUp(1);
      account.checkEnded();
    },
  ],
])("the simulator's checker for `peer.ask` calls reports no violation when %s", (_, happens) => {
  expect(faultsOf(happens)).toEqual([]);
});

test.each<[string, RegExp, (account: QuestionAccount) => void]>([
  [
    "a member runs its handler twice for the same question",
    /ran twice/,
    (account) => {
      account.onServed(1, ASKED);
      account.onServed(1, ASKED);
    },
  ],
  [
    "a member runs its handler and is then reported to have refused the question",
    /is said to be "refused"/,
    (account) => {
      account.onServed(1, ASKED);
      account.onReply(1, failed("refused"));
    },
  ],
  [
    "a member runs its handler after it was reported to have no handler",
    /after it was said not to/,
    (account) => {
      account.onReply(1, failed("no-handler"));
      account.onServed(1, ASKED);
    },
  ],
  [
    "a member replies twice to the same question",
    /replied twice/,
    (account) => {
      account.onReply(1, failed("timed-out"));
      account.onReply(1, failed("timed-out"));
    },
  ],
  [
    "a member's answer belongs to another question",
    /is another's/,
    (account) => {
      account.onServed(1, ASKED);
      account.onReply(1, answered("2 at somewhere"));
    },
  ],
  [
    "a handler receives a question that no peer asked",
    /nobody asked/,
    (account) => void account.onServed(2, ASKED),
  ],
  [
    "a question ends without a reply from an asked member",
    /without a reply of 10\.0\.0\.2/,
    (account) => account.onEnded(1),
  ],
  ["a question never ends", /has not ended/, (account) => account.checkEnded()],
])(
  "the simulator's checker for `peer.ask` calls reports a violation when %s",
  (_, expected, happens) => {
    expect(faultsOf(happens).join()).toMatch(expected);
  },
);
