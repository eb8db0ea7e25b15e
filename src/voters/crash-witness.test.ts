import { expect, test } from "vitest";
import { CrashWitness } from "./crash-witness.js";

test.each([
  [400, "witnessed"],
  [6_000, undefined],
])("a probe whose drop is read %i ms after the link's end gives the end %s", (atMs, end) => {
  const transport = { probePort: (_address, _timeoutMs, onEnd) => onEnd("dropped") };
  const membership = { generationOf: () => 1, liveMembers: () => new Map() };
  const mesh = { context: { membership, links: { directTo() {} } }, run() {} };
  const witness = new CrashWitness({ mesh, environment: { transport, now: () => atMs } }, 500);
  witness.onLinkBroken("member:1", "sudden", true, 0);
  expect(witness.endOf({ address: "member:1", generation: 1 }, atMs)).toBe(end);
});
