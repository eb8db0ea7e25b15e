import { expect, test } from "vitest";
import { outgoingOf } from "./outgoing.js";

/**
 * Returns the indexes of the holders that a deploy is assumed to be about to kill. Each letter is a holder, oldest
 * first: `e` is established, `p` is new (on probation), and `r` is new and has seen an older holder go.
 */
function outgoingAmong(letters) {
  const workers = [...letters].map((letter, index) => ({
    address: `${index}`,
    ageMs: -index,
    isOnProbation: letter !== "e",
    isReplacement: letter === "r",
  }));
  return [...outgoingOf(workers.reverse())].sort().join("");
}

test.each([
  [
    "no holder counts as about to be killed by a deploy while there are fewer new holders than old holders",
    "eeepp",
    "",
  ],
  [
    "the old holders count as about to be killed by a deploy when there are as many new holders",
    "eeeppp",
    "012",
  ],
  [
    "a recently restarted holder counts as about to be killed by a deploy if it is in the older half of the holders",
    "eerppp",
    "012",
  ],
  [
    "the holders started by a recent deploy count as about to be killed by the next deploy",
    "errppp",
    "012",
  ],
  [
    "in a rolling deploy, only the long-running holders count as about to be killed",
    "eerrrp",
    "01",
  ],
])("%s", (_, letters, expected) => {
  expect(outgoingAmong(letters)).toBe(expected);
});
