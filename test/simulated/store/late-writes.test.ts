// Tests writes whose first attempt is delayed until the caller has turned to another holder.

import { expect, test } from "vitest";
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
  directory.setExclusion({ dialect: directory.dialect, excluded: new Set([caller.claim.address]) });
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
  net.skip(3_000);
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

test("writes complete in order, and are sent once, although every frame takes longer than the last", () => {
  const net = netWithDelays();
  const writes = [1, 2, 3].map(() => net.caller.call("increment", "k", { value: 1 }));
  const sent = new Set();
  const fromCaller = (frame, { from }) => from === net.caller && sent.add(frame);
  for (let delayMs = 1_000; delayMs <= 5_000; delayMs += 1_000) {
    net.skip(delayMs);
    net.deliver(fromCaller);
    while (net.deliver((_, { from }) => from !== net.caller));
  }
  expect(writes.map(({ result }) => result?.value.slice(1))).toEqual(["1", "2", "3"]);
  expect([...sent].flatMap(({ calls }) => calls ?? [])).toHaveLength(3);
});
