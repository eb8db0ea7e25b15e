import { expect, test } from "vitest";
import { Warnings } from "../membership/core/table/warnings.js";
import { memberWarnings } from "./member-warnings.js";

test("a member's warnings carry structured fields for an unreachable member, an outage and advice", () => {
  const table = new Warnings(() => {});
  table.raise("member-unreachable", "b:1", "no route: open it", 0);
  table.raise("clock-wrong", "c:1", "a wrong clock", 0);
  const engine = {
    warnings: table.messages(0),
    unreachableByWarning: () => table.subjectsOf("member-unreachable"),
  };
  const stores = { advice: () => [{ problem: "it was full", isHarmless: true }] };
  const voters = { warnings: [], outages: ["it has stopped. If they are gone, run: a command"] };
  const features = { built: [stores, voters] };
  expect(memberWarnings(engine, features)).toEqual([
    { problem: "no route", remedy: "open it", unreachable: "b:1" },
    { problem: "a wrong clock", remedy: "see its log" },
    { problem: "it has stopped", remedy: "If they are gone, run: a command", isCritical: true },
    expect.objectContaining({ isHarmless: true }),
  ]);
});
