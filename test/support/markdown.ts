// Reading the Markdown of the documents.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";

/**
 * The rows of the Markdown tables whose first column is headed by `heading`, as their cells without
 * the marks of code.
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

/** Every document, by its path from the root. */
export const DOCUMENTS = [...readdirSync(ROOT), ...filesBelow("docs")].filter((path) =>
  path.endsWith(".md"),
);

/** The files in a folder and its subfolders, by their paths from the root. */
export function filesBelow(folder: string): string[] {
  return readdirSync(new URL(folder, ROOT), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    return entry.isDirectory() ? filesBelow(path) : [path];
  });
}

/** The text of a file, by its path from the root. */
export function read(path: string): string {
  return readFileSync(new URL(path, ROOT), "utf8");
}

export function exists(path: string): boolean {
  return existsSync(new URL(path, ROOT));
}

/** The blocks of code of that language, in the document at that path from the root. */
export function blocksOf(document: string, language: string): string[] {
  const blocks = read(document).matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm);
  return Array.from(blocks).flatMap(([, of, text = ""]) => (of === language ? [text] : []));
}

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

/** As they are written in links. */
export function headingsOf(document: string): Set<string> {
  const headings = Array.from(proseOf(document).matchAll(/^#+ (.+)$/gm), ([, text = ""]) => text);
  return new Set(
    headings.map((text) => {
      const words = text.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").toLowerCase();
      return words.replace(/[^\p{L}\p{N}_\s-]/gu, "").replace(/\s/g, "-");
    }),
  );
}
