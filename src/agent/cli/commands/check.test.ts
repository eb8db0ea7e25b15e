import { expect, test } from "vitest";
import { keepWhatCounts, maySettle } from "./check.js";

const named = (...checks) => checks.map((check) => ({ check }));

test("gossip check counts faults, mistakes and risks, and turns harmless findings into notes", () => {
  const findings = [{ check: "failed", harmless: true }, { check: "clock" }];
  const answer = { findings, setup: { notes: named("no-keys"), risks: named("one-machine") } };
  keepWhatCounts(answer);
  expect(answer).toMatchObject({
    findings: named("clock", "no-keys", "one-machine"),
    setup: { notes: [{ check: "failed", severity: "note" }], risks: [] },
  });
});

test.each([
  [[], false],
  [["store"], true],
  [["version", "version"], true],
  [["no-checks"], true],
  [["no-checks", "no-checks", "store"], false],
  [["crash-loop", "store"], false],
])("with the findings %j at two members, gossip check waits: %s", (checks, waits) => {
  expect(maySettle({ findings: named(...checks), members: 2 })).toBe(waits);
});
