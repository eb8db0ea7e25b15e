import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { SessionRepairs } from "./session-repairs.js";

test("stops at a failed repair, and retries it after the other sessions at the next start", async () => {
  const repair = vi.fn().mockRejectedValueOnce(new Error("the database is down"));
  const repairs = new SessionRepairs(repair);
  repairs.add("a");
  repairs.add("b");
  for (const expected of [["a"], ["b", "a"], []]) {
    repairs.start();
    await nextTurn();
    expect(repair.mock.calls.flat()).toEqual(expected);
    repair.mockClear();
  }
});
