// Checks that peers keep working in an application's test that uses fake timers, both while the fakes are installed and
// after they are removed.

import { mock } from "node:test";
import * as timers from "node:timers";
import type { Peer } from "gossip";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { eventually } from "../support/eventually.js";
import { forEachFailureDetection, startCluster, startPeer } from "../support/peers.js";

/** Each function installs fake timers, and returns a function that restores the real timers. */
const WAYS: Readonly<Record<string, () => () => void>> = {
  "of vitest": () => {
    vi.useFakeTimers({ toFake: [...FAKED_BY_VITEST] });
    return () => vi.useRealTimers();
  },
  "of node:test": () => {
    mock.timers.enable({ apis: ["setTimeout", "setInterval", "setImmediate"] });
    return () => mock.timers.reset();
  },
};
const FAKED_BY_VITEST = [
  "setTimeout",
  "clearTimeout",
  "setInterval",
  "clearInterval",
  "setImmediate",
  "clearImmediate",
  "queueMicrotask",
  "performance",
  "Date",
] as const;

function expectName(seenBy: Peer, of: Peer, name: string): void {
  expect(seenBy.members().get(of.address)?.info.name).toBe(name);
}

/**
 * Retries `check` until it passes, like `eventually`, but waits with real timers. `eventually` itself may be using fake
 * timers.
 */
async function eventuallyForReal(check: () => void): Promise<void> {
  for (let left = 1_000; ; left -= 1) {
    try {
      return check();
    } catch (error) {
      if (left === 0) throw error;
    }
    await realPause(10);
  }
}

const realSetTimeout = timers.setTimeout;

function realPause(durationMs: number): Promise<void> {
  return new Promise((resolve) => realSetTimeout(resolve, durationMs));
}

describe.each(Object.entries(WAYS))("with the fake timers %s", (_, begin) => {
  forEachFailureDetection(() => {
    test("peers exchange updates while fake timers are installed, and still exchange updates and detect failures after the real timers are restored", async () => {
      const [first, second] = await startCluster(2);
      if (second === undefined) expect.fail("there is no second peer");
      const end = begin();
      onTestFinished(end);
      second.updateInfo({ name: "meanwhile" });
      await eventuallyForReal(() => expectName(first, second, "meanwhile"));
      end();
      second.updateInfo({ name: "afterwards" });
      await eventually(() => expectName(first, second, "afterwards"));
      await second.stop();
      await eventually(() => expect(first.members().size).toBe(1));
    });
  });

  test("peers start, join and leave while fake timers are installed", async () => {
    const end = begin();
    onTestFinished(end);
    const first = await startPeer();
    const second = await startPeer({ seeds: [first.address] });
    await eventuallyForReal(() => expect(first.members().size).toBe(2));
    await second.leave();
    await eventuallyForReal(() => expect(first.members().size).toBe(1));
    await first.stop();
  });
});

describe("the package loaded with a mocked node:timers", () => {
  test("peers work normally even if the package is loaded while node:timers is mocked with timers that never fire", async () => {
    vi.resetModules();
    const never = () => ({ unref: () => {}, ref: () => {} });
    vi.doMock("node:timers", () => ({
      ...timers,
      setTimeout: never,
      setInterval: never,
      setImmediate: never,
    }));
    onTestFinished(() => {
      vi.doUnmock("node:timers");
      vi.resetModules();
    });
    const { Peer: Late } = await import("gossip");
    const options = {
      address: "127.0.0.1:0",
      pingPeriodMs: 50,
      ready: "auto",
      health: { check: () => "it is tired" },
    } as const;
    const first = await Late.start(options);
    const second = await Late.start({ ...options, seeds: [first.address] });
    onTestFinished(() => Promise.all([first.stop(), second.stop()]).then(() => {}));
    await eventually(() => expect(first.members().size).toBe(2));
    await eventually(() => {
      expect(first.members({ where: "ready and not serving" }).size).toBe(2);
    });
    second.updateInfo({ name: "afterwards" });
    await eventually(() => expectName(first, second, "afterwards"));
    await second.stop();
    await eventually(() => expect(first.members().size).toBe(1));
  });
});
