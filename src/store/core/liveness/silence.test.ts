import { expect, test, vi } from "vitest";
import { Timers } from "../model/timers.js";
import { Silence } from "./silence.js";

test("a holder pings a backup whose answer is 100 ms overdue, before it regards the backup as silent", () => {
  const [timers, watch] = [new Timers(), vi.fn()];
  const patience = { factorAt: () => 1, onTick: () => {}, watch };
  const silence = new Silence({ want: () => {} }, timers, 500, patience);
  silence.add({ onTick: () => ["b:1"] });
  for (const now of [0, 50, 100]) {
    silence.scheduleTick(now);
    timers.fire(now + 50);
  }
  expect([watch.mock.calls, silence.isSilent("b:1")]).toEqual([[["b:1", 100]], false]);
});
