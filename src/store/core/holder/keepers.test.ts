import { expect, test } from "vitest";
import { Keepers } from "./keepers.js";

test.each([
  { firstMs: 10, confirmationCount: 1 },
  { firstMs: 2_000, confirmationCount: 2 },
])(
  "a holder replaces an unreachable keeper after $confirmationCount confirmations if the first takes $firstMs ms",
  ({ firstMs, confirmationCount }) => {
    const asked = [];
    const context = {
      mesh: { membership: { address: "holder" } },
      directory: {
        copiesOf: () => new Map([["lost", { state: "current" }]]),
        candidates: new Map(),
        excluded: new Set(),
      },
      side: {
        goesOn: true,
        isSilent: (address) => address === "lost",
        prevailsWith: () => false,
        prevailsWithout: () => true,
      },
      confirm(onDone) {
        asked.push(onDone);
        return () => {};
      },
      wake() {},
    };
    const keepers = new Keepers({ context, onDue() {} }, 0);
    let now = 0;
    while (!keepers.mayBecome(["new"], { isBackup: () => false, mayBeUnaware: () => true }, now)) {
      now += firstMs;
      asked.at(-1)(now);
    }
    expect(asked).toHaveLength(confirmationCount);
  },
);
