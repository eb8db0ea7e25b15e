// Checks that the repository files, headings and paths that the documents refer to exist.

import { describe, expect, test } from "vitest";
import {
  API_PAGES,
  DOCUMENTS,
  exists,
  filesBelow,
  headingsOf,
  linksOf,
  read,
} from "../../support/markdown.js";

const HEADINGS = new Map(DOCUMENTS.map((document) => [document, headingsOf(document)]));

describe.each(DOCUMENTS)("%s", (document) => {
  const links = linksOf(document);

  test("a documentation page links only to files that exist", () => {
    const dead = links.filter(({ file }) => !exists(file));
    expect(dead.map(({ to }) => to)).toEqual([]);
  });

  test("a documentation page mentions only repository paths that exist", () => {
    const paths = read(document).match(
      /(?<=[`\s])(?:docs|src|dashboard|test|scripts|deploy|proto|examples)\/[\w./-]*[\w/]/g,
    );
    expect((paths ?? []).filter((path) => !exists(path))).toEqual([]);
  });

  test("a documentation page links only to headings that exist", () => {
    const lost = links.filter(({ file, heading }) => {
      return heading !== undefined && file.endsWith(".md") && !HEADINGS.get(file)?.has(heading);
    });
    expect(lost.map(({ to }) => to)).toEqual([]);
  });
});

test("docs/README.md or the API index links to every page of the manual", () => {
  const apiLinks = linksOf("docs/reference/api.md").filter(({ file }) => API_PAGES.includes(file));
  const links = [...linksOf("docs/README.md"), ...apiLinks];
  const listed = ["docs/README.md", ...links.map(({ file }) => file)];
  const pages = DOCUMENTS.filter((path) => path.startsWith("docs/"));
  expect(pages.filter((page) => !listed.includes(page))).toEqual([]);
});

test("every manual page and heading that the code mentions exists", () => {
  const files = ["src", "dashboard", "proto", "deploy", "examples", "scripts", "bench"].flatMap(
    filesBelow,
  );
  const named = files.flatMap((file) => read(file).match(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g) ?? []);
  expect(named).not.toEqual([]);
  const dead = named.filter((name) => {
    const [page, heading] = name.split("#");
    return !exists(page) || (heading !== undefined && !headingsOf(page).has(heading));
  });
  expect(dead).toEqual([]);
});
