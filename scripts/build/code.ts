// The code as it ships: a few files instead of hundreds, since Node takes half a millisecond to load each.
// The entry points of the library share their chunks, so each class exists once. The agent imports the library by name.

import { readFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { type BuildOptions, type Plugin, transform } from "esbuild";
import { commonJsCopies, REQUIRE } from "./commonjs.js";
import { type Bundle, bundle, INSTALLED, MANIFEST } from "./dist.js";
import { LUA_ENGINE, patchedLuaEngine } from "./lua-engine.js";

const LIBRARY = resolve("src/index.ts");
const LIBRARY_ENTRIES = Object.values(MANIFEST.exports)
  .flatMap((target) => target.default?.replace(/dist(.*)js$/, "src$1ts") ?? [])
  .filter((file) => !file.includes("/admin/"));

/** All but the first are started or loaded by their path. */
const AGENT_ENTRIES = [
  "src/agent/admin/index.ts",
  "src/agent/cli/main.ts",
  "src/agent/cli/demo/demo-member.ts",
  "src/agent/admin/admin-servers.ts",
];

/** The thread of `detector: "worker"`. */
const WORKER = "peer/worker/worker-main";

/** PostgreSQL's client, which is loaded only if the settings name an arbiter there. */
const PG = "leases/pg.cjs";

const separatePg: Plugin = {
  name: "separate-pg",
  setup: ({ onResolve }) =>
    onResolve({ filter: /^pg$/ }, () => ({ path: `../${PG}`, external: true })),
};

const FOR_NODE: BuildOptions = {
  platform: "node",
  target: "node26",
  external: INSTALLED,
  mainFields: ["module", "main"],
  // Without the `paths` of tsconfig.json.
  tsconfig: "tsconfig.base.json",
};

const IN_CHUNKS: BuildOptions = {
  ...FOR_NODE,
  outdir: "dist",
  format: "esm",
  splitting: true,
  // As deep as `admin/` and `cli/`, since code finds files from where it is.
  chunkNames: "chunks/[name]-[hash]",
};

/** Drops the comments, since V8 keeps the text of all code in memory. Each entry imports `gossip`, which so stays one chunk. */
const prepareLibrary: Plugin = {
  name: "prepare-library",
  setup: ({ onLoad }) => {
    const entries = new Set(LIBRARY_ENTRIES.map((file) => resolve(file)));
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const { code } = await transform(readFileSync(path), {
        loader: "ts",
        minifyWhitespace: true,
        sourcemap: "inline",
        sourcefile: basename(path),
      });
      const whole = entries.has(path) ? `import ${JSON.stringify(LIBRARY)};\n` : "";
      return { contents: code + whole, loader: "js" };
    });
  },
};

export async function bundleCode(): Promise<Bundle> {
  const [library, ...others] = await Promise.all([
    bundle({
      ...IN_CHUNKS,
      entryPoints: LIBRARY_ENTRIES,
      outbase: "src",
      // For profiles in a checkout. The maps are not packed, so the code does not name them.
      sourcemap: "external",
      plugins: [prepareLibrary, separatePg],
    }),
    bundle({
      ...IN_CHUNKS,
      entryPoints: AGENT_ENTRIES,
      outbase: "src/agent",
      banner: { js: REQUIRE },
      minifyWhitespace: true,
      minifySyntax: true,
      lineLimit: 200,
    }),
    bundle({
      ...FOR_NODE,
      entryPoints: [resolve("node_modules/pg/lib/index.js")],
      outfile: `dist/${PG}`,
      format: "cjs",
      minify: true,
      lineLimit: 200,
      // An application's bundler would otherwise look for this optional addon.
      alias: { "pg-native": "pg-cloudflare" },
    }),
    // A thread shares no code, so it gets a file with only what it runs. CommonJS spares it Node's loader of modules.
    bundle({
      ...FOR_NODE,
      entryPoints: [`src/${WORKER}.ts`],
      outfile: `dist/${WORKER}.cjs`,
      format: "cjs",
      minify: true,
      lineLimit: 200,
    }),
  ]);
  const parts = [library, ...others];
  const modules = parts.flatMap(({ files }) => files);
  // The agent reads this file at the first Redis script.
  const lua = { path: "dist/redis/lua.wasm", contents: await patchedLuaEngine() };
  return {
    files: [...modules, ...(await commonJsCopies(modules)), lua],
    inputs: [...parts.flatMap(({ inputs }) => inputs), LUA_ENGINE],
  };
}
