// CommonJS copies of the built modules, for loaders that cannot require an ES module, such as Jest.
// Where `require` can, the conditions `module-sync` and `module` give it the ES module, so each class exists once.

import { basename, dirname, resolve } from "node:path";
import { transform } from "esbuild";
import { type BuiltFile, MANIFEST } from "./dist.js";

/** Bundled CommonJS requires Node's modules. This is lazy, so that an application can bundle `gossip/admin` as CommonJS. */
export const REQUIRE = `import { createRequire as __createRequire } from "node:module";
const require = (id) => __createRequire(import.meta.url)(id);`;

const OWN_URL = '"use strict";const __url = require("node:url").pathToFileURL(__filename).href;';

/** The copies of the entry points, and of the chunks that they import. */
export async function commonJsCopies(modules: readonly BuiltFile[]): Promise<BuiltFile[]> {
  const sources = new Map(modules.map(({ path, contents }) => [resolve(path), contents]));
  const entries = Object.values(MANIFEST.exports).flatMap((target) => target.default ?? []);
  const prefixes = entries.map((entry) => resolve(entry.replace("*.js", "")));
  const isEntry = (path: string): boolean =>
    path.endsWith(".js") && prefixes.some((prefix) => path.startsWith(prefix));
  // The set grows while it is iterated.
  const paths = new Set([...sources.keys()].filter(isEntry));
  const copies: BuiltFile[] = [];
  for (const path of paths) {
    const source = sources.get(path);
    if (source === undefined) throw new Error(`${path} is imported, but was not built.`);
    const code = await toCommonJs(Buffer.from(source).toString().replace(REQUIRE, ""));
    const contents = code.replace(/\brequire\("(\.[^"]+)\.js"\)/g, (_, name) => {
      paths.add(resolve(dirname(path), `${name}.js`));
      return `require("${name}.cjs")`;
    });
    const hint = isEntry(path) ? tracerHint(path) : "";
    copies.push({ path: path.replace(/js$/, "cjs"), contents: contents + hint });
  }
  return copies;
}

/**
 * A file tracer that does not know `module-sync` picks the copy, but Node then loads the ES module. This function, which
 * is never called, makes the tracer deploy both.
 */
function tracerHint(path: string): string {
  return `function __forFileTracers(){return require("./${basename(path)}")}\n`;
}

async function toCommonJs(source: string): Promise<string> {
  const { code } = await transform(source, {
    format: "cjs",
    minifyWhitespace: true,
    minifySyntax: true,
    supported: { "dynamic-import": false },
    define: { "import.meta.url": "__url" },
    banner: source.includes("import.meta.url") ? OWN_URL : '"use strict";',
  });
  return code;
}
