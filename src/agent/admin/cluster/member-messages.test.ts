import { expect, test } from "vitest";
import { memberDetail } from "../../../../test/support/member-detail.js";
import { MemberMessages } from "./member-messages.js";

const MEMBER = memberDetail();

test("the admin service reuses the cached protobuf message of an unchanged member", () => {
  const messages = new MemberMessages();
  const [first] = messages.ofList([MEMBER]);
  const [second] = messages.ofList([{ ...MEMBER }]);
  expect(second).toBe(first);
});

test.each([
  ["its info", { version: 2, info: { name: "b" } }],
  ["its status", { status: "failed" }],
  ["only its health", { health: "not-serving" }],
  ["only its reason text", { reason: "most callers fail" }],
  ["its suspected flag", { isSuspected: true }],
  ["its round-trip time", { roundTripMs: 1 }],
  ["its incarnation", { incarnation: 1 }],
  ["its start time", { startedAtMs: 1_001 }],
  ["the time since which it is known", { knownSinceMs: 2_001 }],
] as const)(
  "the admin service rebuilds a member's cached protobuf message when %s changes",
  (_what, change) => {
    const messages = new MemberMessages();
    const [first] = messages.ofList([MEMBER]);
    const [second] = messages.ofList([{ ...MEMBER, ...change }]);
    expect(second).not.toEqual(first);
  },
);

test("the admin service evicts the cached protobuf message of a member that is missing from the member list", () => {
  const messages = new MemberMessages();
  const [first] = messages.ofList([MEMBER]);
  messages.ofList([]);
  const [again] = messages.ofList([MEMBER]);
  expect(again).not.toBe(first);
});
