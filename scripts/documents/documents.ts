// The documents that have generated tables. `npm run generate` writes them, or checks them.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { cliSections } from "./cli-tables.js";
import { metricSections } from "./metric-table.js";
import { limitSections, optionSections } from "./option-tables.js";
import { type Sections, withSections } from "./sections.js";

const DOCUMENTS = Object.entries({
  "docs/CLI.md": cliSections(),
  "docs/LIMITS.md": limitSections(),
  "docs/METRICS.md": metricSections(),
  "docs/OPTIONS.md": optionSections(),
});

export function writeDocuments(): void {
  for (const [path, sections] of DOCUMENTS) writeFileSync(path, freshText(path, sections));
}

export function staleDocuments(): string[] {
  return DOCUMENTS.flatMap(([path, sections]) => {
    return readFileSync(path, "utf8") === freshText(path, sections) ? [] : [path];
  });
}

/** Formatted, so that the formatter and the generator do not undo each other's work. */
function freshText(path: string, sections: Sections): string {
  const input = withSections(path, readFileSync(path, "utf8"), sections);
  const argv = ["node_modules/@biomejs/biome/bin/biome", "format", `--stdin-file-path=${path}`];
  return execFileSync(process.execPath, argv, { input, encoding: "utf8" });
}
