// Loads a second copy of the package in its own JavaScript realm, as test runners do when they give each test file a
// node:vm context. That realm has its own built-in classes, so `instanceof` fails there for errors from Node's modules
// and for values from the main realm.

import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { createContext, runInContext } from "node:vm";
import { build } from "esbuild";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

/**
 * A separate JavaScript realm: the exports of the source that was loaded in it, and a function that evaluates a script
 * in it.
 */
export interface Realm<T> {
  readonly exports: T;
  run(script: string): unknown;
}

/**
 * Bundles `source` and loads it in a new realm. `source` re-exports from the package's files by paths such as
 * "./src/index.ts".
 */
export async function loadInRealm<T>(source: string): Promise<Realm<T>> {
  const { outputFiles } = await build({
    stdin: { contents: source, resolveDir: ROOT },
    bundle: true,
    write: false,
    format: "cjs",
    platform: "node",
    packages: "external",
    define: {
      "import.meta.url": JSON.stringify(pathToFileURL(`${ROOT}src/agent/admin/x.js`).href),
    },
  });
  const [code] = outputFiles;
  const context = createContext();
  lendGlobals(context);
  const module = { exports: {} };
  const load = runInContext(`(require, module, exports) => { ${code?.text} }`, context);
  load(createRequire(import.meta.url), module, module.exports);
  return { exports: module.exports as T, run: (script) => runInContext(script, context) };
}

/**
 * Adds to the node:vm context each global of the main realm that the context lacks. Test runners that use node:vm do
 * the same.
 */
function lendGlobals(context: object): void {
  const own = new Set<string>(runInContext("Object.getOwnPropertyNames(globalThis)", context));
  for (const name of Object.getOwnPropertyNames(globalThis).filter((name) => !own.has(name))) {
    Object.defineProperty(context, name, {
      configurable: true,
      get: () => Reflect.get(globalThis, name),
    });
  }
}
