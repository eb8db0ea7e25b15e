import { expect, test, vi } from "vitest";
import { LIMITS } from "../core/limits.js";
import { ScriptClock } from "./script-clock.js";

/** The idle time after some turns that call no command, and take these CPU times. */
function idleMsAfter(turnsMs) {
  const clock = new ScriptClock();
  const usage = { user: 0, system: 0 };
  using _ = vi.spyOn(process, "threadCpuUsage").mockReturnValue(usage);
  for (const turnMs of [0, ...turnsMs]) {
    usage.user += 1_000 * turnMs;
    clock.onPause(false);
  }
  return clock.idleMs;
}

test("one long turn, as with a garbage collection, does not make a script an endless loop", () => {
  expect(idleMsAfter([5, 900, 5])).toBeLessThan(LIMITS.scriptMs);
  expect(idleMsAfter(Array(60).fill(5))).toBeGreaterThan(LIMITS.scriptMs);
});
