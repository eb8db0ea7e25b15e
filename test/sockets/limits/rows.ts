// Turns a table of limits into tests. Each row is either tested at the limit and one beyond it, or names the file that
// tests it.

import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";

const ROOT = new URL("../../../", import.meta.url);
/**
 * The default value that a test gives to the limit under test. It is small, so that the test reaches the limit quickly.
 */
const FEW = 4;

/** Tests a configurable limit. `fits` returns whether `amount` is accepted when the limit is set to `limit`. */
interface Probe {
  readonly type: "probe";
  readonly limit: number;
  fits(amount: number, limit: number): boolean | Promise<boolean>;
}

/** Tests a bound that cannot be configured. `fits` returns whether `amount` is accepted. */
interface FixedProbe {
  readonly type: "fixed";
  readonly bound: number;
  fits(amount: number): boolean | Promise<boolean>;
}

/** Marks a limit that is tested in another file: either a unit test next to the source, or a test in test/sockets. */
interface Elsewhere {
  readonly type: "elsewhere";
  readonly file: string;
}

/** One entry in a table of limits, which says how that limit is tested. */
export type Row = Probe | FixedProbe | Elsewhere;

export function few(fits: Probe["fits"], limit = FEW): Probe {
  return { type: "probe", limit, fits };
}

export function fixed(bound: number, fits: FixedProbe["fits"]): FixedProbe {
  return { type: "fixed", bound, fits };
}

export function elsewhere(file: string): Elsewhere {
  return { type: "elsewhere", file };
}

/** Declares the tests for every limit in the table `rows`. */
export function testRows(rows: Readonly<Record<string, Row>>): void {
  describe.each(Object.entries(rows))("%s", (name, row) => testRow(name, row));
}

function testRow(name: string, row: Row): void {
  switch (row.type) {
    case "probe":
      return testProbe(row);
    case "fixed":
      return testFixed(row);
    case "elsewhere":
      return testElsewhere(name, row);
    default:
      row satisfies never;
  }
}

function testProbe({ limit, fits }: Probe): void {
  test("a configurable limit accepts an amount equal to the limit", async () =>
    expect(await fits(limit, limit)).toBe(true));
  test("a configurable limit refuses an amount that exceeds it by one", async () =>
    expect(await fits(limit + 1, limit)).toBe(false));
  // Proves that the refusal in the previous test is caused by this limit and by nothing else.
  test("a configurable limit accepts a previously refused amount after the limit is raised", async () => {
    expect(await fits(limit + 1, limit + 2)).toBe(true);
  });
}

function testFixed({ bound, fits }: FixedProbe): void {
  test("a non-configurable limit accepts an amount equal to the limit", async () =>
    expect(await fits(bound)).toBe(true));
  test("a non-configurable limit refuses an amount that exceeds it by one", async () =>
    expect(await fits(bound + 1)).toBe(false));
}

function testElsewhere(name: string, { file }: Elsewhere): void {
  test(`the file ${file}, which is listed as testing this limit, mentions the limit's name`, () => {
    expect(readFileSync(new URL(file, ROOT), "utf8")).toContain(name);
  });
}
