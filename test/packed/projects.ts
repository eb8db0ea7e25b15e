// Temporary projects that install the packed tarballs, as an application does.

import { execFile } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { npm } from "../../scripts/npm.js";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const RUN_TIMEOUT_MS = 200_000;

/** Only these tests need them, so `npm ci` does not install them. */
const OWN_TOOLS = [
  "@rollup/plugin-commonjs@29.1.2",
  "@rollup/plugin-node-resolve@16.1.0",
  "@vercel/ncc@0.45.0",
  "jest@30.5.2",
  "typescript-newest@npm:typescript@7.1.2",
  "typescript-oldest@npm:typescript@5.4.5",
  "webpack@5.114.1",
];
const SHARED_TOOLS = ["@types/node", "esbuild", "rollup", "vite", "vitest"];
const OPTIONAL_PEERS = ["@grpc/grpc-js", "socket.io-adapter", "undici"];

/** Installs both packages into `bare` alone, and into `full` with the tools and optional peers. */
export async function makeProjects(folder: string): Promise<void> {
  const packed = await npmIn(ROOT, "pack", "--workspaces", "--json", "--pack-destination", folder);
  const files: readonly { filename: string }[] = JSON.parse(packed);
  const tarballs = files.map(({ filename }) => join(folder, filename));
  const shared = [...SHARED_TOOLS, ...OPTIONAL_PEERS].map(asInstalledHere);
  await Promise.all([
    install(join(folder, "bare"), tarballs),
    install(join(folder, "full"), [...tarballs, ...OWN_TOOLS, ...shared]),
  ]);
}

function asInstalledHere(name: string): string {
  const manifest = readFileSync(join(ROOT, "node_modules", name, "package.json"), "utf8");
  return `${name}@${JSON.parse(manifest).version}`;
}

async function install(project: string, packages: readonly string[]): Promise<void> {
  cpSync(join(ROOT, "test/packed/project"), project, { recursive: true });
  writeFileSync(join(project, "package.json"), JSON.stringify({ private: true, type: "module" }));
  await npmIn(
    project,
    "install",
    "--ignore-scripts",
    "--no-audit",
    "--prefer-offline",
    ...packages,
  );
}

async function npmIn(cwd: string, ...argv: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await npm(argv, { cwd });
  if (status !== 0) throw new Error(`npm ${argv[0]} failed: ${stderr}`);
  return stdout;
}

/** Runs Node and returns its standard output; rejects with all of its output if it fails. */
export function node(cwd: string, ...argv: readonly string[]): Promise<string> {
  return run(process.execPath, cwd, ...argv);
}

/** The same with another Node. */
export function run(program: string, cwd: string, ...argv: readonly string[]): Promise<string> {
  // NODE_PATH and the variables of the outer vitest would lead back to the repository.
  const options = { cwd, env: { PATH: process.env["PATH"] }, timeout: RUN_TIMEOUT_MS };
  return new Promise((resolve, reject) => {
    execFile(program, argv, options, (error, stdout) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${error.message}\n${stdout}`));
    });
  });
}
