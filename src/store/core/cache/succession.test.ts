import { expect, test, vi } from "vitest";
import { Timers } from "../model/timers.js";
import { LEASE_WAIT_MS } from "./leases.js";
import { Succession } from "./succession.js";

const OPEN = { state: "open" };
const ADMITTED = { isAdmitted: true, isStalled: false };

/**
 * Creates a test fixture in which the local member has shard 1 open, and is about to take over shard 0 from the member
 * "rival". The member "caller" only calls the store, and holds no shards.
 */
function rig() {
  const claims = [new Map([["rival", OPEN]]), new Map([["own", OPEN]])];
  const live = new Set(["rival", "other", "caller"]);
  const directory = {
    candidates: new Map(["own", "rival", "other"].map((address) => [address, ADMITTED])),
    journals: new Map(),
    copies: new Map(),
    excluded: new Set(),
    givers: [],
    isReplaceable: true,
    isAdmitted: (address) => directory.candidates.get(address)?.isAdmitted === true,
    claimsOf: (shard) => claims[shard],
    copiesOf: (shard) => (shard === 1 ? directory.copies : new Map()),
    giversTo: () => directory.givers,
    replacedHoldersOf: (shard) =>
      claims[shard].size > 1 && directory.givers.length === 0 ? ["rival"] : [],
  };
  const requests = new Set();
  const statusOf = (address) => (live.has(address) ? "live" : "failed");
  const context = {
    directory,
    shardCount: 2,
    timers: new Timers(),
    mesh: { blocked: new Set(), membership: { address: "own", liveMembers: () => live, statusOf } },
    hasCrashed: () => false,
    missesMembers: vi.fn(() => false),
    confirm: (onDone, _now, skips) => {
      const request = { onDone, skips };
      requests.add(request);
      return () => requests.delete(request);
    },
  };
  const onEnded = vi.fn();
  const succession = new Succession(context, onEnded);
  const setClaim = (address, claim, now, shard = 0) => {
    if (claim === undefined) claims[shard].delete(address);
    else claims[shard].set(address, claim);
    succession.onClaimChanged(shard, now);
  };
  /**
   * Completes the pending requests to confirm this member's claims. A request stays pending if it needs an answer from
   * the `silent` member.
   */
  const answer = (now, silent?) => {
    for (const request of [...requests]) {
      if (silent !== undefined && request.skips?.(silent) !== true) continue;
      requests.delete(request);
      request.onDone(now);
    }
  };
  return {
    ...{ context, directory, live, requests, succession, onEnded, setClaim, answer },
    /**
     * Completes the confirmation of the local member's claim, and then opens shard 0 at that member. The `silent`
     * member, if given, does not answer the confirmation.
     */
    open(now, silent?) {
      succession.confirm(() => {}, now);
      answer(now, silent);
      setClaim("own", OPEN, now);
      succession.onOpened(0, now);
    },
    failRival(now) {
      live.delete("rival");
      directory.candidates.delete("rival");
      setClaim("rival", undefined, now);
    },
    isWaitingAt(now) {
      if (now >= context.timers.nextAtMs) context.timers.fire(now);
      return succession.isWaiting(0);
    },
    isConfirmedWithout(silent) {
      const onDone = vi.fn();
      succession.confirm(onDone, 0);
      answer(0, silent);
      return onDone.mock.calls.length > 0;
    },
  };
}

test("a member that has taken over a shard delays serving until one lease period after the other holders have confirmed its claim", () => {
  const { open, answer, isWaitingAt, onEnded } = rig();
  open(0);
  expect(isWaitingAt(5_000)).toBe(true);
  answer(5_000);
  const endMs = 5_000 + LEASE_WAIT_MS;
  expect([isWaitingAt(endMs - 1), isWaitingAt(endMs)]).toEqual([true, false]);
  expect(onEnded).toHaveBeenLastCalledWith(0);
});

test("a shard's new holder delays serving by a second lease period if a client with a near cache has not acknowledged the take-over", () => {
  const { open, answer, isWaitingAt, succession } = rig();
  open(0, "caller");
  answer(0, "caller");
  expect(succession.awaitsCallers(0)).toBe(false);
  expect([isWaitingAt(LEASE_WAIT_MS), succession.awaitsCallers(0)]).toEqual([true, true]);
  expect(isWaitingAt(2 * LEASE_WAIT_MS - 1)).toBe(true);
  expect(isWaitingAt(2 * LEASE_WAIT_MS)).toBe(false);
});

test("a shard's new holder delays serving until both the old holder and clients with a near cache can no longer serve stale reads", () => {
  const { open, answer, isWaitingAt, setClaim } = rig();
  open(0, "caller");
  answer(10);
  expect(isWaitingAt(10)).toBe(true);
  setClaim("rival", undefined, 20);
  expect(isWaitingAt(20)).toBe(false);

  const late = rig();
  late.open(0, "caller");
  late.answer(0, "caller");
  expect(late.isWaitingAt(LEASE_WAIT_MS)).toBe(true);
  late.answer(LEASE_WAIT_MS + 1);
  expect(late.isWaitingAt(LEASE_WAIT_MS + 1)).toBe(false);
});

test("a shard's new holder delays serving if a client with a near cache has acknowledged only an earlier claim, and not this take-over", () => {
  const { succession, requests, open, failRival, context } = rig();
  context.hasCrashed = () => true;
  succession.confirm(() => {}, 0);
  const earlier = [...requests];
  failRival(0);
  open(0, "caller");
  for (const request of earlier) if (requests.has(request)) request.onDone(1);
  expect(succession.isWaiting(0)).toBe(true);
});

test.each([
  ["closes the shard", ({ setClaim }) => setClaim("rival", undefined, 100)],
  [
    "turns out to have crashed",
    ({ failRival, succession }) => {
      failRival(50);
      succession.onCrashed("rival", 100);
    },
  ],
])(
  "after a shard's old holder %s, the new holder waits only one lease period for an unresponsive client with a near cache",
  (_, endRival) => {
    const world = rig();
    world.open(0, "caller");
    endRival(world);
    expect(world.isWaitingAt(100 + LEASE_WAIT_MS - 1)).toBe(true);
    expect(world.isWaitingAt(100 + LEASE_WAIT_MS)).toBe(false);
    expect(world.requests.size, "only the callers are still asked").toBe(1);
  },
);

test.each([
  ["a failed holder that may still be running", { hasCrashed: false, openAtMs: 2_999 }, true],
  ["a holder that has crashed", { hasCrashed: true, openAtMs: 0 }, false],
  ["a holder that failed three seconds ago", { hasCrashed: false, openAtMs: 3_000 }, false],
])(
  "a shard's new holder waits for a failed holder only if the failed holder could still answer reads (taken over from %s, %j, waits: %s)",
  (_, { hasCrashed, openAtMs }, waits) => {
    const { context, failRival, open, succession } = rig();
    context.hasCrashed = () => hasCrashed;
    failRival(0);
    open(openAtMs);
    expect(succession.isWaiting(0)).toBe(waits);
  },
);

test("the crash of an unrelated member does not end a new holder's wait for the failed previous holder", () => {
  const { failRival, open, succession } = rig();
  failRival(0);
  open(0);
  succession.onCrashed("other", 1);
  expect(succession.isWaiting(0)).toBe(true);
});

test.each([
  [[], false],
  [["rival"], true],
])(
  "after a shard hand-over, the new holder waits for an unresponsive store client only if the old holder was excluded for being blocked (excluded: %j, waits: %s)",
  (excluded, waits) => {
    const { directory, open, succession } = rig();
    Object.assign(directory, { givers: ["rival"], excluded: new Set(excluded) });
    open(0, "caller");
    expect(succession.isWaiting(0)).toBe(waits);
  },
);

test("mayBeReplaced is true for a member whose shard a new holder has also opened, and for a member that is not a holder", () => {
  const { open, setClaim, succession } = rig();
  const replaced = () => ["rival", "other", "gone"].filter((at) => succession.mayBeReplaced(at));
  open(0);
  expect(replaced()).toEqual(["rival", "gone"]);
  setClaim("rival", undefined, 1);
  expect(replaced()).toEqual(["gone"]);
});

test("confirming a shard claim needs an answer from the store's other holders, but normally not from a member that only calls the store", () => {
  expect(["caller", "other"].map((at) => rig().isConfirmedWithout(at))).toEqual([true, false]);
});

const setOwn = (flags) => (world) =>
  world.directory.candidates.set("own", { ...ADMITTED, ...flags });

test.each([
  ["the non-holder has a copy of a shard", ({ directory }) => directory.copies.set("caller", {})],
  ["the non-holder has a journal", ({ directory }) => directory.journals.set("caller", "")],
  ["the claiming holder is new", setOwn({ isAdmitted: false })],
  ["the claiming holder has stalled", setOwn({ isStalled: true })],
  [
    "the claiming holder has no open shard",
    ({ setClaim }) => setClaim("own", { state: "wanted" }, 0, 1),
  ],
])(
  "confirming a shard claim also needs an answer from a member that only calls the store (a non-holder) if %s",
  (_, change) => {
    const world = rig();
    change(world);
    expect(world.isConfirmedWithout("caller")).toBe(false);
  },
);

test.each([
  ["until it lists the missing members", 200, false],
  ["for three seconds at most", 3_000, true],
])(
  "after a stall, a store holder that sees no other holder and has an incomplete member list keeps reconfirming its shard claims %s",
  (_, endMs, missesAtEnd) => {
    const { context, directory, succession, answer } = rig();
    const onDone = vi.fn();
    directory.candidates = new Map([["own", { ...ADMITTED, isStalled: true }]]);
    context.missesMembers.mockReturnValue(true);
    succession.confirm(onDone, 0);
    answer(endMs - 1);
    context.missesMembers.mockReturnValue(missesAtEnd);
    answer(endMs);
    expect(onDone.mock.calls).toEqual([[endMs]]);
  },
);
