// No link or path in the documents is dead.

import { posix } from "node:path";
import { describe, expect, test } from "vitest";
import { DOCUMENTS, exists, read, tableRows } from "../../support/markdown.js";

interface Link {
  readonly document: string;
  readonly to: string;
  /** The file that it leads to, from the root. */
  readonly file: string;
  readonly heading: string | undefined;
}

/** Without what stands in blocks of code. */
function proseOf(document: string): string {
  return read(document).replace(/^```[\s\S]*?^```$/gm, "");
}

function linksOf(document: string): Link[] {
  const links = proseOf(document).matchAll(/\]\(([^)\s]+)\)|\bsrc="([^"]+)"/g);
  return Array.from(links, ([, inText, inTag]) => inText ?? inTag ?? "")
    .filter((to) => !/^[a-z]+:/.test(to))
    .map((to) => {
      const [path = "", heading] = to.split("#");
      const file = path === "" ? document : posix.join(posix.dirname(document), path);
      return { document, to, file, heading };
    });
}

/** As they are written in links. */
function headingsOf(document: string): Set<string> {
  const headings = Array.from(proseOf(document).matchAll(/^#+ (.+)$/gm), ([, text = ""]) => text);
  return new Set(
    headings.map((text) => {
      const words = text.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").toLowerCase();
      return words.replace(/[^\p{L}\p{N}_\s-]/gu, "").replace(/\s/g, "-");
    }),
  );
}

describe.each(DOCUMENTS)("%s", (document) => {
  const links = linksOf(document);

  test("links to files that exist", () => {
    const dead = links.filter(({ file }) => !exists(file));
    expect(dead.map(({ to }) => to)).toEqual([]);
  });

  test("names paths that exist", () => {
    const paths = read(document).match(
      /(?<=[`\s])(?:src|test|scripts|deploy|proto|examples)\/[\w./-]*[\w/]/g,
    );
    expect((paths ?? []).filter((path) => !exists(path))).toEqual([]);
  });

  test("links to headings that exist", () => {
    const lost = links.filter(({ file, heading }) => {
      return heading !== undefined && file.endsWith(".md") && !headingsOf(file).has(heading);
    });
    expect(lost.map(({ to }) => to)).toEqual([]);
  });
});

test("README.md's table lists every page under docs/", () => {
  const listed = tableRows(read("README.md"), "page").map(([cell = ""]) => cell.split(/[()]/)[1]);
  expect(listed.sort()).toEqual(DOCUMENTS.filter((path) => path.startsWith("docs/")).sort());
});
