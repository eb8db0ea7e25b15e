// Tests how a hello is answered, and which peers are refused.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { helloOf } from "../../../../test/support/hello.js";
import { forged, GENERATION } from "../../../../test/support/lone-node.js";
import { ALICE, framesOn, loneParts, readyLink } from "../../../../test/support/lone-parts.js";
import { WARNING_SETTLES_MS } from "../../../base/core/timing/native-timing.js";

test("a peer that has dialled itself replies to its own hello before closing the link, so that the dialling end detects the loop", () => {
  const parts = loneParts();
  const link = parts.links.addInbound(-1, 0);
  parts.dispatcher.onFrame(link, { ...parts.control.hello(link, 0), isMerging: true }, 0);
  expect(framesOn(parts, link)).toMatchObject([{ type: "hello" }, { type: "goodbye" }]);
});

test("a peer of an unnamed cluster refuses a peer that shares no cluster id with it and does not ask to merge, with a warning that suggests gossip join", () => {
  for (const clusterIds of [[], [8]]) {
    const parts = loneParts();
    parts.identity.clusterIds.merge([7]);
    const hello = { ...helloOf(ALICE, GENERATION), clusterIds };
    parts.dispatcher.onFrame(parts.links.addInbound(-1, 0), hello, 0);
    parts.dispatcher.onFrame(
      parts.links.addInbound(-2, WARNING_SETTLES_MS),
      hello,
      WARNING_SETTLES_MS,
    );
    expect(parts.effects).toContainEqual(
      expect.objectContaining({ type: "refuse-link", linkId: -1 }),
    );
    expect(parts.warnings.messages(WARNING_SETTLES_MS).join()).toContain(`gossip join ${ALICE}`);
  }
});

test("a peer that knows no legacy peers sends an empty list of legacy peers in its hello", () => {
  const parts = loneParts();
  expect(parts.control.hello(readyLink(parts, ALICE), 0).originals).toEqual([]);
});

test("a peer concedes an address conflict only if it dials its own address and a different process answers", () => {
  const parts = loneParts();
  const hello = { ...helloOf(parts.address, GENERATION + 1) };
  parts.dispatcher.onFrame(parts.links.addOutbound(ALICE, 0), hello, 0);
  expect(parts.state.hasYielded).toBe(false);
  parts.dispatcher.onFrame(parts.links.addOutbound(parts.address, 0), hello, 0);
  expect(parts.state.hasYielded).toBe(true);
});

test("a peer adopts the clock of the peer that it dials if all other members are unreachable", () => {
  const parts = loneParts();
  parts.table.merge(forged(ALICE));
  parts.table.setUnreachable(ALICE, true);
  parts.dispatcher.drain(0);
  const clock = GENERATION + 48 * 3_600_000;
  const hello = { ...helloOf(ALICE, GENERATION), clock, isMerging: true };
  parts.dispatcher.onFrame(parts.links.addOutbound(ALICE, 0), hello, 0);
  expect(parts.wallClock.wallMs(0)).toBe(clock);
});

test("a peer names its release in its hello", () => {
  const parts = loneParts();
  const hello = parts.control.hello(parts.links.addOutbound(ALICE, 0), 0);
  expect(hello.release).toBe(JSON.parse(readFileSync("package.json", "utf8")).version);
});

test.each([
  [{ release: "", capabilities: 1 }, "runs a release before 0.13.0, which lacks"],
  [{ release: "1.2.3", capabilities: 1 }, "runs release 1.2.3, which lacks"],
  [{ release: "1\nforged line", capabilities: 1 }, "runs a release before 0.13.0, which lacks"],
  [{ release: "2.0.0", minVersion: 2, maxVersion: 3 }, "release 2.0.0 speaks 2 to 3"],
])("a peer that refuses the hello %j names the sender's release", (fields, text) => {
  const parts = loneParts();
  const hello = { ...helloOf(ALICE, GENERATION), isMerging: true, ...fields };
  parts.dispatcher.onFrame(parts.links.addInbound(-1, 0), hello, 0);
  const reason = expect.stringContaining(text);
  expect(parts.effects).toContainEqual({ type: "refuse-link", linkId: -1, reason });
});
