// Tests that the claim protocol keeps a shard open at no more than one member. Each test runs one real member with one
// shard, and simulates the other members' registry entries.

import { expect, test, vi } from "vitest";
import { ShardClaims } from "./shard-claims.js";
import { ShardDirectory } from "./shard-directory.js";
import {
  CANDIDATES_TABLE,
  CLAIMS_TABLE,
  type Claim,
  claimKey,
  encodeCandidacy,
  encodeClaim,
} from "./shard-entries.js";

const GROUP = "shards/notes";
const STATE = Uint8Array.of(1);
const NEXT = { address: "next", id: 1 };

/** Creates a member that has claimed the shard and is waiting for the confirmation. */
function claimant(placement?) {
  const observers = new Map();
  const confirmations = [];
  const directory = new ShardDirectory(
    { observe: (table, observer) => observers.set(table, observer) },
    (_group, shard) => claims.onChanged(shard),
  );
  const write = (owner, table, key, value?) => observers.get(table)(key, owner, value, 0);
  const calls = {
    open: vi.fn(),
    close: vi.fn(),
    fetch: vi.fn(() => () => {}),
    onStateLost: vi.fn(),
  };
  const claims = new ShardClaims({
    ...calls,
    address: "own",
    group: GROUP,
    count: 1,
    directory,
    placement,
    timeoutMs: 1_000,
    isMerging: false,
    registry: {
      set: (table, key, value) => write("own", table, key, value),
      delete: (table, key) => write("own", table, key),
      confirm: (onDone) => confirmations.push(onDone),
    },
    wake() {},
    origin: () => ({ atMs: 100, isMajority: false }),
    graceEndMs: () => 0,
  });
  const update = () => claims.update({ isJoined: true, mayTakeOver: true, weight: 1 }, 0);
  const confirm = () => {
    update();
    confirmations.shift()?.();
    update();
  };
  const other = (address: string, weight: number, claim?: Partial<Claim>) => {
    const candidacy = { count: 1, weight, reserveWeight: 0, isAdmitted: true };
    write(address, CANDIDATES_TABLE, GROUP, encodeCandidacy(candidacy));
    write(address, CLAIMS_TABLE, claimKey(GROUP, 0), claim && encodeClaim({ id: 1, ...claim }));
    update();
  };
  confirm();
  return { ...calls, claims, confirm, other, own: () => directory.claimsOf(GROUP, 0).get("own") };
}

function holder() {
  const member = claimant();
  member.confirm();
  member.claims.onOpened(0, 0);
  return member;
}

/** Creates a holder that has sent the shard's complete state to its successor. */
function giver() {
  const member = holder();
  member.other("next", 1e6, { state: "wanted" });
  expect(member.claims.offer(0, NEXT, 0)).toBe("pending");
  member.claims.onClosed(0, STATE, 0);
  expect(member.claims.offer(0, NEXT, 0)).toMatchObject({ state: STATE });
  member.claims.onGiven(0, NEXT);
  member.confirm();
  return member;
}

test("a member opens a shard only after the other members have confirmed its claim", () => {
  const { own, open, confirm } = claimant();
  expect([own().state, open.mock.calls]).toEqual(["wanted", []]);
  confirm();
  expect(open.mock.calls).toEqual([[0, undefined]]);
});

test.each(["wanted", "opening", "open", "failed", "moving"])(
  "a member does not open a shard with empty state while another member has a claim to it in the state %s",
  (state) => {
    const { other, open, confirm } = claimant();
    other("rival", 0, { state });
    confirm();
    expect(open).not.toHaveBeenCalled();
  },
);

test("after a stall, a member does not open a shard until the other members have confirmed its claim afresh", () => {
  const { claims, open, confirm } = claimant();
  claims.onStall();
  confirm();
  expect(open).not.toHaveBeenCalled();
  confirm();
  expect(open).toHaveBeenCalled();
});

test("a shard that opens with empty state gets a later creation timestamp than its previous copy, even if the local clock is behind", () => {
  const { other, own, confirm } = claimant();
  other("last", 0, { state: "open", origin: { atMs: 500, isMajority: false } });
  other("last", 0);
  confirm();
  expect(own().origin.atMs).toBeGreaterThan(500);
});

test("a holder refuses to hand over a shard to a member that is not its next holder, or that presents a stale claim id", () => {
  const { claims, other } = holder();
  other("next", 0, { state: "wanted" });
  expect(claims.offer(0, NEXT, 0)).toBe("refused");
  other("next", 1e6, { state: "wanted", id: 2 });
  expect([claims.offer(0, NEXT, 0), claims.isOpen(0)]).toEqual(["refused", true]);
});

test("after a stall, a holder neither serves nor hands over its shard until its claim is confirmed again", () => {
  const { claims, other, confirm } = holder();
  claims.onStall();
  other("next", 1e6, { state: "wanted" });
  expect([claims.isPaused(0), claims.offer(0, NEXT, 0)]).toEqual([true, "refused"]);
  confirm();
  expect([claims.isPaused(0), claims.offer(0, NEXT, 0)]).toEqual([false, "pending"]);
});

test("a holder pauses its shard immediately when it loses a conflict with another holder, and closes the shard only after other members confirm the conflict", () => {
  const { claims, other, close, confirm } = holder();
  other("next", 1e6, { state: "wanted" });
  other("rival", 1, { state: "open", origin: { atMs: 1, isMajority: false } });
  expect([claims.isPaused(0), claims.offer(0, NEXT, 0), close.mock.calls]).toEqual([
    true,
    "refused",
    [],
  ]);
  confirm();
  expect(close.mock.calls).toEqual([[0, "conflict"]]);
});

test("a member that has handed over a shard's state keeps its claim until the next holder starts to open the shard", () => {
  const { other, own, onStateLost } = giver();
  expect(own().state).toBe("moving");
  other("next", 1e6, { state: "opening" });
  expect([own(), onStateLost.mock.calls]).toEqual([undefined, []]);
});

test("a holder gives a shard's state to only one member, and reports the state as lost if that member's claim disappears", () => {
  const { claims, other, onStateLost } = giver();
  other("third", 1e12, { state: "wanted" });
  expect(claims.offer(0, { address: "third", id: 1 }, 0)).toBe("refused");
  other("next", 0);
  expect(onStateLost).toHaveBeenCalledOnce();
});

const naming = (successor) => ({
  targetOf: () => "own",
  successorOf: () => successor,
  hasData: () => true,
});

test("a holder's chosen successor fetches the shard without waiting for other members to confirm its claim, but not while a third member also claims the shard", () => {
  const member = claimant(naming("own"));
  member.other("third", 1, { state: "wanted" });
  member.other("holder", 1, { state: "open" });
  expect(member.fetch).not.toHaveBeenCalled();
  member.other("third", 1);
  expect(member.fetch).toHaveBeenCalledOnce();
});

test("a holder keeps its shard open and postpones the handover if its chosen successor requests the state before the successor's claim arrives", () => {
  const { claims, confirm } = claimant(naming("next"));
  confirm();
  claims.onOpened(0, 0);
  expect(claims.offer(0, { address: "third", id: 1 }, 0)).toBe("refused");
  expect([claims.offer(0, NEXT, 0), claims.isOpen(0)]).toEqual(["pending", true]);
});

test("a new holder ignores the previous holder's leftover claim to the shard, but treats a renewed claim by that member as a conflict", () => {
  const { claims, other, confirm, close } = claimant();
  const claim = { state: "open", origin: { atMs: 50, isMajority: false } };
  other("giver", 0, claim);
  confirm();
  claims.onFetched(0, STATE, 0);
  claims.onOpened(0, 0);
  other("giver", 1e6, claim);
  confirm();
  expect([claims.isPaused(0), close.mock.calls]).toEqual([false, []]);
  other("giver", 1e6);
  other("giver", 1e6, claim);
  confirm();
  expect(close.mock.calls).toEqual([[0, "conflict"]]);
});
