// Reading the Markdown of the documents.

import { existsSync, readdirSync, readFileSync } from "node:fs";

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
export const DOCUMENTS = ["", "docs/"].flatMap((folder) => {
  const names = readdirSync(new URL(`./${folder}`, ROOT)).filter((name) => name.endsWith(".md"));
  return names.map((name) => `${folder}${name}`);
});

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
