// Writes the declarations that the public entry points lead to, and no others. It checks no types: `check:static` does.

import { basename, relative, resolve } from "node:path";
import ts from "typescript";
import { reachedDeclarations } from "./build/declarations.js";
import { type BuiltFile, INSTALLED, isDeclaration, MANIFEST, writeDist } from "./build/dist.js";

const entries = Object.values(MANIFEST.exports).flatMap(
  ({ types }) => types?.replace(/dist(.*)d\.ts$/, "src$1ts") ?? [],
);
const { config } = ts.readConfigFile("tsconfig.json", ts.sys.readFile);
const options: ts.CompilerOptions = {
  ...ts.parseJsonConfigFileContent(config, ts.sys, resolve()).options,
  noCheck: true,
  noEmit: false,
  noEmitOnError: false,
  declaration: true,
  emitDeclarationOnly: true,
  rootDir: resolve("src"),
  outDir: resolve("dist"),
};
const host = ts.createCompilerHost(options);
// Comments are copied as text, so parsing their tags would only take time.
host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
const program = ts.createProgram(entries, options, host);

const files: BuiltFile[] = [];
const sources = entries.map((path) => resolve(path));
for (const [source, contents] of reachedDeclarations(sources, declarationsOf)) {
  const where = relative(".", source);
  files.push({ path: where.replace(/^src(.*)ts$/, "dist$1d.ts"), contents });
  for (const { fileName } of ts.preProcessFile(contents).importedFiles) {
    if (!fileName.startsWith(".") && !hasTypesWhereInstalled(fileName)) {
      throw new Error(
        `The types of ${where} are public, and name ${fileName}, whose types are not.`,
      );
    }
  }
}
// CommonJS programs get the same declarations, so that both kinds of module can exchange a peer.
for (const { types } of Object.values(MANIFEST.exports)) {
  if (types === undefined) continue;
  const contents = `export * from "./${basename(types, ".d.ts")}.js";\n`;
  files.push({ path: types.replace(/ts$/, "cts"), contents });
}
writeDist(files, isDeclaration);

function declarationsOf(source: string): string {
  const written: string[] = [];
  const file = program.getSourceFile(source);
  if (file === undefined) throw new Error(`${source} is missing.`);
  const { diagnostics } = program.emit(file, (_, contents) => written.push(contents));
  if (written[0] !== undefined) return written[0];
  throw new Error(ts.formatDiagnostics(diagnostics, host));
}

function hasTypesWhereInstalled(module: string): boolean {
  if (module.startsWith("gossip/internal/")) return false;
  return (
    module.startsWith("node:") || INSTALLED.some((name) => `${module}/`.startsWith(`${name}/`))
  );
}
