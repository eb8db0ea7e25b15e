// Keeps the documents short. Generated pages and tables do not count.

import { expect, test } from "vitest";
import { API_PAGES, DOCUMENTS, read } from "../../support/markdown.js";

const HAND_WRITTEN = DOCUMENTS.filter((document) => !API_PAGES.includes(document));
const MANUAL = HAND_WRITTEN.filter((document) => document.startsWith("docs/"));

/** Counts as `wc -w` does, so code and the bars of tables count too. */
function wordsIn(documents: string[]): number {
  const text = documents.map(read).join("\n");
  return text.replace(/<!-- generated: .*?<!-- end generated -->/gs, "").match(/\S+/g).length;
}

test("the manual has at most 41 pages", () => {
  expect(MANUAL.length).toBeLessThanOrEqual(41);
});

test.each([
  ["the README has", 1_300, ["README.md"]],
  ["the manual has", 42_000, MANUAL],
  ["all documents together have", 65_000, HAND_WRITTEN],
])("%s at most %i words", (_, limit, documents) => {
  expect(wordsIn(documents)).toBeLessThanOrEqual(limit);
});
