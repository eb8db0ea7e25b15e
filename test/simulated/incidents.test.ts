// What members tell the engineer on call about a removal, a blocked event loop and a crash loop.

import { expect, test } from "vitest";
import { cluster } from "./support/cluster.js";

test.each([
  ["crash", "its port is closed"],
  ["pause", "it does not answer"],
])("after a %s, every member names the cause and the member that decided", (fault, cause) => {
  const sim = cluster(1, 24);
  const sick = sim.peer(5);
  const reasons = new Map();
  sim.observe({
    onMemberEvent: ({ peer }, { type, reason }) => {
      if (type === "member-failed") reasons.set(peer, reason);
    },
  });
  sim[fault](sick);
  sim.runUntil(() => reasons.size === 23, { withinMs: 20_000 });
  expect(reasons.size).toBe(23);
  const deciders = [...reasons.keys()].filter((peer) => peer.stats().failuresDeclared > 0);
  const expected = deciders.map(({ address }) => `${address} says so: ${cause}`);
  for (const [peer, reason] of reasons) {
    if (deciders.includes(peer)) expect(reason).toContain(cause);
    else expect(expected).toContain(reason);
    expect(peer.explain(sick.address).map((step) => step.reason)).toContain(reason);
  }
});
