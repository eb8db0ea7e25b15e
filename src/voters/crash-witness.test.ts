import { expect, test } from "vitest";
import { CrashWitness } from "./crash-witness.js";

test.each([
  [400, "refused", "witnessed"],
  [6_000, "accepted", undefined],
  [6_000, "refused", "presumed"],
])(
  "a probe's drop after %i ms, at a port that has since %s, gives the end %s",
  (atMs, next, end) => {
    const outcomes = ["dropped", next];
    const transport = { probePort: (_address, _timeoutMs, onEnd) => onEnd(outcomes.shift()) };
    const membership = { generationOf: () => 1, liveMembers: () => new Map() };
    const mesh = { context: { membership, links: { directTo() {} } }, run() {} };
    const witness = new CrashWitness({ mesh, environment: { transport, now: () => atMs } }, 500);
    witness.onLinkBroken("member:1", "sudden", true, 0);
    expect(witness.endOf({ address: "member:1", generation: 1 }, atMs)).toBe(end);
  },
);
