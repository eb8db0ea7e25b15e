// The code of the packages, as it ships: a few files instead of hundreds, since Node takes half a millisecond to load each.
// Entry points share their chunks, so each class exists once. Dependencies stay outside.

import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { build, type Plugin, transform } from "esbuild";

/** The folders of the packages. */
export const PACKAGES = ["packages/gossip", "packages/agent"] as const;

/** What is started or loaded by its path, and so is in no `exports`. */
const PROGRAMS = {
  "packages/gossip": [],
  "packages/agent": [
    "src/cli/main.ts",
    "src/cli/simulate/run-worker.ts",
    "src/admin/admin-servers.ts",
  ],
};

/** The thread of `detector: "worker"`. */
const WORKER = "peer/worker/worker-main";

const LIBRARY = resolve("packages/gossip/src/index.ts");
const LIBRARY_ENTRIES = new Set(entriesOf("packages/gossip").map((file) => resolve(file)));

/**
 * Drops the comments, since V8 keeps the text of all code in memory; the types and the source maps keep them. And each entry
 * of the library imports all of `gossip`, which so stays one chunk.
 */
const prepare: Plugin = {
  name: "prepare",
  setup: ({ onLoad }) => {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const whole = LIBRARY_ENTRIES.has(path) ? `import ${JSON.stringify(LIBRARY)};\n` : "";
      const { code } = await transform(readFileSync(path), {
        loader: "ts",
        minifyWhitespace: true,
        sourcemap: "inline",
        sourcefile: basename(path),
      });
      return { contents: code + whole, loader: "js" };
    });
  },
};

/** Writes the code of a package into `outdir`, and removes that of earlier builds. */
export async function bundle(folder: (typeof PACKAGES)[number], outdir: string): Promise<void> {
  const { metafile } = await build({
    entryPoints: entriesOf(folder),
    outbase: join(folder, "src"),
    outdir,
    // As deep as `admin/` and `cli/`: their code finds files from where it is.
    chunkNames: "chunks/[name]-[hash]",
    bundle: true,
    splitting: true,
    packages: "external",
    format: "esm",
    platform: "node",
    target: "node20",
    sourcemap: true,
    metafile: true,
    plugins: [prepare],
    logLevel: "warning",
  });
  if (folder === "packages/gossip") await bundleWorker(folder, outdir);
  const written = new Set(Object.keys(metafile.outputs).map((file) => join(file)));
  for (const file of readdirSync(outdir, { recursive: true, encoding: "utf8" })) {
    const isCode = /\.js(\.map)?$/.test(file) && !file.startsWith("dashboard");
    if (isCode && !written.has(join(outdir, file))) rmSync(join(outdir, file));
  }
}

/**
 * A thread shares no code with another, so it gets a file of its own with only what it runs. As CommonJS, which spares it
 * Node's loader of modules. Minified, since V8 keeps the text; the stack of a fault still names the methods.
 */
async function bundleWorker(folder: string, outdir: string): Promise<void> {
  await build({
    entryPoints: [join(folder, "src", `${WORKER}.ts`)],
    outfile: join(outdir, `${WORKER}.cjs`),
    bundle: true,
    packages: "external",
    format: "cjs",
    platform: "node",
    target: "node20",
    minify: true,
    lineLimit: 200,
    sourcemap: true,
    sourcesContent: false,
    logLevel: "warning",
  });
}

function entriesOf(folder: (typeof PACKAGES)[number]): string[] {
  return [...exportedSources(folder), ...PROGRAMS[folder]].map((file) => join(folder, file));
}

function exportedSources(folder: string): string[] {
  const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return Object.values<{ default?: string }>(manifest.exports).flatMap(
    (target) => target.default?.replace(/dist(.*)js$/, "src$1ts") ?? [],
  );
}
