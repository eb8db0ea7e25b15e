import { expect, test } from "vitest";
import { PushPacer } from "./push-pacer.js";

/** Returns a pacer whose first probe was confirmed at time 0. */
function pacerWith(roundTripMs) {
  const pacer = new PushPacer(true, -roundTripMs);
  pacer.onProbeSent(-roundTripMs);
  pacer.onProbeConfirmed(0);
  return pacer;
}

function pauseAfterPush(pacer, now) {
  pacer.onPush(true, now);
  return pacer.nextAtMs(now) - now;
}

test.each([1, 150])(
  "a link with a round trip of %i ms pauses once its probe is late, and longer as the delay grows",
  (roundTripMs) => {
    const pacer = pacerWith(roundTripMs);
    pacer.onProbeSent(0);
    const pauses = [10, 12, 40, 1_000].map((lateMs) => pauseAfterPush(pacer, roundTripMs + lateMs));
    expect(pauses).toEqual([0, 6, 20, 40]);
  },
);

test("a link counts as congested for longer each time the congestion returns, until it has been calm", () => {
  const pacer = pacerWith(1);
  let now = 0;
  const durations = [0, 0, 0, 0, 0, 0, 0, 300].map((calmMs) => {
    pacer.onProbeSent(now + calmMs);
    const confirmedAtMs = now + calmMs + 20;
    pacer.onProbeConfirmed(confirmedAtMs);
    now = confirmedAtMs;
    while (pacer.isCongested(now)) now += 1;
    return now - confirmedAtMs;
  });
  expect(durations).toEqual([100, 200, 400, 800, 1_600, 3_200, 5_000, 100]);
});

test("a link counts as congested after a slow first probe, because its neighbour may be overloaded already", () => {
  expect([pacerWith(1).isCongested(0), pacerWith(50).isCongested(0)]).toEqual([false, true]);
});

test("a link that pushes only every 5 ms sends no probes", () => {
  const pacer = new PushPacer(true, 0);
  for (let now = 0; now < 500; now += 5) pacer.onPush(true, now);
  expect(pacer.isProbeDue).toBe(false);
});

test("a link to a release without delivery checks always pauses, and sends no probes", () => {
  const pacer = new PushPacer(false, 0);
  expect([pauseAfterPush(pacer, 0), pauseAfterPush(pacer, 1)]).toEqual([5, 5]);
  expect(pacer.isProbeDue).toBe(false);
});
