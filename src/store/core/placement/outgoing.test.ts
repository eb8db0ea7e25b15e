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
    "shard placement does not expect a deploy to kill any holder while long-running holders outnumber recently started ones",
    "eeepp",
    "",
  ],
  [
    "shard placement expects a deploy to kill the old holders as soon as an equal number of new holders has started",
    "eeeppp",
    "012",
  ],
  [
    "shard placement expects a deploy to kill the older half of the holders, even if one of them has recently restarted",
    "eerppp",
    "012",
  ],
  [
    "when two deploys follow each other closely, shard placement expects the second deploy to kill the holders that the first one started",
    "errppp",
    "012",
  ],
  [
    "during a rolling deploy, shard placement expects only the long-running holders to be killed, not the recently started ones",
    "eerrrp",
    "01",
  ],
])("%s", (_, letters, expected) => {
  expect(outgoingAmong(letters)).toBe(expected);
});
