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
    const pauses = [10, 12, 160, 1_000].map((lateMs) =>
      pauseAfterPush(pacer, roundTripMs + lateMs),
    );
    expect(pauses).toEqual([0, 10, 20, 40]);
  },
);

/** Lets a probe that is sent at `atMs` be confirmed late, and returns how long the link then counts as congested. */
function congestedForMs(pacer, atMs) {
  const confirmedAtMs = atMs + 20;
  pacer.onProbeSent(atMs);
  pacer.onProbeConfirmed(confirmedAtMs);
  let forMs = 0;
  while (pacer.isCongested(confirmedAtMs + forMs)) forMs += 1;
  return forMs;
}

test("each late probe doubles the time for which a link counts as congested, even after an idle period", () => {
  const pacer = pacerWith(1);
  const durations = Array.from({ length: 7 }, (_, index) => congestedForMs(pacer, index * 10_000));
  expect(durations).toEqual([100, 200, 400, 800, 1_600, 3_200, 5_000]);
});

test.each([
  ["reset the backoff if the link did not pause", 500, 100],
  ["do not reset the backoff while the link pauses", 50, 200],
])("timely probes %s", (_, fromMs, expectedMs) => {
  const pacer = pacerWith(1);
  congestedForMs(pacer, 0);
  for (let now = fromMs; now < fromMs + 8; now += 1) {
    pacer.onProbeSent(now);
    pacer.onProbeConfirmed(now + 1);
  }
  expect(congestedForMs(pacer, 1_000)).toBe(expectedMs);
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
