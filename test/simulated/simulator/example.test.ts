// Checks that the examples of docs/guides/development.md#the-simulator run and print the expected output.

import { expect, test, vi } from "vitest";

test("examples/simulated-application.ts prints the expected leader after a start, a split, a heal and the loss of the first peer", {
  tags: "slow",
}, async () => {
  const log = vi.spyOn(console, "log").mockReturnValue(undefined);
  try {
    await import("../../../examples/simulated-application.js");
    const lines = log.mock.calls.map((words) => words.join(" "));
    expect(lines).toEqual([
      "after the start, all follow 10.0.0.1:7946",
      "in a partition, each side has its own: 10.0.0.1:7946 and 10.0.0.3:7946",
      "healed, all follow 10.0.0.1:7946",
      "without the first, the others follow 10.0.0.2:7946",
      expect.stringMatching(/^changes of leader: /),
      expect.stringMatching(/^the same at every run: trace [0-9a-f]{16}$/),
    ]);
  } finally {
    log.mockRestore();
  }
});

test("examples/checked-application.ts shows the simulator's invariant checkers finding the example application's bug", {
  tags: "slow",
}, async () => {
  const log = vi.spyOn(console, "log").mockReturnValue(undefined);
  try {
    await import("../../../examples/checked-application.js");
    const lines = log.mock.calls.map((words) => words.join(" "));
    expect(lines).toEqual([
      "violations while nothing is written: 0",
      "violations after one update: true",
      expect.stringMatching(/^rest: 10\.0\.0\.\d:7946, at rest for 20 s: many messages, at most /),
    ]);
  } finally {
    log.mockRestore();
  }
});
