import { expect, test } from "vitest";
import { SHUTDOWN_REASON } from "../routing/core/working-members.js";
import { CutShutdowns } from "./cut-shutdowns.js";

const event = (type, reason?) => (cuts) =>
  cuts.onMemberEvent({ type, member: { address: "a:1", reason } }, 0);
const announces = event("member-updated", SHUTDOWN_REASON);
const holds = (isHolder) => (cuts) => cuts.onHolderChanged("a:1", isHolder, 0);

test.each([
  ["announced its shutdown", true, [announces], {}],
  ["withdrew while it was live", true, [holds(false)], {}],
  ["withdrew only by failing", false, [holds(false)], { before: "failed" }],
  ["has joined again since", false, [announces, event("member-joined")], {}],
  ["has become a holder again", false, [announces, holds(true)], {}],
  ["left in time", false, [announces], { after: "left" }],
  ["shut down long ago", false, [announces], { now: 300_000 }],
  ["held other shards", false, [announces], { holder: "b:1" }],
])(
  "a data loss warning advises a longer grace period if the holder %s: %s",
  (_, isBlamed, steps, facts) => {
    const { before = "live", after = "failed", now = 1_000, holder = "a:1" } = facts;
    let status = before;
    const cuts = new CutShutdowns(() => status);
    for (const step of steps) step(cuts);
    status = after;
    expect(cuts.explain("lost", [holder], now).includes("raise the grace period")).toBe(isBlamed);
  },
);
