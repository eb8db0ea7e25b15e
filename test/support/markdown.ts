// Helpers that read and parse the project's Markdown documents.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";

/**
 * Returns the rows of all Markdown tables whose first column has the header `heading`. Each row is an array of cells,
 * with backticks removed.
 */
export function tableRows(markdown: string, heading: string): string[][] {
  const rows: string[][] = [];
  let isWanted = false;
  let isHead = true;
  for (const line of markdown.split("\n")) {
    if (!line.startsWith("|")) {
      isHead = true;
      continue;
    }
    const cells = line
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.replaceAll("`", "").trim());
    if (isHead) {
      isWanted = cells[0] === heading;
      isHead = false;
    } else if (isWanted && !/^[\s|:-]+$/.test(line)) {
      rows.push(cells);
    }
  }
  return rows;
}

const ROOT = new URL("../../", import.meta.url);

/** The paths of all Markdown documents, relative to the repository root. */
export const DOCUMENTS = [
  ...readdirSync(ROOT),
  ...["docs", "src", "bench", "examples"].flatMap(filesBelow),
].filter((path) => path.endsWith(".md"));

/** The generated pages of the API reference. Their examples are fragments, which assume a started `peer`. */
export const API_PAGES = filesBelow("docs/reference/api");

/** Returns the paths of all files in a folder and its subfolders, relative to the repository root. */
export function filesBelow(folder: string): string[] {
  return readdirSync(new URL(folder, ROOT), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    return entry.isDirectory() ? filesBelow(path) : [path];
  });
}

/** Reads a text file. `path` is relative to the repository root. */
export function read(path: string): string {
  return readFileSync(new URL(path, ROOT), "utf8");
}

export function exists(path: string): boolean {
  return existsSync(new URL(path, ROOT));
}

/** Returns the code blocks of the given language in a document. `document` is relative to the repository root. */
export function blocksOf(document: string, language: string): string[] {
  const blocks = read(document).matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm);
  return Array.from(blocks).flatMap(([, of, text = ""]) => (of === language ? [text] : []));
}

interface Link {
  readonly document: string;
  readonly to: string;
  /** The link's target file, relative to the repository root. */
  readonly file: string;
  readonly heading: string | undefined;
}

/** Returns the text of a document without its code blocks. */
function proseOf(document: string): string {
  return read(document).replace(/^```[\s\S]*?^```$/gm, "");
}

export function linksOf(document: string): Link[] {
  const links = proseOf(document).matchAll(/\]\(([^)\s]+)\)|\bsrc="([^"]+)"/g);
  return Array.from(links, ([, inText, inTag]) => inText ?? inTag ?? "")
    .filter((to) => !/^[a-z]+:/.test(to))
    .map((to) => {
      const [path = "", heading] = to.split("#");
      const file = path === "" ? document : posix.join(posix.dirname(document), path);
      return { document, to, file, heading };
    });
}

/** Returns the headings of a document as the anchors that links use. */
export function headingsOf(document: string): Set<string> {
  const headings = Array.from(proseOf(document).matchAll(/^#+ (.+)$/gm), ([, text = ""]) => text);
  return new Set(
    headings.map((text) => {
      const words = text.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").toLowerCase();
      return words.replace(/[^\p{L}\p{N}_\s-]/gu, "").replace(/\s/g, "-");
    }),
  );
}
