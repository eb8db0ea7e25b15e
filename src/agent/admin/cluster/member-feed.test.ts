import type { MemberDetail } from "gossip/internal/peer.js";
import { expect, test, vi } from "vitest";
import { useFakeTimers } from "../../../../test/sockets/transport/fake-timers.js";
import { memberDetail } from "../../../../test/support/member-detail.js";
import { MemberFeed } from "./member-feed.js";

const MAX_PART_BYTES = 262_144;
/** The estimated size of a member, excluding its name. */
const MEMBER_BYTES = 200;
const NEVER = new AbortController().signal;

const LIMITS = { maxLoggedChanges: 10, refreshPeriodMs: 1_000 };

function member(number: number, nameBytes = 0): MemberDetail {
  return memberDetail({
    address: `10.0.0.${number}:7946`,
    info: { name: "x".repeat(nameBytes) },
  });
}

function feedOf(members: readonly MemberDetail[]): MemberFeed {
  const detail = (address: string) => members.find((each) => each.address === address);
  return new MemberFeed({ details: () => members, detail }, "e", LIMITS);
}

test.each([
  [0, true],
  [1, false],
])(
  "a WatchMembers snapshot is split only if it exceeds the response size limit (%i bytes over, single response: %s)",
  async (more, isOne) => {
    const half = MAX_PART_BYTES / 2 - MEMBER_BYTES;
    const feed = feedOf([member(1, half), member(2, half + more)]);
    const { value } = await feed.watch("", NEVER).next();
    expect(value?.kind).toMatchObject({ case: "snapshot", value: { first: true, last: isOne } });
    expect(value?.kind.value?.members).toHaveLength(isOne ? 2 : 1);
  },
);

test("the admin service polls the member list every refreshPeriodMs while a client watches it, and stops when the client disconnects", () => {
  useFakeTimers();
  const members = vi.fn(() => []);
  const feed = new MemberFeed({ details: members, detail: () => undefined }, "e", LIMITS);
  const gone = new AbortController();
  void feed.watch("", gone.signal).next();
  expect(members).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(LIMITS.refreshPeriodMs - 1);
  expect(members).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(1);
  expect(members).toHaveBeenCalledTimes(2);
  gone.abort();
  vi.advanceTimersByTime(10 * LIMITS.refreshPeriodMs);
  expect(members).toHaveBeenCalledTimes(2);
});

test("a filtered WatchMembers stream reports a removal when a member stops matching, and ignores members that never matched", async () => {
  const [alice, bob] = [member(1, 1), member(2, 1)];
  const members = [alice, bob];
  const feed = feedOf(members);
  const isNamed = ({ info }: MemberDetail): boolean => info.name !== "";
  const answers = feed.watch("", NEVER, isNamed);
  const isAlice = { address: alice.address };
  expect((await answers.next()).value?.kind.value?.members).toMatchObject([isAlice, {}]);

  const next = answers.next();
  members.push(member(3));
  feed.refresh();
  members[0] = { ...member(1), version: 2 };
  feed.refresh();
  const changes = { members: [], removed: [alice.address] };
  expect((await next).value?.kind).toMatchObject({ case: "changes", value: changes });
});
