import { expect, test } from "vitest";
import { VersionVector } from "./version-vector.js";
import { winningCopy } from "./winning-copy.js";

/** A copy that shares term 7 with the others, and then has a term of its own. */
function copyOf(term, stamp, isOld) {
  const versions = new VersionVector();
  versions.beginEmpty(1, false);
  versions.see(7, 10);
  versions.see(term, stamp);
  if (isOld) versions.markOld();
  return { summary: { ...versions.summary, highestStamp: stamp } };
}

test("of two diverged copies of an atomic store, the current one wins over an old one that was written later", () => {
  const [current, old] = [copyOf(8, 20, false), copyOf(9, 30, true)];
  expect(winningCopy(current, old.summary)).toBe("own");
  expect(winningCopy(old, current.summary)).toBe("source");
});
