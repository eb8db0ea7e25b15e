// Renders the list of entry points into the JSON files that cannot import it.

import { readFileSync } from "node:fs";
import { ENTRY_POINTS } from "./entry-points.js";
import type { GeneratedFile } from "./generated-file.js";

const ENTRIES = Object.entries(ENTRY_POINTS);

export function entryPointFiles(): GeneratedFile[] {
  return [
    withProperties("package.json", { typesVersions: typesVersions(), exports: packageExports() }),
    withProperties("tsconfig.json", { paths: compilerPaths() }),
  ];
}

function packageExports(): object {
  const entries = ENTRIES.map(([name, source]) => {
    const types = declarationStem(source);
    // The build puts the agent's code directly into dist/, but its declarations mirror src/.
    const code = types.replace("/agent/", "/");
    const conditions = {
      require: { types: `${types}.d.cts`, ...requireConditions(code) },
      types: `${types}.d.ts`,
      default: `${code}.js`,
    };
    return [name.replace("gossip", "."), conditions];
  });
  return {
    ...Object.fromEntries(entries),
    "./internal/*.js": {
      require: requireConditions("./dist/internal/*"),
      default: "./dist/internal/*.js",
    },
    "./package.json": "./package.json",
  };
}

/** `require` gets the ES module wherever it can load one, so that a process has only one copy of each class. */
function requireConditions(stem: string): object {
  return { module: `${stem}.js`, "module-sync": `${stem}.js`, default: `${stem}.cjs` };
}

/** TypeScript's `node10` resolution ignores `exports`, and finds the subpaths here. */
function typesVersions(): object {
  const subpaths = ENTRIES.filter(([name]) => name !== "gossip").map(([name, source]) => [
    name.replace("gossip/", ""),
    [`${declarationStem(source)}.d.ts`],
  ]);
  return { "*": Object.fromEntries(subpaths) };
}

function compilerPaths(): object {
  return {
    ...Object.fromEntries(ENTRIES.map(([name, source]) => [name, [`./${source}`]])),
    "gossip/internal/*": ["./src/internal/*"],
  };
}

/** The path of a source file's declarations, without the extension. */
function declarationStem(source: string): string {
  return source.replace(/^src(.*)\.ts$/, "./dist$1");
}

/** Replaces the values of multi-line properties in the file's text, which preserves its comments and layout. */
function withProperties(path: string, properties: Record<string, object>): GeneratedFile {
  const text = readFileSync(path, "utf8");
  let fresh = text;
  for (const [key, value] of Object.entries(properties)) {
    const property = new RegExp(`^( +)"${key}": [[{]$.*?^\\1[\\]}]`, "ms");
    if (!property.test(fresh)) throw new Error(`${path} needs a multi-line property "${key}".`);
    const lines = `"${key}": ${formatted(path, value)}`;
    fresh = fresh.replace(property, (_, indent) => lines.replace(/^/gm, indent));
  }
  return { path, text, fresh };
}

/** Formats as Biome does: an array of one string takes one line, except in package.json. */
function formatted(path: string, value: object): string {
  const json = JSON.stringify(value, undefined, 2);
  return path === "package.json" ? json : json.replace(/\[\s+(".*")\s+\]/g, "[$1]");
}
