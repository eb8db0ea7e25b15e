import { describe, expect, test } from "vitest";
import { DialBudget } from "./dial-budget.js";

const PER_SECOND = 100;
const VICTIM = "192.0.2.1";

/** Creates a `DialBudget` whose clock the test advances by hand. */
function budget() {
  const clock = { ms: 1_000 };
  return { clock, dials: new DialBudget(() => clock.ms) };
}

/** Tries to dial `count` different ports, and returns how many dials the budget allows. */
function taken(dials: DialBudget, count: number, hostOf: (index: number) => string): number {
  const endpoints = Array.from({ length: count }, (_, index) => ({
    host: hostOf(index),
    port: 1_000 + index,
  }));
  return endpoints.filter((endpoint) => dials.take(endpoint)).length;
}

describe("unanswered dials", () => {
  test("unanswered dials to different IP addresses are limited to 100 per second in total", () => {
    const { clock, dials } = budget();
    const hostOf = (index: number) => `192.0.2.${index}`;
    expect(taken(dials, 250, hostOf)).toBe(PER_SECOND);
    expect(taken(dials, 250, hostOf)).toBe(0);
    clock.ms += 1_000;
    expect(taken(dials, 250, hostOf)).toBe(PER_SECOND);
  });

  test("unanswered dials to one IP address may use only half of the total rate limit for dials, even if they go to different ports", () => {
    const { dials } = budget();
    expect(taken(dials, 250, () => VICTIM)).toBe(PER_SECOND / 2);
    expect(taken(dials, 250, () => "192.0.2.2")).toBe(PER_SECOND / 2);
  });

  test("unanswered dials to the same port are retried with a backoff that grows to 5 seconds", () => {
    const { clock, dials } = budget();
    const madeIn = (seconds: number): number => {
      let made = 0;
      for (let ms = 0; ms < seconds * 1_000; ms += 10) {
        clock.ms += 10;
        if (dials.take({ host: VICTIM, port: 1 })) made += 1;
      }
      return made;
    };
    expect(madeIn(10)).toBeLessThanOrEqual(14);
    madeIn(10);
    expect(madeIn(60)).toBe(12);
  });
});

test("dials that are answered do not count against the rate limit on unanswered dials", () => {
  const { dials } = budget();
  for (let count = 0; count < 10 * PER_SECOND; count += 1) {
    const endpoint = { host: VICTIM, port: count % 3 };
    expect(dials.take(endpoint)).toBe(true);
    dials.onAnswered(endpoint);
  }
  expect(taken(dials, 250, () => VICTIM)).toBe(PER_SECOND / 2);
});

test("a peer may make a burst of 2,000 unanswered dials to a host that has connected to it, and is then rate-limited per host", () => {
  const { clock, dials } = budget();
  dials.onLinkFrom(VICTIM);
  const ports = Array.from({ length: 5_000 }, (_, index) => ({ host: VICTIM, port: 1 + index }));
  const madeNow = (): number => ports.filter((endpoint) => dials.take(endpoint)).length;
  expect(madeNow()).toBe(2_000);
  clock.ms += 1_000;
  dials.onLinkFrom(VICTIM);
  expect(madeNow()).toBe(PER_SECOND / 2);
});

test.each(["we had linked to", "had linked to us"])(
  "a peer may quickly redial each of 100 peers on a dead host 20 times, and backs off later (peers that %s)",
  (who) => {
    const { clock, dials } = budget();
    const others = Array.from({ length: 100 }, (_, index) => ({ host: VICTIM, port: 1 + index }));
    if (who === "had linked to us") dials.onLinkFrom(`::ffff:${VICTIM}`);
    else for (const other of others) dials.onAnswered(other);
    for (let look = 0; look < 20; look += 1) {
      clock.ms += 100;
      expect(others.filter((other) => dials.take(other))).toEqual(others);
    }
    expect(taken(dials, 250, () => "192.0.2.2")).toBe(PER_SECOND / 2);

    let made = 0;
    for (let ms = 0; ms < 60_000; ms += 100) {
      clock.ms += 100;
      if (dials.take({ host: VICTIM, port: 1 })) made += 1;
    }
    expect(made).toBeLessThan(50);
  },
);

test("the dials of a seed ignore the port's backoff, and do not lengthen it", () => {
  const { clock, dials } = budget();
  const seed = { host: VICTIM, port: 1 };
  while (dials.take(seed));
  for (let count = 0; count < 20; count += 1) expect(dials.take(seed, true)).toBe(true);
  expect(dials.take(seed)).toBe(false);
  clock.ms += 250;
  expect(dials.take(seed)).toBe(true);
  clock.ms += 500;
  expect(dials.take(seed)).toBe(true);
});

test("the unanswered dials of a seed count against the rate limit of its IP address", () => {
  const { dials } = budget();
  const allowed = Array.from({ length: 250 }, () => dials.take({ host: VICTIM, port: 1 }, true));
  expect(allowed.filter(Boolean)).toHaveLength(PER_SECOND / 2);
});
