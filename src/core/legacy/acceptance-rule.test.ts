// What a relayed record about a live member is worth, case by case: an update, a reason to ask the member
// itself, or nothing.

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
  /** What we hold: version, name, and how we came by it. */
  readonly held: readonly [version: number, name: string, source: Claim["source"]];
  readonly ceiling?: number;
  readonly relayed: readonly [version: number, name: string];
  readonly acceptance: Acceptance;
}

const CASES: readonly Case[] = [
  {
    what: "a lower version is out of date",
    held: [10, "m", "first-hand"],
    relayed: [9, "z"],
    acceptance: "ignore",
  },
  {
    what: "a lower version is out of date also below a ceiling",
    held: [10, "m", "first-hand"],
    ceiling: 50,
    relayed: [9, "z"],
    acceptance: "ignore",
  },
  {
    what: "the same is nothing new",
    held: [10, "m", "first-hand"],
    relayed: [10, "m"],
    acceptance: "ignore",
  },
  {
    what: "the same is nothing new, below a ceiling neither",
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
    what: "another name at the version that the member itself gave is to be asked about",
    held: [10, "m", "first-hand"],
    relayed: [10, "z"],
    acceptance: "check",
  },
  {
    what: "of two relayed names at one version the one that wins is taken",
    held: [10, "m", "relayed"],
    relayed: [10, "z"],
    acceptance: "accept",
  },
  {
    what: "of two relayed names at one version the one that loses is to be asked about",
    held: [10, "m", "relayed"],
    relayed: [10, "a"],
    acceptance: "check",
  },
  {
    what: "after a fall, what is below the ceiling may be of the boot before",
    held: [3, "m", "first-hand"],
    ceiling: 10,
    relayed: [9, "z"],
    acceptance: "check",
  },
  {
    what: "after a fall, what is at the ceiling may be of the boot before",
    held: [3, "m", "first-hand"],
    ceiling: 10,
    relayed: [10, "z"],
    acceptance: "check",
  },
  {
    what: "after a fall, what is above the ceiling is an update",
    held: [3, "m", "first-hand"],
    ceiling: 10,
    relayed: [11, "z"],
    acceptance: "accept",
  },
  {
    what: "the longest jump that is believed",
    held: [10, "m", "first-hand"],
    relayed: [10 + maxVersionJump, "z"],
    acceptance: "accept",
  },
  {
    what: "an absurd jump is to be asked about",
    held: [10, "m", "first-hand"],
    relayed: [11 + maxVersionJump, "z"],
    acceptance: "check",
  },
  {
    what: "the highest version that is believed",
    held: [maxVersion - 1, "m", "first-hand"],
    relayed: [maxVersion, "z"],
    acceptance: "accept",
  },
  {
    what: "a version out of range is to be asked about, however near",
    held: [maxVersion, "m", "first-hand"],
    relayed: [maxVersion + 1, "z"],
    acceptance: "check",
  },
  {
    what: "the end of int32 is to be asked about",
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
