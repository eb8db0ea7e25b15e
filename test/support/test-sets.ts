// Puts the cases of one test into different sets of checks. CONTRIBUTING.md describes the sets.

import { test } from "vitest";

interface Cases<Case> {
  readonly quick: readonly Case[];
  readonly slow: readonly Case[];
}

/** Like `test.each`, but `npm test` runs only the quick cases. */
export function testEach<Case>({ quick, slow }: Cases<Case>) {
  return (title: string, run): void => {
    test.each(quick)(title, run);
    test.each(slow)(title, { tags: "slow" }, run);
  };
}

/** Makes the first cases quick, and the others slow. */
export function firstQuick<Case>(cases: readonly Case[], count = 1): Cases<Case> {
  return { quick: cases.slice(0, count), slow: cases.slice(count) };
}
