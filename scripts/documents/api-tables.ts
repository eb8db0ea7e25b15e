// The tables that TypeDoc cannot write: the entry points, the error codes, the rejection reasons and the metrics.

import { readFileSync } from "node:fs";
import ts from "typescript";
import { HISTOGRAM_DEFINITIONS, METRIC_DEFINITIONS } from "../../src/metrics/definitions.js";
import { REDIS_DEFINITIONS } from "../../src/metrics/redis-definitions.js";
import { PAGES } from "../reference/pages.js";
import { code, type Sections, table } from "./sections.js";

export function apiSections(): Sections {
  const pages = PAGES.map(({ name, title, entryPoint, subject }) => [
    title === entryPoint
      ? `[${code(title)}](api/${name}.md)`
      : `${code(entryPoint)}: [${title}](api/${name}.md)`,
    subject,
  ]);
  const codes = elementRows("src/base/core/errors.ts", "GOSSIP_ERROR_CODES");
  const reasons = elementRows("src/base/core/rejection.ts", "REJECTION_REASONS");
  return {
    "entry points": table(["import from", "subject"], pages),
    errors: table(["code", "meaning"], codes),
    rejections: table(["reason", "meaning"], reasons),
  };
}

export function metricSections(): Sections {
  const histograms = HISTOGRAM_DEFINITIONS.map((each) => ({ ...each, type: "histogram" }));
  const tableOf = (title: string, definitions) => {
    const rows = definitions
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ name, type, labels, help }) => [code(name), type, labels.map(code).join(", "), help]);
    return table([title, "type", "labels", "meaning"], rows);
  };
  return {
    metrics: tableOf("metric", [...METRIC_DEFINITIONS, ...histograms]),
    "redis metrics": tableOf("with `--redis`", REDIS_DEFINITIONS),
  };
}

/** The strings in `const name = [...] as const`, with their doc comments. TypeDoc ignores such comments. */
function elementRows(path: string, name: string): string[][] {
  const { initializer } = ts
    .createSourceFile(path, readFileSync(path, "utf8"), ts.ScriptTarget.Latest, true)
    .statements.filter(ts.isVariableStatement)
    .flatMap((statement) => statement.declarationList.declarations)
    .find((declaration) => declaration.name.getText() === name);
  return initializer.expression.elements.map((element) => [code(element.text), commentOf(element)]);
}

/** The first paragraph of a doc comment, on one line. */
function commentOf(node: ts.Node): string {
  const before = node.getFullText().slice(0, node.getLeadingTriviaWidth());
  const [, comment] = /\/\*\*(.*?)\*\//s.exec(before) ?? [];
  if (comment === undefined) throw new Error(`Give ${node.getText()} a doc comment.`);
  const [paragraph = ""] = comment.replace(/^ *\*/gm, "").trim().split("\n\n");
  return paragraph.replace(/\s+/g, " ").replace(/\{@link (?:\w+Options\.)?([\w.]+) ?\}/g, "`$1`");
}
