import { expect, test } from "vitest";
import { ManualClock } from "../../test/support/manual-clock.js";
import { memoryLease } from "../../test/support/memory-lease.js";
import { Tenure } from "./tenure.js";

test.each([300, 5_000])(
  "a member takes over an unrenewed lease after the duration that the previous holder recorded (%i ms), not after its own configured duration",
  async (durationMs) => {
    const clock = new ManualClock();
    const records = new Map([["job", { holder: "crashed", token: 1, durationMs, revision: "1" }]]);
    const contender = new Tenure({
      lease: { ...memoryLease(records), durationMs: 1_000 },
      name: "job",
      holder: "contender",
      lastToken: 0,
      environment: clock,
      onFault: () => {},
      onUnreachable: () => {},
    });
    void contender.acquire(new AbortController().signal);
    await clock.advance(durationMs - 1);
    expect(records.get("job").holder).toBe("crashed");
    await clock.advance(1);
    expect(records.get("job")).toMatchObject({ holder: "contender", token: 2, durationMs: 1_000 });
  },
);
