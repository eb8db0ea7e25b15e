// Tests the dial queue: its limits on queued dials, concurrent dials and dials per second, its eviction when full, and
// its backoff.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { seededRandom } from "../../../../test/support/seeded-random.js";
import { DEFAULT_LIMITS, type Limits } from "../../../base/core/limits.js";
import type { Random } from "../../../base/core/random.js";
import { DialQueue } from "./dial-queue.js";

const NOW = 1_000;
const BACKOFF = { baseMs: 1_000, maxMs: 60_000 };

function dialQueue(limits: Partial<Limits> = {}, random: Random = seededRandom(1)): DialQueue {
  return new DialQueue({ ...DEFAULT_LIMITS, ...limits }, random, NOW);
}

function addresses(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `10.0.0.1:${index + 1}`);
}

function takeAll(queue: DialQueue, now: number): string[] {
  const taken: string[] = [];
  for (;;) {
    const address = queue.take(now);
    if (address === undefined) return taken;
    taken.push(address);
  }
}

describe("an address in the dial queue", () => {
  test("the dial queue tracks an address while it waits and while it is dialled, and removes it when the dial finishes", () => {
    const queue = dialQueue();
    expect(queue.has("a")).toBe(false);
    queue.suggest("a", NOW);
    expect([queue.has("a"), queue.waiting]).toEqual([true, 1]);
    expect(queue.take(NOW)).toBe("a");
    expect([queue.has("a"), queue.waiting]).toEqual([true, 0]);
    queue.end("a");
    expect(queue.has("a")).toBe(false);
    expect(queue.take(NOW)).toBeUndefined();
  });

  test("the dial queue repeats a dial if the address's back-off is cancelled while that dial is in flight", () => {
    const queue = dialQueue();
    queue.suggest("a", NOW);
    expect(queue.take(NOW)).toBe("a");
    queue.cancelBackoff("a", NOW);
    expect(queue.take(NOW)).toBeUndefined();
    queue.end("a");
    queue.rest("a", BACKOFF, NOW);
    expect(queue.take(NOW)).toBe("a");
    queue.end("a");
    expect(queue.take(NOW)).toBeUndefined();
  });

  test("cancelling an address's back-off allows an immediate dial, but does not reset its count of failed attempts", () => {
    const queue = dialQueue();
    queue.rest("a", BACKOFF, NOW);
    queue.suggest("a", NOW);
    expect(queue.waiting).toBe(0);
    queue.cancelBackoff("a", NOW);
    queue.suggest("a", NOW);
    expect(queue.take(NOW)).toBe("a");
    queue.end("a");
    queue.rest("a", BACKOFF, NOW);
    queue.suggest("a", NOW + BACKOFF.baseMs / 2);
    expect(queue.waiting).toBe(0);
  });

  test("the dial queue dials an address once, even if it is suggested again while it is queued or being dialled", () => {
    const queue = dialQueue();
    queue.suggest("a", NOW);
    queue.suggest("a", NOW);
    expect(takeAll(queue, NOW)).toEqual(["a"]);
    queue.suggest("a", NOW);
    expect(queue.waiting).toBe(0);
  });

  test("the dial queue doubles an address's back-off with each attempt, up to the maximum", () => {
    const queue = dialQueue({}, () => 0.5);
    let now = NOW;
    for (const restMs of [750, 1_500, 3_000, 6_000, 12_000, 24_000, 45_000, 45_000]) {
      queue.rest("a", BACKOFF, now);
      queue.suggest("a", now + restMs - 1);
      expect(queue.has("a")).toBe(false);
      now += restMs;
      queue.suggest("a", now);
      expect(queue.take(now)).toBe("a");
      queue.end("a");
    }
  });

  test("DialQueue.forget resets an address's back-off to the shortest delay", () => {
    const queue = dialQueue({}, () => 0.5);
    for (let time = 0; time < 5; time += 1) queue.rest("a", BACKOFF, NOW);
    queue.forget("a");
    queue.suggest("a", NOW);
    expect(queue.take(NOW)).toBe("a");
    queue.end("a");
    queue.rest("a", BACKOFF, NOW);
    queue.suggest("a", NOW + 750);
    expect(queue.has("a")).toBe(true);
  });

  test("the dial queue backs off with jitter, so that addresses that failed together are retried apart", () => {
    const queue = dialQueue({ maxDials: 100, maxDialsPerSecond: 1_000 });
    const all = addresses(100);
    for (const address of all) queue.rest(address, BACKOFF, NOW);
    const backAtMs = all.map((address) => {
      let now = NOW;
      while (!queue.has(address)) {
        now += 1;
        queue.suggest(address, now);
      }
      return now;
    });
    expect(Math.min(...backAtMs)).toBeGreaterThanOrEqual(NOW + 500);
    expect(Math.max(...backAtMs)).toBeLessThanOrEqual(NOW + 1_001);
    expect(new Set(backAtMs).size).toBeGreaterThan(70);
  });
});

describe("a full dial queue", () => {
  test("a full dial queue evicts nothing when an address that is already queued is suggested again", () => {
    const queue = dialQueue({ maxCandidates: 3 });
    for (const address of ["a", "b", "c"]) queue.suggest(address, NOW);
    expect(queue.suggest("b", NOW)).toBeUndefined();
    expect(queue.waiting).toBe(3);
  });

  test("a full dial queue still dials a real address that is suggested repeatedly during a flood of forged addresses", () => {
    const queue = dialQueue({ maxCandidates: 16, maxDialsPerSecond: 4 });
    let invented = 0;
    let dialled = 0;
    for (let now = NOW; now < NOW + 1_000_000; now += 250) {
      queue.suggest("real", now);
      for (let count = 0; count < 25; count += 1) {
        invented += 1;
        queue.suggest(`invented ${invented}`, now);
      }
      const address = queue.take(now);
      if (address === undefined) throw new Error("a full queue gave nothing");
      queue.end(address);
      if (address === "real") dialled += 1;
    }
    // The real address would never be dialled if a full queue refused new addresses, or if it always evicted the
    // oldest.
    expect(dialled).toBeGreaterThan(10);
  });
});

describe("dials", () => {
  test("the dial queue picks the next address to dial at random", () => {
    const firsts = new Set<string | undefined>();
    for (let seed = 0; seed < 50; seed += 1) {
      const queue = dialQueue({}, seededRandom(seed));
      for (const address of ["a", "b", "c"]) queue.suggest(address, NOW);
      firsts.add(queue.take(NOW));
    }
    expect(firsts).toEqual(new Set(["a", "b", "c"]));
  });

  test("the dial queue allows at most maxDials concurrent dials, and starts the next when one finishes", () => {
    const queue = dialQueue({ maxDials: 3 });
    for (const address of addresses(10)) queue.suggest(address, NOW);
    const taken = takeAll(queue, NOW);
    expect(taken.length).toBe(3);
    // No timer is needed, because the caller checks the queue again whenever a dial ends.
    expect(queue.nextAtMs(NOW)).toBeUndefined();
    queue.end(taken[0] ?? "");
    expect(queue.nextAtMs(NOW)).toBe(NOW);
    expect(takeAll(queue, NOW).length).toBe(1);
  });

  test("the dial queue limits dials to maxDialsPerSecond, and nextAtMs returns when the next dial can start", () => {
    const queue = dialQueue({ maxDials: 1_000, maxDialsPerSecond: 10 });
    for (const address of addresses(100)) queue.suggest(address, NOW);
    expect(takeAll(queue, NOW).length).toBe(10);
    expect(queue.nextAtMs(NOW)).toBe(NOW + 100);
    expect(takeAll(queue, NOW + 99).length).toBe(0);
    expect(takeAll(queue, NOW + 100).length).toBe(1);
    expect(takeAll(queue, NOW + 1_100).length).toBe(10);
  });

  test("an empty dial queue requests no timer", () => {
    expect(dialQueue().nextAtMs(NOW)).toBeUndefined();
  });
});

test("the dial queue remembers back-offs for twice as many addresses as it can hold, and evicts the oldest back-off first", () => {
  const queue = dialQueue({ maxCandidates: 10 });
  for (const address of addresses(21)) queue.rest(address, BACKOFF, NOW);
  for (const address of addresses(21)) queue.suggest(address, NOW);
  const [oldest = ""] = addresses(1);
  expect(takeAll(queue, NOW)).toEqual([oldest]);
});

test("the dial queue stays within its limits under random operations, and never loses or duplicates an address", async () => {
  const limits = { maxCandidates: 4, maxDials: 2, maxDialsPerSecond: 5 };
  const address = fc.constantFrom(...addresses(8));
  const steps = fc.oneof(
    fc.record({ type: fc.constant("suggest" as const), address }),
    fc.record({ type: fc.constant("take" as const) }),
    fc.record({ type: fc.constant("end" as const), rests: fc.boolean() }),
    fc.record({ type: fc.constant("forget" as const), address }),
    fc.record({ type: fc.constant("wait" as const), ms: fc.nat(400) }),
  );
  await fc.assert(
    fc.property(fc.array(steps, { maxLength: 80 }), fc.nat(), (history, seed) => {
      const queue = dialQueue(limits, seededRandom(seed));
      const waiting = new Set<string>();
      const underWay = new Set<string>();
      const takenAtMs: number[] = [];
      let now = NOW;
      for (const step of history) {
        if (step.type === "suggest") {
          const evicted = queue.suggest(step.address, now);
          if (evicted !== undefined) expect(waiting.delete(evicted)).toBe(true);
          if (queue.has(step.address) && !underWay.has(step.address)) waiting.add(step.address);
        } else if (step.type === "take") {
          const taken = queue.take(now);
          if (taken === undefined) continue;
          expect(waiting.delete(taken)).toBe(true);
          underWay.add(taken);
          takenAtMs.push(now);
        } else if (step.type === "end") {
          const [ended] = underWay;
          if (ended === undefined) continue;
          underWay.delete(ended);
          queue.end(ended);
          if (step.rests) queue.rest(ended, BACKOFF, now);
        } else if (step.type === "forget") {
          queue.forget(step.address);
          waiting.delete(step.address);
        } else {
          now += step.ms;
        }
        expect(queue.waiting).toBe(waiting.size);
        expect(queue.waiting).toBeLessThanOrEqual(limits.maxCandidates);
        expect(underWay.size).toBeLessThanOrEqual(limits.maxDials);
        const lastSecond = takenAtMs.filter((atMs) => atMs > now - 1_000);
        expect(lastSecond.length).toBeLessThanOrEqual(2 * limits.maxDialsPerSecond);
        for (const each of addresses(8)) {
          expect(queue.has(each)).toBe(waiting.has(each) || underWay.has(each));
        }
      }
    }),
  );
});
