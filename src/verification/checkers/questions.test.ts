// Tests the checker for questions (`QuestionAccount`): it accepts the valid outcomes of a question, and reports all
// others as violations.

import { expect, test } from "vitest";
import type { FailureReason } from "../../base/core/errors.js";
import type { QuestionReply } from "../../requests/requests.js";
import { QuestionAccount } from "./questions.js";

const ASKER = "10.0.0.1:7946";
const ASKED = "10.0.0.2:7946";

function failed(reason: FailureReason): QuestionReply {
  return { type: "failed", from: ASKED, reason, message: "" };
}

function answered(value: string): QuestionReply {
  return { type: "answered", from: ASKED, value };
}

/** Runs a scenario for a question to one member, and returns the violations. */
function faultsOf(happens: (account: QuestionAccount) => void): string[] {
  const faults: string[] = [];
  const account = new QuestionAccount((message) => faults.push(message));
  account.onAsked(1, ASKER, [ASKED]);
  happens(account);
  return faults;
}

test.each<[string, (account: QuestionAccount) => void]>([
  [
    "the asked member runs it and answers",
    (account) => {
      const answer = account.onServed(1, ASKED);
      account.onReply(1, answered(answer));
      account.onEnded(1);
      account.checkEnded();
    },
  ],
  [
    "the asked member refuses it and does not run it",
    (account) => account.onReply(1, failed("refused")),
  ],
  [
    "it runs at a member that was reported as failed",
    (account) => {
      account.onReply(1, failed("member-failed"));
      account.onServed(1, ASKED);
    },
  ],
  [
    "it gets no reply because its asker has died",
    (account) => {
      account.onGivenUp(1);
      account.checkEnded();
    },
  ],
])("the simulation's checker accepts a question when %s", (_, happens) => {
  expect(faultsOf(happens)).toEqual([]);
});

test.each<[string, RegExp, (account: QuestionAccount) => void]>([
  [
    "it runs twice at the same member",
    /ran twice/,
    (account) => {
      account.onServed(1, ASKED);
      account.onServed(1, ASKED);
    },
  ],
  [
    "it runs at a member that is then reported to have refused it",
    /is said to be "refused"/,
    (account) => {
      account.onServed(1, ASKED);
      account.onReply(1, failed("refused"));
    },
  ],
  [
    "it runs at a member that was reported to have no handler for it",
    /after it was said not to/,
    (account) => {
      account.onReply(1, failed("no-handler"));
      account.onServed(1, ASKED);
    },
  ],
  [
    "the same member replies twice",
    /replied twice/,
    (account) => {
      account.onReply(1, failed("timed-out"));
      account.onReply(1, failed("timed-out"));
    },
  ],
  [
    "the answer belongs to another question",
    /is another's/,
    (account) => {
      account.onServed(1, ASKED);
      account.onReply(1, answered("2 at somewhere"));
    },
  ],
  [
    "a handler runs it although no peer asked it",
    /nobody asked/,
    (account) => void account.onServed(2, ASKED),
  ],
  [
    "it ends without a reply from an asked member",
    /without a reply of 10\.0\.0\.2/,
    (account) => account.onEnded(1),
  ],
  ["it never ends", /has not ended/, (account) => account.checkEnded()],
])(
  "the simulation's checker reports a violation for a question when %s",
  (_, expected, happens) => {
    expect(faultsOf(happens).join()).toMatch(expected);
  },
);
