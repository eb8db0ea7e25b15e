// `node --import ./scripts/loader.ts FILE` runs one of the repository's TypeScript files. Node strips the types, and
// this hook only finds the imported files.

import { existsSync } from "node:fs";
import { enableCompileCache, registerHooks } from "node:module";
import { join } from "node:path";
import { ENTRY_POINTS } from "./entry-points.ts";

const ROOT = new URL("../", import.meta.url);
const SOURCE = new URL("src/", ROOT).href;

// The cache also holds the stripped code.
enableCompileCache(join(import.meta.dirname, "../.cache/compiled"));

registerHooks({
  resolve(specifier, context, nextResolve) {
    const { parentURL = "" } = context;
    const source = /\.m?ts$/.test(parentURL) ? sourceOf(specifier, parentURL) : undefined;
    return nextResolve(source && existsSync(source) ? source.href : specifier, context);
  },
});

/** The source gets the source for `gossip`, so that it runs before a build. All other files get `dist/`, as users do. */
function sourceOf(specifier: string, parentURL: string): URL | undefined {
  const path = specifier.replace(/\.js$/, ".ts");
  if (path.startsWith(".")) return new URL(path, parentURL);
  if (!parentURL.startsWith(SOURCE) || !/^gossip(\/|$)/.test(path)) return undefined;
  return new URL(ENTRY_POINTS[path] ?? path.replace("gossip", "src"), ROOT);
}
