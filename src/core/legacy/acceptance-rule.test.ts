// How a relayed record about a live member is treated, case by case: as an update, as a reason to ask the member
// itself, or not at all.

import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../base/limits.js";
import { type Acceptance, judgeRelayed } from "./acceptance-rule.js";
import type { MemberEntry } from "./legacy-entry.js";
import type { Claim } from "./precedence.js";

const { maxVersion, maxVersionJump } = DEFAULT_LIMITS;
const MAX_INT32 = 2 ** 31 - 1;
const NO_CEILING = -1;

interface Case {
  readonly what: string;
  /** The record that we hold: its version, name and source. */
  readonly held: readonly [version: number, name: string, source: Claim["source"]];
  readonly ceiling?: number;
  readonly relayed: readonly [version: number, name: string];
  readonly acceptance: Acceptance;
}

const CASES: readonly Case[] = [
  {
    what: "a lower version is ignored",
    held: [10, "m", "first-hand"],
    relayed: [9, "z"],
    acceptance: "ignore",
  },
  {
    what: "a lower version is ignored below a ceiling too",
    held: [10, "m", "first-hand"],
    ceiling: 50,
    relayed: [9, "z"],
    acceptance: "ignore",
  },
  {
    what: "an identical record is ignored",
    held: [10, "m", "first-hand"],
    relayed: [10, "m"],
    acceptance: "ignore",
  },
  {
    what: "an identical record is ignored below a ceiling too",
    held: [10, "m", "first-hand"],
    ceiling: 10,
    relayed: [10, "m"],
    acceptance: "ignore",
  },
  {
    what: "a higher version is an update",
    held: [10, "m", "first-hand"],
    relayed: [11, "z"],
    acceptance: "accept",
  },
  {
    what: "a higher version with the same name is an update",
    held: [10, "m", "relayed"],
    relayed: [11, "m"],
    acceptance: "accept",
  },
  {
    what: "another name at a first-hand version is checked with the member",
    held: [10, "m", "first-hand"],
    relayed: [10, "z"],
    acceptance: "check",
  },
  {
    what: "the higher of two relayed names at one version is accepted",
    held: [10, "m", "relayed"],
    relayed: [10, "z"],
    acceptance: "accept",
  },
  {
    what: "the lower of two relayed names at one version is checked with the member",
    held: [10, "m", "relayed"],
    relayed: [10, "a"],
    acceptance: "check",
  },
  {
    what: "after a version drop, a record below the ceiling may be from the previous boot",
    held: [3, "m", "first-hand"],
    ceiling: 10,
    relayed: [9, "z"],
    acceptance: "check",
  },
  {
    what: "after a version drop, a record at the ceiling may be from the previous boot",
    held: [3, "m", "first-hand"],
    ceiling: 10,
    relayed: [10, "z"],
    acceptance: "check",
  },
  {
    what: "after a version drop, a record above the ceiling is an update",
    held: [3, "m", "first-hand"],
    ceiling: 10,
    relayed: [11, "z"],
    acceptance: "accept",
  },
  {
    what: "a jump of maxVersionJump is accepted",
    held: [10, "m", "first-hand"],
    relayed: [10 + maxVersionJump, "z"],
    acceptance: "accept",
  },
  {
    what: "a larger jump is checked with the member",
    held: [10, "m", "first-hand"],
    relayed: [11 + maxVersionJump, "z"],
    acceptance: "check",
  },
  {
    what: "maxVersion is accepted",
    held: [maxVersion - 1, "m", "first-hand"],
    relayed: [maxVersion, "z"],
    acceptance: "accept",
  },
  {
    what: "a version out of range is checked with the member, however small the jump",
    held: [maxVersion, "m", "first-hand"],
    relayed: [maxVersion + 1, "z"],
    acceptance: "check",
  },
  {
    what: "the int32 maximum is checked with the member",
    held: [10, "m", "relayed"],
    relayed: [MAX_INT32, "z"],
    acceptance: "check",
  },
];

test.each(CASES)("$what", ({ held, ceiling, relayed, acceptance }) => {
  const address = "10.0.0.1:7946";
  const [version, name, source] = held;
  const entry: MemberEntry = {
    address,
    claim: { record: { address, version, deleted: false, name }, source },
    status: "live",
    ceiling: ceiling ?? NO_CEILING,
    saidToLeave: false,
    deadAtMs: 0,
  };
  const record = { address, version: relayed[0], deleted: false, name: relayed[1] };
  expect(judgeRelayed(entry, record, DEFAULT_LIMITS)).toBe(acceptance);
});
