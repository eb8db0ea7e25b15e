// Reads doc comments from the source, each as its first paragraph on one line of Markdown.

import { readFileSync } from "node:fs";
import ts from "typescript";

export type Comments = readonly (readonly [name: string, comment: string])[];

/** The comments of an interface's properties, without the deprecated ones. */
export function propertyComments(path: string, name: string): Comments {
  const found = statementsOf(path)
    .filter(ts.isInterfaceDeclaration)
    .find((one) => one.name.text === name);
  if (found === undefined) throw new Error(`${path} has no interface ${name}.`);
  return found.members
    .filter(ts.isPropertySignature)
    .filter((property) => ts.getJSDocDeprecatedTag(property) === undefined)
    .map((property) => [property.name.getText(), commentOf(property)]);
}

/** The comments of the strings in `const name = [...] as const`. */
export function elementComments(path: string, name: string): Comments {
  const value = statementsOf(path)
    .filter(ts.isVariableStatement)
    .flatMap((statement) => statement.declarationList.declarations)
    .find((declaration) => declaration.name.getText() === name)?.initializer;
  const list = value !== undefined && ts.isAsExpression(value) ? value.expression : value;
  if (list === undefined || !ts.isArrayLiteralExpression(list)) {
    throw new Error(`${path} has no list ${name}.`);
  }
  return list.elements.filter(ts.isStringLiteral).map((one) => [one.text, commentOf(one)]);
}

function statementsOf(path: string): readonly ts.Statement[] {
  const text = readFileSync(path, "utf8");
  return ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true).statements;
}

function commentOf(node: ts.Node): string {
  const before = node.getFullText().slice(0, node.getLeadingTriviaWidth());
  const [, comment] = /\/\*\*(.*?)\*\//s.exec(before) ?? [];
  if (comment === undefined) throw new Error(`Give ${node.getText()} a doc comment.`);
  const [paragraph = ""] = comment.replace(/^ *\*/gm, "").trim().split("\n\n");
  return paragraph.replace(/\s+/g, " ").replace(/\{@link (?:\w+Options\.)?([\w.]+) ?\}/g, "`$1`");
}
