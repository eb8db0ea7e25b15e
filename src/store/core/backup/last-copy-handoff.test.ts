import { expect, test, vi } from "vitest";
import { recordingChannel } from "../../../../test/support/store/channel.js";
import { emptyUsage } from "../../../../test/support/store/usage.js";
import { Copy } from "../copy/copy.js";
import { LastCopyHandoff } from "./last-copy-handoff.js";

/**
 * Starts the handoff of a leaving member's two shard copies to the members `a` and `b`, with member `c` as the
 * fallback. Each copy fits in one frame.
 */
function begun() {
  const channels = Object.fromEntries([..."abc"].map((at) => [at, recordingChannel(at)]));
  const [wanted, states, onEnd] = [new Set(), {}, vi.fn()];
  const links = {
    want: (at) => wanted.add(at),
    release: (at) => expect(wanted.delete(at)).toBe(true),
  };
  const membership = { statusOf: (at) => (states[at] === "failed" ? "failed" : "live") };
  const silence = { add() {}, scheduleTick() {}, isSilent: (at) => states[at] === "silent" };
  const context = { mesh: { links, membership }, silence, channelTo: (at) => channels[at] };
  const copies = [0, 1].map((shard) => new Copy(shard, emptyUsage(), undefined));
  const handoff = new LastCopyHandoff(context, copies, [..."abc"], onEnd);
  handoff.update(0);
  const heirsAfterAck = (channel) => {
    channel.acknowledge();
    handoff.update(0);
    return handoff.heirCount;
  };
  return { handoff, channels, wanted, states, onEnd, heirsAfterAck, ...channels };
}

test("a leaving member finishes handing off the last remaining copies of its shards exactly once, when two members have acknowledged every copy", () => {
  const { handoff, a, b, c, wanted, onEnd, heirsAfterAck } = begun();
  expect([a, b, a].map(heirsAfterAck)).toEqual([0, 0, 1]);
  expect(onEnd).not.toHaveBeenCalled();
  expect(heirsAfterAck(b)).toBe(2);
  handoff.update(0);
  expect(onEnd).toHaveBeenCalledOnce();
  expect(a.sent).toMatchObject([0, 1].map((shard) => ({ kind: "keep", shard, summary: {} })));
  expect([c.sent, wanted.size]).toEqual([[], 0]);
});

test.each(["silent", "failed", "refusing"])(
  "a leaving member hands the last remaining copies of its shards to a different member if the chosen recipient is %s",
  (state) => {
    const { handoff, a, wanted, states, heirsAfterAck } = begun();
    states.a = state;
    handoff.onRefusal(state === "refusing" ? "a" : "no heir");
    expect([a, a].map(heirsAfterAck)).toEqual([0, 0]);
    expect([...wanted]).toEqual(["b", "c"]);
    expect([...handoff.onTick()]).toEqual(["b", "c"]);
  },
);

test("a leaving member resends its shard copies when the link to their recipient is replaced, and ignores acknowledgements on the old link", () => {
  const { handoff, channels, a, heirsAfterAck } = begun();
  for (const channel of [undefined, recordingChannel("a")]) {
    channels.a = channel;
    handoff.update(0);
  }
  expect([a, a, channels.a, channels.a].map(heirsAfterAck)).toEqual([0, 0, 0, 1]);
});
