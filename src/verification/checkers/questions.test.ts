// The question account accepts the valid outcomes of a question, and reports the rest.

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
    "it is answered",
    (account) => {
      const answer = account.onServed(1, ASKED);
      account.onReply(1, answered(answer));
      account.onEnded(1);
      account.checkEnded();
    },
  ],
  ["it does not run, and that is said", (account) => account.onReply(1, failed("refused"))],
  [
    "it runs, and its member is dead",
    (account) => {
      account.onReply(1, failed("member-failed"));
      account.onServed(1, ASKED);
    },
  ],
  [
    "its asker is dead",
    (account) => {
      account.onGivenUp(1);
      account.checkEnded();
    },
  ],
])("the checker accepts a question when %s", (_, happens) => {
  expect(faultsOf(happens)).toEqual([]);
});

test.each<[string, RegExp, (account: QuestionAccount) => void]>([
  [
    "it runs twice",
    /ran twice/,
    (account) => {
      account.onServed(1, ASKED);
      account.onServed(1, ASKED);
    },
  ],
  [
    "it runs where it is said not to have",
    /is said to be "refused"/,
    (account) => {
      account.onServed(1, ASKED);
      account.onReply(1, failed("refused"));
    },
  ],
  [
    "it runs after it is said not to",
    /after it was said not to/,
    (account) => {
      account.onReply(1, failed("no-handler"));
      account.onServed(1, ASKED);
    },
  ],
  [
    "there are two replies",
    /replied twice/,
    (account) => {
      account.onReply(1, failed("timed-out"));
      account.onReply(1, failed("timed-out"));
    },
  ],
  [
    "the answer is another's",
    /is another's/,
    (account) => {
      account.onServed(1, ASKED);
      account.onReply(1, answered("2 at somewhere"));
    },
  ],
  ["nobody asked it", /nobody asked/, (account) => void account.onServed(2, ASKED)],
  ["it ends without a reply", /without a reply of 10\.0\.0\.2/, (account) => account.onEnded(1)],
  ["it never ends", /has not ended/, (account) => account.checkEnded()],
])("the checker reports a violation for a question when %s", (_, expected, happens) => {
  expect(faultsOf(happens).join()).toMatch(expected);
});
