// Reads the doc comments of an interface's properties, as Markdown on one line.

import { readFileSync } from "node:fs";
import ts from "typescript";

/** By the property's name, in the order of the declaration. */
export function docComments(path: string, name: string): ReadonlyMap<string, string> {
  const file = ts.createSourceFile(path, readFileSync(path, "utf8"), ts.ScriptTarget.Latest, true);
  const found = file.statements
    .filter(ts.isInterfaceDeclaration)
    .find((one) => one.name.text === name);
  if (found === undefined) throw new Error(`${path} has no interface ${name}.`);
  const properties = found.members.filter(ts.isPropertySignature);
  return new Map(properties.map((property) => [property.name.getText(), commentOf(property)]));
}

function commentOf(property: ts.PropertySignature): string {
  const text = ts.getTextOfJSDocComment(ts.getJSDocCommentsAndTags(property)[0]?.comment);
  if (text === undefined) throw new Error(`${property.name.getText()} has no doc comment.`);
  return text.replace(/\s+/g, " ").replace(/\{@link ([\w.]+) ?\}/g, "`$1`");
}
