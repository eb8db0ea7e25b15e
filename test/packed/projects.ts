// Temporary projects that install the packed tarball, as an application does.

import { execFile } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { npm, packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";

const RUN_TIMEOUT_MS = 400_000;

/**
 * An npm flag that resolves all version ranges as of a fixed date, so that a later release of a dependency cannot break
 * a test.
 */
export const PINNED = "--before=2027-01-08";

/** Tools that only these tests need, which is why `npm ci` does not install them. */
const OWN_TOOLS = [
  "@rollup/plugin-commonjs@29.1.2",
  "@rollup/plugin-node-resolve@16.1.0",
  "@vercel/ncc@0.45.0",
  "bun@1.5.0",
  "deno@2.9.10",
  "jest@30.5.2",
  "pnpm@12.31.0",
  "rollup@5.2.1",
  "typescript-newest@npm:typescript@7.1.2",
  "typescript-oldest@npm:typescript@5.4.5",
  "webpack@5.114.6",
];
const SHARED_TOOLS = ["@types/node", "esbuild", "vite", "vitest"];
const OPTIONAL_PEERS = ["@grpc/grpc-js", "socket.io-adapter", "undici"];
/** Later releases need TypeScript 5.6. */
const OLDEST_NODE_TYPES = "@types/node@25.5.2";

/**
 * Creates three projects in `folder`. `bare` has only `gossip` installed. `full` has `gossip` and the tools that the
 * tests need. `oldest` has `gossip` and the types that the oldest TypeScript can read. Returns the path of the tarball.
 */
export async function makeProjects(folder: string): Promise<string> {
  const tarball = await packBuilt(ROOT, folder);
  const common = ["--ignore-scripts", tarball, ...OPTIONAL_PEERS.map(asInstalledHere)];
  const tools = [...OWN_TOOLS, ...SHARED_TOOLS.map(asInstalledHere)];
  await Promise.all([
    npmInstall(newProject(join(folder, "bare")), tarball),
    npmInstall(newProject(join(folder, "full")), ...common, ...tools),
    npmInstall(newProject(join(folder, "oldest")), ...common, OLDEST_NODE_TYPES),
  ]);
  return tarball;
}

function asInstalledHere(name: string): string {
  const manifest = readFileSync(join(ROOT, "node_modules", name, "package.json"), "utf8");
  return `${name}@${JSON.parse(manifest).version}`;
}

/** Creates a project with the sample application's files and no installed packages. */
export function newProject(project: string): string {
  cpSync(join(ROOT, "test/packed/project"), project, { recursive: true });
  writeFileSync(join(project, "package.json"), JSON.stringify({ private: true, type: "module" }));
  return project;
}

export async function npmInstall(cwd: string, ...argv: readonly string[]): Promise<void> {
  const { status, stderr } = await npm(["install", "--no-audit", "--prefer-offline", ...argv], {
    cwd,
  });
  if (status !== 0) throw new Error(`npm install failed: ${stderr}`);
}

/** Runs Node and returns its standard output; rejects with all of its output if it fails. */
export function node(cwd: string, ...argv: readonly string[]): Promise<string> {
  return run(process.execPath, cwd, ...argv);
}

/** Runs `program` and resolves with its standard output. Rejects with all of its output if it fails. */
export function run(program: string, cwd: string, ...argv: readonly string[]): Promise<string> {
  // Use a minimal environment, because NODE_PATH and the outer vitest's variables would let the program resolve modules
  // from this repository.
  const env = { PATH: process.env["PATH"], DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" };
  const options = { cwd, env, timeout: RUN_TIMEOUT_MS };
  return new Promise((resolve, reject) => {
    execFile(program, argv, options, (error, stdout) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${error.message}\n${stdout}`));
    });
  });
}
