// Finds the statements of declaration files that the entry points lead to. It follows names, not whole files,
// since a public type often shares its file with an internal class, whose imports lead to all the rest.

import { dirname, resolve } from "node:path";
import ts from "typescript";

/** Stands for every name of a file. */
const ALL = "*";
const REFERENCES = /^\/{3} <reference .*\s*/gm;

interface Module {
  readonly file: ts.SourceFile;
  readonly names: Set<string>;
  /** Statements, and the single names of imports and exports. */
  readonly kept: Set<ts.Node>;
}

/** Gives the text of the needed declarations, by source file. */
export function reachedDeclarations(
  entries: readonly string[],
  declarationsOf: (source: string) => string,
): Map<string, string> {
  const modules = new Map<string, Module>();

  function reach(source: string, name: string): void {
    const module = modules.getOrInsertComputed(source, () => ({
      file: ts.createSourceFile(source, declarationsOf(source), ts.ScriptTarget.Latest, true),
      names: new Set(),
      kept: new Set(),
    }));
    if (module.names.has(name)) return;
    module.names.add(name);
    for (const statement of module.file.statements) {
      for (const part of listOf(statement) ?? [statement]) {
        if (module.kept.has(part) || !isNeededFor(name, part)) continue;
        module.kept.add(statement).add(part);
        followPart(source, statement, part);
      }
    }
  }

  function followPart(source: string, statement: ts.Node, part: ts.Node): void {
    const from = specifierOf(statement);
    if (from === undefined) follow(source, part);
    else followImport(source, from, part === statement ? undefined : part);
  }

  /** Any identifier counts as a use, which can only keep too much. */
  function follow(source: string, node: ts.Node): void {
    if (ts.isIdentifier(node)) reach(source, node.text);
    if (ts.isImportTypeNode(node)) followImport(source, node.argument, node.qualifier);
    node.forEachChild((child) => follow(source, child));
  }

  function followImport(source: string, specifier: ts.Node, imported: ts.Node | undefined): void {
    const path = specifier.getText().slice(1, -1);
    if (!path.startsWith(".")) return;
    const target = resolve(dirname(source), path.replace(/\.js$/, ".ts"));
    reach(target, (imported && firstNameIn(imported)) ?? ALL);
  }

  for (const entry of entries) reach(entry, ALL);
  return new Map(Array.from(modules, ([source, module]) => [source, textOf(module)]));
}

function firstNameIn(node: ts.Node): string | undefined {
  return ts.isIdentifier(node) ? node.text : node.forEachChild(firstNameIn);
}

function specifierOf(node: ts.Node): ts.Node | undefined {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) return node.moduleSpecifier;
  return undefined;
}

/** The names between the braces of an import or an export. */
function listOf(node: ts.Node): ts.NodeArray<ts.Node> | undefined {
  let list: ts.Node | undefined;
  if (ts.isExportDeclaration(node)) list = node.exportClause;
  if (ts.isImportDeclaration(node) && !node.importClause?.name)
    list = node.importClause?.namedBindings;
  if (list === undefined || !(ts.isNamedImports(list) || ts.isNamedExports(list))) return;
  return list.elements.length > 0 ? list.elements : undefined;
}

/** A statement without a name of its own, such as `export *` or `declare global`, is always needed. */
function isNeededFor(name: string, node: ts.Node): boolean {
  if (ts.isImportSpecifier(node)) return node.name.text === name;
  if (name === ALL || name === "default" || ts.isModuleDeclaration(node)) return true;
  if (ts.isVariableStatement(node))
    return node.declarationList.declarations.some((each) => isNeededFor(name, each));
  const declared = (node as ts.NamedDeclaration).name;
  return declared === undefined || declared.getText() === name;
}

function textOf({ file, kept }: Module): string {
  const isKept = (node: ts.Node): boolean => kept.has(node);
  const texts = file.statements.filter(isKept).map((statement) => {
    const list = listOf(statement);
    if (list === undefined) return statement.getFullText();
    const names = list.filter(isKept).map((name) => name.getFullText());
    const before = file.text.slice(statement.pos, list.pos);
    return before + names.join(",") + file.text.slice(list.end, statement.end);
  });
  // References stand before the first statement, and must outlast it.
  const references = file.text.match(REFERENCES) ?? [];
  return `${references.join("")}${texts.join("").replace(REFERENCES, "").trim()}\n`;
}
