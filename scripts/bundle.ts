// The code of the packages, as it ships: a few files instead of hundreds, since Node takes half a millisecond to load each.
// Entry points share their chunks, so each class exists once. Dependencies stay outside.

import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { build, type Plugin, transform } from "esbuild";

/** The folders of the packages. */
export const PACKAGES = ["packages/gossip", "packages/agent"] as const;

/** What is started or loaded by its path, and so is in no `exports`. */
const PROGRAMS = {
  "packages/gossip": ["src/peer/worker/worker-main.ts"],
  "packages/agent": [
    "src/cli/main.ts",
    "src/cli/simulate/run-worker.ts",
    "src/admin/admin-servers.ts",
  ],
};

/** V8 keeps the text of all code in memory. The types and the source maps keep the comments. */
const withoutComments: Plugin = {
  name: "without-comments",
  setup: ({ onLoad }) => {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const { code } = await transform(readFileSync(path), {
        loader: "ts",
        minifyWhitespace: true,
        sourcemap: "inline",
        sourcefile: basename(path),
      });
      return { contents: code, loader: "js" };
    });
  },
};

/** Writes the code of a package into `outdir`, and removes that of earlier builds. */
export async function bundle(folder: (typeof PACKAGES)[number], outdir: string): Promise<void> {
  const { metafile } = await build({
    entryPoints: [...exportedSources(folder), ...PROGRAMS[folder]].map((file) =>
      join(folder, file),
    ),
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
    plugins: [withoutComments],
    logLevel: "warning",
  });
  const written = new Set(Object.keys(metafile.outputs).map((file) => join(file)));
  for (const file of readdirSync(outdir, { recursive: true, encoding: "utf8" })) {
    const isCode = /\.js(\.map)?$/.test(file) && !file.startsWith("dashboard");
    if (isCode && !written.has(join(outdir, file))) rmSync(join(outdir, file));
  }
}

function exportedSources(folder: string): string[] {
  const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return Object.values<{ default?: string }>(manifest.exports).flatMap(
    (target) => target.default?.replace(/dist(.*)js$/, "src$1ts") ?? [],
  );
}
