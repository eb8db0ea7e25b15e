import { GossipError } from "gossip/internal/peer.js";
import { afterEach, expect, test, vi } from "vitest";
import { eventually } from "../../../../test/support/eventually.js";
import { ReachFeed } from "./reach-feed.js";

/**
 * In this file, `pause` records its delay and resolves immediately, and the clock advances only when a test advances
 * it.
 */
const delaysMs = vi.hoisted((): number[] => []);
const clock = vi.hoisted(() => ({ nowMs: 5_000 }));
vi.mock("gossip/internal/peer.js", async (importOriginal) => ({
  ...(await importOriginal<object>()),
  monotonicMs: () => clock.nowMs,
  pause: (delayMs: number) => {
    delaysMs.push(delayMs);
    return Promise.resolve();
  },
}));

const MAX_PENDING = 8;
const NEVER = new AbortController().signal;
const SILENT = new GossipError("CALL_TIMEOUT", "nobody answers");

afterEach(() => {
  delaysMs.length = 0;
  vi.restoreAllMocks();
});

function feedThat(askLinks: () => Promise<never>, limits = {}, request = askLinks) {
  const peer = { address: "10.0.0.1:7946", details: () => [], links: () => [], askLinks, request };
  return new ReachFeed(peer, { maxReachMembers: 100, maxReachAsksPerSecond: 100, ...limits });
}

function addresses(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `10.0.1.${index}:7946`);
}

test("WatchReach reports at most maxReachMembers members, and omits the rest", async () => {
  for (const count of [4, 5]) {
    const feed = feedThat(() => Promise.reject(SILENT), { maxReachMembers: 4 });
    const told: (string | undefined)[] = [];
    for await (const { reach } of feed.watch(addresses(count), NEVER)) {
      if (told.push(reach?.address) === 12) break;
    }
    expect(new Set(told)).toEqual(new Set(addresses(4)));
  }
});

test("WatchReach limits its queries to maxReachAsksPerSecond across all watching clients", async () => {
  const ask = vi.fn(() => Promise.reject(SILENT));
  const feed = feedThat(ask, { maxReachAsksPerSecond: 4 });
  const watchers = [addresses(3), addresses(2)].map((asked) => feed.watch(asked, NEVER));
  for (const watcher of watchers) await watcher.next();
  // Keep only the rate limiter's delays: filter out the 2 s pause between polling rounds.
  const waits = delaysMs.filter((delayMs) => delayMs !== 2_000);
  expect(ask).toHaveBeenCalledTimes(5);
  expect(waits).toEqual([250, 500, 750, 1_000]);
});

test("the admin service rejects a round-trip measurement that would wait more than two seconds for the rate limit", async () => {
  const feed = feedThat(() => Promise.reject(SILENT), { maxReachAsksPerSecond: 4 });
  const asked = Array.from({ length: 12 }, () => feed.roundTrip("10.0.1.1:7946"));
  const outcomes = await Promise.allSettled(asked);
  const refused = outcomes.map((outcome) => {
    return outcome.status === "rejected" && String(outcome.reason).includes("try again");
  });
  expect(refused).toEqual([...Array(9).fill(false), true, true, true]);
});

test("WatchReach queries up to eight members concurrently with a 2 s timeout, and starts the next query when a query completes", async () => {
  const answer: ((error: GossipError) => void)[] = [];
  const ask = vi.fn(() => new Promise<never>((_, reject) => answer.push(reject)));
  const feed = feedThat(ask);
  const watcher = feed.watch(addresses(MAX_PENDING + 2), NEVER);
  const first = watcher.next();
  await eventually(() => expect(ask).toHaveBeenCalledTimes(MAX_PENDING));
  expect(ask).toHaveBeenLastCalledWith(addresses(MAX_PENDING).at(-1), { timeoutMs: 2_000 });
  answer[0]?.(SILENT);
  await first;
  await eventually(() => expect(ask).toHaveBeenCalledTimes(MAX_PENDING + 1));
});

test("a round-trip measurement excludes the time to open the link, and fails for a silent member", async () => {
  const unhandled = new GossipError("REQUEST_FAILED", "nothing there", { reason: "no-handler" });
  const answersInMs = [300, 7];
  const ask = () => {
    clock.nowMs += answersInMs.shift() ?? 0;
    return Promise.reject(unhandled);
  };
  expect(await feedThat(ask).roundTrip("10.0.1.1:7946")).toBe(7);
  await expect(feedThat(() => Promise.reject(SILENT)).roundTrip("10.0.1.1:7946")).rejects.toBe(
    SILENT,
  );
});
