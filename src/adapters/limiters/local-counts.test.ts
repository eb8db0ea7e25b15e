import { expect, test } from "vitest";
import { seededRandom } from "../../../test/support/seeded-random.js";
import { allowanceOf } from "./core/hit-tally.js";
import { LocalCounts } from "./local-counts.js";

const WINDOW_MS = 10_000;
const RULE = { limit: 100, windowMs: WINDOW_MS, allowance: 5, isBlocking: false };

/** A fake store with one counter. The test controls when each call is applied, and when its reply arrives. */
function world(isFailing = () => false) {
  const clock = { ms: 0, now: () => clock.ms, wallClockMs: () => clock.ms + 1e12 };
  const steps: (() => void)[] = [];
  const windows: { startMs: number; value: number }[] = [];
  const step = () => new Promise<void>((resolve) => steps.push(resolve));
  const store = {
    async increment(_key, by) {
      await step();
      if (isFailing()) throw new Error("the call is lost");
      if (windows.length === 0 || clock.ms >= windows.at(-1).startMs + WINDOW_MS)
        windows.push({ startMs: clock.ms, value: 0 });
      windows.at(-1).value += by;
      const { value, startMs } = windows.at(-1);
      await step();
      if (isFailing()) throw new Error("the answer is lost");
      return { value, expiresAt: 1e12 + startMs + WINDOW_MS };
    },
  };
  const advance = async (random = () => 0) => {
    steps.splice(Math.floor(random() * steps.length), 1)[0]?.();
    // Wait three microtasks: one each for the fake store, `LocalCounts` and the caller of `hit`.
    for (let turn = 0; turn < 3; turn += 1) await Promise.resolve();
  };
  const finish = async (random?) => {
    do await advance(random);
    while (steps.length > 0);
  };
  return { clock, store, steps, windows, advance, finish };
}

/**
 * Sends bursts and sparse hits over several rate-limit windows, with store calls and replies in random order. For every
 * third random seed, some calls fail.
 */
async function randomRun(seed: number) {
  const random = seededRandom(seed);
  const dice = (sides) => Math.floor(random() * sides);
  const { clock, store, windows, advance, finish } = world(() => seed % 3 === 0 && dice(10) === 0);
  const processes = Array.from({ length: 1 + (seed % 20) }, () => new LocalCounts(clock));
  const tolerance = [0.1, 0.25, 0.5, 1][dice(4)];
  const limit = (processes.length * (1 + dice(4))) / tolerance + dice(3);
  const rule = { ...RULE, limit, allowance: allowanceOf(limit, tolerance, processes.length) };
  const rounds = [];
  while (clock.ms < 5 * WINDOW_MS) {
    const count = dice([3, limit * tolerance, 2 * limit][dice(3)]);
    const round = { atMs: clock.ms, count, admitted: 0, refused: 0 };
    const onHits = ({ current }) => (round[current > limit ? "refused" : "admitted"] += 1);
    const [first, spread] = [dice(20), [1, 1 + dice(20), processes.length][dice(3)]];
    const pace = random();
    for (let left = count; left > 0; left -= 1) {
      const counts = processes[(first + dice(spread)) % processes.length];
      counts.hit(store, "ada", rule).then(onHits, () => {});
      if (random() < pace) await advance(random);
    }
    await finish(random);
    rounds.push(round);
    clock.ms += 1 + dice([600, WINDOW_MS / 2][dice(2)]);
  }
  return { rounds, windows, limit, error: limit * tolerance };
}

test("a rate limiter shared by 1 to 20 processes neither admits too many hits nor rejects hits too early by more than its tolerance", async () => {
  for (let seed = 0; seed < 200; seed += 1) {
    const { rounds, windows, limit, error } = await randomRun(seed);
    const sum = (name, fromMs, toMs) =>
      rounds
        .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
        .reduce((total, round) => total + round[name], 0);
    expect(windows).not.toEqual([]);
    for (const { startMs } of windows) {
      const admitted = sum("admitted", startMs, startMs + WINDOW_MS - 1);
      expect(admitted, `seed ${seed}`).toBeLessThanOrEqual(limit + error);
    }
    for (const { atMs, refused } of rounds.filter((round) => round.refused > 0)) {
      const { startMs } = windows.findLast((each) => each.startMs <= atMs);
      expect(atMs, `seed ${seed}`).toBeLessThan(startMs + WINDOW_MS);
      const earlier = sum("count", startMs, atMs) - refused;
      expect(earlier, `seed ${seed}`).toBeGreaterThanOrEqual(limit - error);
    }
  }
});

test("a rate limiter resets its count in a new window, but contacts the store sooner if the previous window's hits were never reported", async () => {
  const { clock, store, steps } = world();
  const counts = new LocalCounts(clock);
  const seen = [];
  for (const atMs of [0, 9_000, 9_000, 9_000, WINDOW_MS]) {
    clock.ms = atMs;
    seen.push((await counts.hit(store, "ada", RULE)).current);
  }
  expect(seen).toEqual([1, 2, 3, 4, 1]);
  void counts.hit(store, "ada", RULE);
  expect(steps).toHaveLength(1);
});

test("a rate limiter admits only its local allowance of hits while every store call fails", async () => {
  const { clock, store, finish } = world(() => true);
  const counts = new LocalCounts(clock);
  const all = Promise.allSettled(Array.from({ length: 50 }, () => counts.hit(store, "ada", RULE)));
  await finish();
  expect((await all).filter(({ status }) => status === "fulfilled")).toHaveLength(RULE.allowance);
});

test("a rate limiter counts at most 50,000 clients locally, and has capacity for another client after a client's window has expired", async () => {
  const { clock, store } = world();
  const counts = new LocalCounts(clock);
  for (let client = 0; client < 50_000; client += 1) void counts.hit(store, `${client}`, RULE);
  expect(counts.hit(store, "ada", RULE)).toBeUndefined();
  for (const key of ["0", "49999"]) expect((await counts.hit(store, key, RULE)).current).toBe(2);
  clock.ms = WINDOW_MS;
  expect((await counts.hit(store, "ada", RULE)).current).toBe(1);
});
