// Tests conflicts between two processes with the same address. The process that is reachable at the address keeps it,
// and the other goes quiet. If each reaches itself there, their refutations are rate limited.

import { beforeEach, describe, expect, test } from "vitest";
import { nativeRecord } from "../../../../test/support/native-records.js";
import type { MemberRecord } from "../table/member-record.js";
import { AddressConflict } from "./address-conflict.js";

const ADDRESS = "10.0.0.1:7946";
const OTHER = { isOurs: false, generation: 60_000 };
const SELF = { isOurs: true, generation: 1_000 };

let happened: string[] = [];
let own: AddressConflict;

beforeEach(() => {
  happened = [];
  const note = (what: string) => () => {
    happened.push(what);
  };
  own = new AddressConflict(ADDRESS, 1_000, {
    dialOwnAddress: note("dial"),
    riseAbove: ({ generation }) => {
      happened.push(`rise ${generation}`);
    },
    onYield: note("yield"),
    onResume: note("resume"),
    onConflict: (message) => {
      happened.push(`conflict ${message}`);
    },
  });
});

function claim(generation: number): MemberRecord {
  return nativeRecord(ADDRESS, { generation });
}

/** Runs the timers that are due up to `endMs`, and returns the times at which they ran. */
function runUntil(endMs: number): number[] {
  const atMs: number[] = [];
  for (let next = own.nextAtMs(); next <= endMs; next = own.nextAtMs()) {
    own.onTimeout(next);
    atMs.push(next);
    if (own.nextAtMs() <= next) throw new Error("it is due at once, again");
  }
  return atMs;
}

test("a peer that receives a newer record of its own address refutes the record immediately, and dials its own address", () => {
  own.onSuperseded(claim(5), 0);
  expect(happened).toEqual(["dial", "rise 5"]);
  own.onAnswer(SELF, true, 1);
  expect(own.hasYielded).toBe(false);
});

test("a peer gives up its address if another process answers there, and reports the start times of both processes", () => {
  own.onSuperseded(claim(5), 0);
  own.onAnswer(OTHER, true, 1);
  expect(own.hasYielded).toBe(true);
  expect(happened.at(-1)).toBe("yield");
  expect(happened.at(-2)).toContain(`another process also uses the address ${ADDRESS}`);
  expect(happened.at(-2)).toContain("2024-01-01T00:01:00.000Z by its clock, this one at");
  own.onSuperseded(claim(9), 2);
  expect(happened.filter((what) => what.startsWith("rise"))).toEqual(["rise 5"]);
});

test("a peer keeps its address and reports a conflict when another process connects to it and claims the same address", () => {
  own.onAnswer(OTHER, false, 0);
  expect(happened).toHaveLength(1);
  expect(happened[0]).toContain("conflict");
  expect(own.hasYielded).toBe(false);
});

describe("a peer that has gone silent because another process answers at its address", () => {
  beforeEach(() => {
    own.onSuperseded(claim(5), 0);
    own.onAnswer(OTHER, true, 0);
    happened = [];
  });

  test("a peer that has lost its address to another process checks the address again after 30 s, and backs off to 5 min", () => {
    const looks: number[] = [];
    for (let now = 0; looks.length < 7;) {
      const [at = 0] = runUntil(own.nextAtMs());
      looks.push(at - now);
      now = at;
      own.onAnswer(OTHER, true, at);
    }
    expect(looks).toEqual([30_000, 60_000, 120_000, 240_000, 300_000, 300_000, 300_000]);
    expect(happened).not.toContain("yield");
  });

  test.each([
    ["gets no answer", () => own.onNoAnswer(30_001)],
    ["reaches itself", () => own.onAnswer(SELF, true, 30_001)],
  ])(
    "a peer that has lost its address to another process resumes when it dials the address again and %s",
    (_, end) => {
      runUntil(30_000);
      end();
      expect(happened).toEqual(["dial", "resume"]);
      expect(own.hasYielded).toBe(false);
      expect(own.nextAtMs()).toBe(Number.POSITIVE_INFINITY);
    },
  );
});

test("a peer that still answers at its own address refutes another process's claims to that address at most twice a second, and reports the conflict", () => {
  const risesMs: number[] = [];
  let now = 0;
  for (let generation = 2; risesMs.length < 8; generation += 2) {
    happened = [];
    own.onSuperseded(claim(generation), now);
    own.onAnswer(SELF, true, now);
    if (!happened.includes(`rise ${generation}`)) [now = now] = runUntil(now + 60_000);
    expect(happened).toContain(`rise ${generation}`);
    risesMs.push(now);
  }
  const waitsMs = risesMs.slice(1).map((atMs, index) => atMs - (risesMs[index] ?? 0));
  expect(waitsMs).toEqual(waitsMs.map(() => 500));
  expect(happened.some((what) => what.startsWith("conflict"))).toBe(true);
});

test("an address conflict message clamps the rival process's start time to the range of Date", () => {
  own.onAnswer({ isOurs: false, generation: Number.MAX_SAFE_INTEGER }, false, 0);
  expect(happened[0]).toContain("it was started at +275760-09-13T00:00:00.000Z by its clock");
});
