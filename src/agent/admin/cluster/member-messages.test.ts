import { expect, test } from "vitest";
import { memberDetail } from "../../../../test/support/member-detail.js";
import { MemberMessages } from "./member-messages.js";

const MEMBER = memberDetail();

test("reuses the cached message of an unchanged member", () => {
  const messages = new MemberMessages();
  const [first] = messages.ofList([MEMBER]);
  const [second] = messages.ofList([{ ...MEMBER }]);
  expect(second).toBe(first);
});

test.each([
  ["its info", { version: 2, info: { name: "b" } }],
  ["its status", { status: "failed" }],
  ["its health alone", { health: "not-serving" }],
  ["its reason alone", { reason: "most callers fail" }],
  ["a suspicion", { isSuspected: true }],
  ["its round trip", { roundTripMs: 1 }],
  ["its incarnation", { incarnation: 1 }],
  ["its start", { startedAtMs: 1_001 }],
  ["our clock", { knownSinceMs: 2_001 }],
] as const)("builds a new message for a member after a change of %s", (_what, change) => {
  const messages = new MemberMessages();
  const [first] = messages.ofList([MEMBER]);
  const [second] = messages.ofList([{ ...MEMBER, ...change }]);
  expect(second).not.toEqual(first);
});

test("evicts the cached message of a member that is missing from the list", () => {
  const messages = new MemberMessages();
  const [first] = messages.ofList([MEMBER]);
  messages.ofList([]);
  const [again] = messages.ofList([MEMBER]);
  expect(again).not.toBe(first);
});
