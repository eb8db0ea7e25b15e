// The documents that have generated tables. `npm run generate` writes them, or checks them.

import { readFileSync } from "node:fs";
import type { GeneratedFile } from "../generated-file.js";
import { apiSections, metricSections } from "./api-tables.js";
import { cliSections } from "./cli-tables.js";
import { redisSections } from "./redis-tables.js";
import { withSections } from "./sections.js";

export const DOCUMENTS: readonly GeneratedFile[] = Object.entries({
  "docs/reference/api.md": apiSections(),
  "docs/reference/command.md": cliSections(),
  "docs/guides/redis-protocol.md": redisSections(),
  "docs/reference/metrics.md": metricSections(),
}).map(([path, sections]) => {
  const text = readFileSync(path, "utf8");
  return { path, text, fresh: withSections(path, text, sections) };
});
