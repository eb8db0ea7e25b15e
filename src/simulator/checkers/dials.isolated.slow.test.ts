// Tests that `DialChecker` reports a peer that dials without backoff, and accepts a peer that backs off.

import { expect, test, vi } from "vitest";
import type * as RandomModule from "../../base/core/random.js";
import { Simulator } from "../world/simulator.js";
import { DialChecker } from "./dials.js";

const core = vi.hoisted(() => ({ rests: true }));

vi.mock("../../base/core/random.js", async (importOriginal) => {
  const sound = await importOriginal<typeof RandomModule>();
  return {
    ...sound,
    backoffMs: (...parameters: Parameters<typeof sound.backoffMs>) =>
      core.rests ? sound.backoffMs(...parameters) : 0,
  };
});

/**
 * Crashes two of four peers, including the seed, and returns the violations that the dial checker reports afterwards.
 */
function violations(): string[] {
  const sim = new Simulator({ seed: 1, peers: 4 });
  const found: string[] = [];
  sim.observe(new DialChecker(sim, (invariant, message) => found.push(`${invariant}: ${message}`)));
  sim.runFor(3_000);
  for (const index of [0, 1]) sim.crash(sim.peer(index));
  sim.runFor(30_000);
  return found;
}

test.each([true, false])(
  "the dial checker reports peers that redial without backoff, and accepts peers that back off (backoff enabled: %s)",
  (rests) => {
    core.rests = rests;
    const found = violations();
    if (rests) expect(found).toEqual([]);
    else expect(found[0]).toMatch(/^limits: 10\.\d\.\d\.\d:7946 dialled \d+ times within/);
  },
);
