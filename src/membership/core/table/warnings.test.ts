// Tests that a warning is reported once, and stays visible while its cause lasts.

import { expect, test } from "vitest";
import { WARNING_LASTS_MS, WARNING_SETTLES_MS } from "../../../base/core/timing/native-timing.js";
import type { PeerWarning } from "./member.js";
import { MAX_WARNINGS, Warnings } from "./warnings.js";

function newWarnings(): { warnings: Warnings; told: string[] } {
  const told: string[] = [];
  const warnings = new Warnings((warning: PeerWarning, message) => {
    told.push(`${warning}: ${message}`);
  });
  return { warnings, told };
}

test("a warning is reported once per subject, and again after it was cleared", () => {
  const { warnings, told } = newWarnings();
  warnings.raise("other-cluster", "a", "of a", 0);
  warnings.raise("other-cluster", "a", "of a", 1);
  warnings.raise("other-cluster", "b", "of b", 2);
  expect(told).toEqual(["other-cluster: of a", "other-cluster: of b"]);
  warnings.clear("other-cluster", "a");
  expect(warnings.messages(3)).toEqual(["of b"]);
  warnings.raise("other-cluster", "a", "of a", 4);
  expect(told).toHaveLength(3);
});

test("a peer's warning expires unless it recurs or is raised as permanent", () => {
  const { warnings } = newWarnings();
  warnings.raise("other-cluster", "a", "of a", 0);
  warnings.raise("clock-wrong", "", "the clock", 0, "stays");
  expect(warnings.messages(WARNING_LASTS_MS - 1)).toEqual(["of a", "the clock"]);
  expect(warnings.messages(WARNING_LASTS_MS)).toEqual(["the clock"]);
});

test("a warning about a possibly transient problem is reported only after ten seconds, and the delay applies again after the warning expires", () => {
  const { warnings, told } = newWarnings();
  const see = (now: number) => warnings.raise("other-cluster", "a", "of a", now, "may-settle");
  see(0);
  see(WARNING_SETTLES_MS - 1);
  expect([told, warnings.messages(WARNING_SETTLES_MS)]).toEqual([[], []]);
  see(WARNING_SETTLES_MS);
  see(WARNING_SETTLES_MS + 1);
  expect(told).toHaveLength(1);
  const laterMs = WARNING_SETTLES_MS + 1 + WARNING_LASTS_MS;
  expect(warnings.messages(laterMs)).toEqual([]);
  see(laterMs);
  expect(told).toHaveLength(1);
  see(laterMs + WARNING_SETTLES_MS);
  expect(told).toHaveLength(2);
});

test("a peer evicts its oldest warning when it has more than MAX_WARNINGS", () => {
  const { warnings } = newWarnings();
  for (let index = 0; index <= MAX_WARNINGS; index += 1) {
    warnings.raise("other-cluster", `${index}`, `of ${index}`, 0);
  }
  const messages = warnings.messages(0);
  expect(messages).toHaveLength(MAX_WARNINGS);
  expect(messages[0]).toBe("of 1");
});
