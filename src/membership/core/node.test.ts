// Tests how a node handles its inputs and the application's calls.

import { expect, test } from "vitest";
import { helloOf } from "../../../test/support/hello.js";
import { forged, GENERATION, LoneNode } from "../../../test/support/lone-node.js";
import { ALICE, BOB } from "../../../test/support/lone-parts.js";
import { addressOf } from "../../../test/support/native-records.js";

test("forget() with the peer's own address is a no-op, even after the peer has left", () => {
  const lone = new LoneNode();
  lone.act((core, now) => core.leave(now));
  lone.act((core, now) => core.forget(core.address, now));
  expect(lone.core.own.status).toBe("left");
});

test("a leaving peer announces its leave to a member over a new link if the existing link hangs", () => {
  const lone = new LoneNode({ limits: { maxLinks: 1 } });
  const alice = lone.meets(ALICE);
  alice.tells(forged(ALICE));
  alice.onFrame = (): void => {};
  for (let step = 0; step < 100 && lone.core.counters.probesLate < 2; step += 1) lone.advance(100);
  lone.core.leave(lone.now);
  const told = lone.core
    .takeEffects()
    .filter(
      (effect) =>
        effect.type === "send" && effect.linkId !== alice.linkId && effect.frame.type === "rumors",
    );
  expect(told).toMatchObject([{ frame: { records: [{ status: "left" }] } }]);
});

test("a peer ignores the result of an indirect probe that it sent before its machine slept", () => {
  for (const stepMs of [0, 60_000]) {
    const lone = new LoneNode();
    const alice = lone.meets(ALICE);
    const bob = lone.meets(BOB);
    alice.tells(forged(ALICE));
    bob.tells(forged(BOB));
    bob.onFrame = (): void => {};
    const asked = (): number | undefined =>
      alice.received.find((frame) => frame.type === "indirect-probe")?.seq;
    for (let step = 0; step < 100 && asked() === undefined; step += 1) lone.advance(100);
    lone.act((core, now) => core.onClockStep(stepMs, now));
    alice.sends({ type: "indirect-result", seq: asked() ?? 0, result: "silent", late: 0 });
    expect(lone.core.explain(BOB).some(({ type }) => type === "indirect-result")).toBe(
      stepMs === 0,
    );
  }
});

test("a peer's estimate of the cluster's time counts all links from one IP address as a single vote", () => {
  const { core, now } = new LoneNode();
  for (const [index, remoteIp] of [
    "10.1.0.1",
    "10.1.0.2",
    "10.6.6.6",
    "10.6.6.6",
    "10.6.6.6",
    "10.6.6.6",
  ].entries()) {
    const linkId = -1 - index;
    const clock = GENERATION + (remoteIp === "10.6.6.6" ? 3_600_000 : 0);
    core.handle({ type: "link-accepted", linkId }, now);
    core.handle(
      {
        type: "frame",
        linkId,
        remoteIp,
        frame: { ...helloOf(addressOf(10 + index), GENERATION), clock },
      },
      now,
    );
  }
  expect(core.commonMs(now)).toBe(GENERATION);
});
