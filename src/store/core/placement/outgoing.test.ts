import { expect, test } from "vitest";
import { outgoingOf } from "./outgoing.js";

/**
 * Returns the indexes of the outgoing workers. Each letter is a worker, oldest first: `e` is established, `p` is on
 * probation, and `r` is a replacement on probation.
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
  ["no worker is outgoing while there are fewer new workers than old workers", "eeepp", ""],
  ["the old workers are outgoing when there are as many new workers", "eeeppp", "012"],
  ["an old worker is outgoing even if it has restarted recently", "eerppp", "012"],
  ["the replicas of a recent deploy are outgoing in the next deploy", "errppp", "012"],
  ["in a rolling deploy, only the established workers are outgoing", "eerrrp", "01"],
])("%s", (_, letters, expected) => {
  expect(outgoingAmong(letters)).toBe(expected);
});
