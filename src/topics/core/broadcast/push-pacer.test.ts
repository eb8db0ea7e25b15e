import { expect, test } from "vitest";
import { PushPacer } from "./push-pacer.js";

/** Returns a pacer whose first beacon was confirmed at time 0. */
function pacerWith(roundTripMs) {
  const pacer = new PushPacer(-roundTripMs);
  pacer.onBeaconSent(-roundTripMs);
  pacer.onBeaconConfirmed(0);
  return pacer;
}

function pauseAfterPush(pacer, now) {
  pacer.onPush(true, now);
  return pacer.nextAtMs(now) - now;
}

test.each([1, 150])(
  "a link with a round trip of %i ms pauses once its beacon is late, and longer as the delay grows",
  (roundTripMs) => {
    const pacer = pacerWith(roundTripMs);
    pacer.onBeaconSent(0);
    const pauses = [10, 12, 160, 1_000].map((lateMs) =>
      pauseAfterPush(pacer, roundTripMs + lateMs),
    );
    expect(pauses).toEqual([0, 10, 20, 40]);
  },
);

/** Lets a beacon that is sent at `atMs` be confirmed late, and returns how long the link then counts as saturated. */
function saturatedForMs(pacer, atMs) {
  const confirmedAtMs = atMs + 20;
  pacer.onBeaconSent(atMs);
  pacer.onBeaconConfirmed(confirmedAtMs);
  let forMs = 0;
  while (pacer.isSaturated(confirmedAtMs + forMs)) forMs += 1;
  return forMs;
}

test("each late beacon doubles the time for which a link counts as saturated, even after an idle period", () => {
  const pacer = pacerWith(1);
  const durations = Array.from({ length: 7 }, (_, index) => saturatedForMs(pacer, index * 10_000));
  expect(durations).toEqual([100, 200, 400, 800, 1_600, 3_200, 5_000]);
});

test.each([
  ["reset the backoff if the link did not pause", 500, 100],
  ["do not reset the backoff while the link pauses", 50, 200],
])("timely beacons %s", (_, fromMs, expectedMs) => {
  const pacer = pacerWith(1);
  saturatedForMs(pacer, 0);
  for (let now = fromMs; now < fromMs + 8; now += 1) {
    pacer.onBeaconSent(now);
    pacer.onBeaconConfirmed(now + 1);
  }
  expect(saturatedForMs(pacer, 1_000)).toBe(expectedMs);
});

test("a link counts as saturated after a slow first beacon, because its neighbour may be overloaded already", () => {
  expect([pacerWith(1).isSaturated(0), pacerWith(50).isSaturated(0)]).toEqual([false, true]);
});

test("a link that pushes only every 5 ms sends no beacons", () => {
  const pacer = new PushPacer(0);
  for (let now = 0; now < 500; now += 5) pacer.onPush(true, now);
  expect(pacer.isBeaconDue).toBe(false);
});
