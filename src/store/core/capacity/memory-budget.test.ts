import { expect, test } from "vitest";
import { MemoryBudget } from "./memory-budget.js";

// The holder's one shard has a budget of 100 bytes, which levelling raises to 800.
test.each([
  ["roomy", 500, 0, true],
  ["roomy", 0, 101, false],
  ["tight", 50, 0, true],
  ["tight", 101, 0, false],
])(
  "in a %s store, a holder that uses %i bytes and has %i pending may write into borrowed capacity: %s",
  (state, heldBytes, pendingBytes, isAdmitted) => {
    const context = {
      shardCount: 64,
      rules: { maxBytes: 6_400 },
      usage: { heldBytes },
      shortage: { evicts: false },
      directory: { shortages: new Map() },
    };
    // The shard counts towards the budget, and has no tombstones to drop.
    const open = { size: 1, values: () => [] };
    const share = { factor: 8, isRoomy: state === "roomy" };
    const budget = new MemoryBudget(context, open, undefined, share);
    budget.pendingBytes = pendingBytes;
    expect(budget.admits({}, 200, 200, 0)).toBe(isAdmitted);
  },
);
