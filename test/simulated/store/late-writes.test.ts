// Tests writes whose first attempt is delayed until the caller has turned to another holder.

import { expect, test, vi } from "vitest";
import { StoreNet } from "../../support/store/net.js";

function netWithDelays() {
  const net = new StoreNet(2);
  net.caller.run("set", "other", { value: 1 });
  net.showsDelays = true;
  return net;
}

/** The caller excludes the holder, which does not learn of it. Their link stays open. */
function turnAway(net, caller) {
  const { directory } = caller;
  directory.setExclusion({ excluded: new Set([caller.claim.address]) });
  caller.follow({ address: "elsewhere:1", id: 99, state: "open" });
  net.update();
}

test.each([
  ["has called before", (net) => net.caller],
  ["makes its first call", (net) => net.start({ hold: false })],
])("a holder drops a delayed write that was withdrawn by a caller that %s", (_, callerIn) => {
  const net = netWithDelays();
  const { holder } = net;
  const caller = callerIn(net);
  caller.call("set", "k", { value: 1 });
  net.runFor(3_000, () => false);
  turnAway(net, caller);
  net.settle();
  expect(holder.run("get", "k")).toBeUndefined();
});

test("a write that has waited at its holder does not run while the caller is out of reach", () => {
  const net = netWithDelays();
  const { holder, caller } = net;
  holder.isPaused = true;
  const write = caller.call("set", "k", { value: 1 });
  net.runFor(3_000);
  holder.isPaused = false;
  net.runFor(200, (_, { from }) => from !== caller);
  expect(holder.copy.records.get("k")).toBeUndefined();
  net.settle();
  expect(write.result.outcome).toBe("done");
});

test("late writes complete in order, although the caller's acknowledgement is stuck behind later calls", () => {
  const net = netWithDelays();
  const writes = [1, 2, 3].map(() => net.caller.call("increment", "k", { value: 1 }));
  net.runFor(3_000, () => false);
  net.runFor(700, ({ kind }, { from }) => kind !== "ack" || from !== net.caller);
  expect(writes.map(({ result }) => result?.value.slice(1))).toEqual(["1", "2", "3"]);
});

test("a holder does not take its own stall for a caller that is out of reach", () => {
  const net = netWithDelays();
  const { holder, caller } = net;
  holder.isPaused = true;
  const write = caller.call("set", "k", { value: 1 });
  net.runFor(50);
  net.skip(3_000);
  holder.isPaused = false;
  net.runFor(200, (_, { from }) => from !== caller);
  expect(write.result?.outcome).toBe("done");
});

test("a write that only its holder's stall has delayed runs at once", () => {
  const net = netWithDelays();
  const write = net.caller.call("set", "k", { value: 1 });
  net.skip(3_000);
  while (net.deliver(({ kind }, { from }) => kind !== "ack" || from !== net.caller));
  expect(write.result?.outcome).toBe("done");
});

/**
 * Leaves a write pending at a holder. The holder has not heard from the caller for seconds, and has asked it for an
 * acknowledgement.
 */
function writeOfUnreachableCaller(beforeAsking = () => {}) {
  const net = netWithDelays();
  const { holder, caller } = net;
  holder.isPaused = true;
  caller.call("set", "k", { value: 1 });
  net.runFor(50);
  beforeAsking(caller);
  net.runFor(3_000, (_, { from }) => from !== caller);
  holder.isPaused = false;
  return { net, holder, caller };
}

test("a stale frame from a caller that was unreachable does not let its withdrawn write run", () => {
  const { net, holder, caller } = writeOfUnreachableCaller((each) => each.call("get", "other"));
  net.runFor(200, (_, { from, to }) => from !== caller && to !== caller);
  turnAway(net, caller);
  expect(net.deliver((_, { from, to }) => from === caller && to === holder)).toBe(true);
  net.runFor(200, (_, { from }) => from !== caller);
  net.settle();
  expect(holder.run("get", "k")).toBeUndefined();
});

test("a delayed acknowledgement that arrives just before the withdrawal does not let the write run", () => {
  const { net, holder, caller } = writeOfUnreachableCaller();
  net.runFor(3_000, (_, { from }) => from !== caller);
  turnAway(net, caller);
  expect(net.deliver(({ kind }, { to }) => kind === "ack" && to === holder)).toBe(true);
  net.runFor(200, (_, { from }) => from !== caller);
  net.settle();
  expect(holder.run("get", "k")).toBeUndefined();
});

test("a write runs after the second acknowledgement, even if that is delayed too", () => {
  const { net, holder, caller } = writeOfUnreachableCaller();
  for (const delayMs of [2_000, 4_000]) {
    net.runFor(delayMs, (_, { from }) => from !== caller);
    expect(holder.copy.records.get("k")).toBeUndefined();
    while (net.deliver(({ kind }, { from }) => kind === "ack" && from === caller));
  }
  net.runFor(200, (_, { from }) => from !== caller);
  expect(holder.copy.records.get("k")).toBeDefined();
});

test("a withdrawal does not overtake a call that is still being batched", () => {
  const net = netWithDelays();
  const { holder, caller } = net;
  const update = vi.spyOn(net, "update").mockReturnValue();
  caller.call("set", "k", { value: 1 });
  turnAway(net, caller);
  update.mockRestore();
  net.update();
  net.runFor(3_000, () => false);
  net.settle();
  expect(holder.run("get", "k")).toBeUndefined();
});

test.each([
  ["is excluded", 1, ({ address }, each) => each.setExclusion({ excluded: new Set([address]) })],
  [
    "is no longer listed",
    1,
    (_, each) => vi.spyOn(each, "holders", "get").mockReturnValue(new Map()),
  ],
  [
    "still claims the shard",
    1,
    ({ claim }, each) => vi.spyOn(each, "claimOf").mockReturnValue(claim),
  ],
  ["has closed the shard itself", 0, () => {}],
])(
  "if a caller switches holders and the old holder %s, the caller sends it %i withdrawals",
  (_, count, change) => {
    const net = netWithDelays();
    const { holder, caller } = net;
    for (const key of ["a", "b"]) caller.call("set", key, { value: 1 });
    change(holder, caller.directory);
    caller.follow({ address: "elsewhere:1", id: 99, state: "open" });
    net.update();
    const { frames } = net.ways.find(({ from, to }) => from === caller && to === holder);
    expect(frames.flatMap(({ releases = [] }) => releases)).toHaveLength(count);
  },
);

test("a caller neither withdraws nor repeats a call while its holder stays the same", () => {
  const net = netWithDelays();
  const { holder, caller } = net;
  caller.call("set", "k", { value: 1 });
  caller.follow(caller.claim);
  net.update();
  const { frames } = net.ways.find(({ from, to }) => from === caller && to === holder);
  expect(frames).toMatchObject([{ calls: [{}], releases: [] }]);
});

test("a late read does not wait for the caller's acknowledgement", () => {
  const net = netWithDelays();
  const read = net.caller.call("keys", "");
  net.runFor(3_000, () => false);
  while (net.deliver(({ kind }, { from }) => kind !== "ack" || from !== net.caller));
  expect(read.result?.outcome).toBe("done");
});
