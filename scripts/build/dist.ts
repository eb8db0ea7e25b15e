// The files of a build, and how they get into dist/.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { type BuildOptions, build } from "esbuild";
import { filesIn } from "../files-in.js";

export interface BuiltFile {
  readonly path: string;
  readonly contents: string | Uint8Array;
}

export interface Bundle {
  readonly files: readonly BuiltFile[];
  /** The source files whose code is in them. */
  readonly inputs: readonly string[];
}

interface Manifest {
  readonly exports: Record<string, { readonly types?: string; readonly default?: string }>;
  readonly dependencies: Record<string, string>;
  readonly peerDependencies: Record<string, string>;
}

export const MANIFEST: Manifest = JSON.parse(readFileSync("package.json", "utf8"));

/** The packages that a user has installed. The build bundles all others. */
export const INSTALLED = [
  "gossip",
  ...Object.keys({ ...MANIFEST.dependencies, ...MANIFEST.peerDependencies }),
];

export function isDeclaration(path: string): boolean {
  return /\.d\.c?ts$/.test(path);
}

/** Runs esbuild in memory. */
export async function bundle(options: BuildOptions): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    ...options,
    bundle: true,
    write: false,
    metafile: true,
    legalComments: "none",
    logLevel: "warning",
  });
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  return {
    files: outputFiles,
    inputs: inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path),
  };
}

/**
 * Writes the files, and removes the others for which `isReplaced` holds. An unchanged file is not touched, so that a
 * repeated build disturbs no running process.
 */
export function writeDist(
  files: readonly BuiltFile[],
  isReplaced: (path: string) => boolean,
): void {
  for (const { path, contents } of files) {
    const bytes = Buffer.from(contents);
    if (existsSync(path) && readFileSync(path).equals(bytes)) continue;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes, { mode: bytes.toString("utf8", 0, 2) === "#!" ? 0o755 : 0o644 });
  }
  const written = new Set(files.map(({ path }) => resolve(path)));
  for (const path of filesIn(resolve("dist"))) {
    if (isReplaced(path) && !written.has(path)) rmSync(path);
  }
}
