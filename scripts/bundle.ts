// The code of the packages, as it ships: a few files instead of hundreds, since Node takes half a millisecond to load each.
// Entry points share their chunks, so each class exists once. Dependencies stay outside.

import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { build, type Plugin, transform } from "esbuild";

/** The entry points of the agent. All but the first are started or loaded by their path. */
const AGENT_ENTRIES = [
  "src/agent/admin/index.ts",
  "src/agent/cli/main.ts",
  "src/agent/cli/simulate/run-worker.ts",
  "src/agent/admin/admin-servers.ts",
];

/** The thread of `detector: "worker"`. */
const WORKER = "peer/worker/worker-main";

const LIBRARY = resolve("src/index.ts");
const LIBRARY_ENTRIES = new Set(libraryEntries().map((file) => resolve(file)));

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

/** Writes the code of the package into `outdir`, and removes that of earlier builds. */
export async function bundle(outdir: string): Promise<void> {
  const outputs = await Promise.all([
    bundleEntries(libraryEntries(), "src", outdir),
    bundleEntries(AGENT_ENTRIES, "src/agent", outdir),
    bundleWorker(outdir).then(() => []),
  ]);
  const written = new Set(outputs.flat().map((file) => join(file)));
  for (const file of readdirSync(outdir, { recursive: true, encoding: "utf8" })) {
    const isCode = /\.js(\.map)?$/.test(file) && !file.startsWith("dashboard");
    if (isCode && !written.has(join(outdir, file))) rmSync(join(outdir, file));
  }
}

async function bundleEntries(
  entryPoints: string[],
  outbase: string,
  outdir: string,
): Promise<string[]> {
  const { metafile } = await build({
    entryPoints,
    outbase,
    outdir,
    // As deep as `admin/` and `cli/`: their code finds files from where it is.
    chunkNames: "chunks/[name]-[hash]",
    bundle: true,
    splitting: true,
    packages: "external",
    // Without the `paths` of tsconfig.json, the agent imports the library by name.
    tsconfig: "tsconfig.base.json",
    format: "esm",
    platform: "node",
    target: "node20",
    sourcemap: true,
    metafile: true,
    plugins: [prepare],
    logLevel: "warning",
  });
  return Object.keys(metafile.outputs);
}

/**
 * A thread shares no code with another, so it gets a file of its own with only what it runs. As CommonJS, which spares it
 * Node's loader of modules. Minified, since V8 keeps the text; the stack of a fault still names the methods.
 */
async function bundleWorker(outdir: string): Promise<void> {
  await build({
    entryPoints: [join("src", `${WORKER}.ts`)],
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

function libraryEntries(): string[] {
  const { exports } = JSON.parse(readFileSync("package.json", "utf8"));
  return Object.values<{ default?: string }>(exports)
    .flatMap((target) => target.default?.replace(/dist(.*)js$/, "src$1ts") ?? [])
    .filter((file) => !file.includes("/admin/"));
}
