import { expect, test } from "vitest";
import { StartupClockCorrection } from "./boot-clock.js";

const HOUR_MS = 3_600_000;

test.each([
  ["our slow clock has dated it", true, 0, {}],
  ["our clock was right", false, HOUR_MS, {}],
  ["it came with its age", false, 0, { writtenAtMs: 0 }],
  ["the table has kept another write", false, 0, { ms: 1 }],
])(
  "when %s, a correction of the clock also changes a fetched entry's age: %s",
  (_, isCorrected, wallMs, change) => {
    const saved = { entries: [{ key: "saved", ms: HOUR_MS }] };
    const correction = new StartupClockCorrection([saved], wallMs, 0);
    const held = { key: "fetched", ms: 2 };
    const table = { entries: new Map([[held.key, held]]) };
    correction.onFetched({ entries: [{ ...held, ...change }] }, table);
    const deltas = correction.onStep(wallMs === 0 ? HOUR_MS : -1, [table], HOUR_MS, 0);
    expect(deltas[1].entries).toHaveLength(Number(isCorrected));
  },
);
