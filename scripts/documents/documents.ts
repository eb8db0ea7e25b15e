// The documents that have generated tables. `npm run generate` writes them, or checks them.

import { readFileSync, writeFileSync } from "node:fs";
import { apiSections, legacySections } from "./api-tables.js";
import { cliSections } from "./cli-tables.js";
import { withSections } from "./sections.js";

const DOCUMENTS = Object.entries({
  "docs/reference/api.md": apiSections(),
  "docs/reference/command.md": cliSections(),
  "docs/internals/legacy-protocol.md": legacySections(),
}).map(([path, sections]) => {
  const text = readFileSync(path, "utf8");
  return { path, text, fresh: withSections(path, text, sections) };
});

export function writeDocuments(): void {
  for (const { path, fresh } of DOCUMENTS) writeFileSync(path, fresh);
}

export function staleDocuments(): string[] {
  return DOCUMENTS.filter(({ text, fresh }) => text !== fresh).map(({ path }) => path);
}
