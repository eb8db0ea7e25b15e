// Another revision of this repository, built in a folder of its own.

import { execFileSync, spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { npm } from "./npm.js";

/** This checkout. */
export const ROOT = fileURLToPath(new URL("..", import.meta.url));

/** Where the compiler's settings of the command line are: before there were two packages, all was one. */
const PROJECTS = ["packages/agent", "src"];
/** Before it was there, tsc wrote the code. */
const BUILD_CODE = "scripts/build-code.ts";
/** The folders of our packages, by their names. */
const OUR_PACKAGES: ReadonlyMap<string, string> = new Map([
  ["gossip", "gossip"],
  ["gossip-agent", "agent"],
]);

/** A revision that was built. */
export interface BuiltRevision {
  readonly name: string;
  /** Its checkout, in which `gossip` can be imported. */
  readonly source: string;
  /** Its command line. */
  readonly main: string;
}

/** What git says; undefined where it fails. */
export function git(...argv: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync("git", argv, { cwd: ROOT, encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}

/** Builds a revision in a folder that goes with this process; its packages are those here where they are the same. */
export async function buildRevision(from: string): Promise<BuiltRevision> {
  const name = from.slice(0, 7);
  console.log(`Building ${name}, ${git("log", "-1", "--format=%s", from)}`);
  const source = mkdtempSync(join(tmpdir(), "gossip-revision-"));
  process.once("exit", () => rmSync(source, { recursive: true, force: true }));
  const archive = execFileSync("git", ["archive", from], { cwd: ROOT, maxBuffer: 2 ** 30 });
  execFileSync("tar", ["-x", "-C", source], { input: archive });
  if (isSameFile(source, "package-lock.json")) {
    linkPackages(source);
  } else {
    const { status, stderr } = await npm(["ci"], { cwd: source });
    if (status !== 0) throw new Error(`npm ci failed for ${name}:\n${stderr}`);
  }
  const tsc = join(source, "node_modules", "typescript", "bin", "tsc");
  const project = PROJECTS.find((path) => existsSync(join(source, path, "tsconfig.json"))) ?? "src";
  const argv = existsSync(join(source, BUILD_CODE))
    ? ["--import", "tsx", BUILD_CODE]
    : [tsc, "-b", join(source, project), "--noCheck"];
  execFileSync(process.execPath, argv, { cwd: source, stdio: "inherit" });
  const main = join(source, project.replace(/src$/, ""), "dist/cli/main.js");
  if (!existsSync(main)) throw new Error(`${name} has no command line`);
  return { name, source, main };
}

/** All packages of others as they are here; ours are those of that revision. */
function linkPackages(source: string): void {
  const here = join(ROOT, "node_modules");
  const there = join(source, "node_modules");
  mkdirSync(there);
  for (const name of readdirSync(here)) {
    const ours = join(source, "packages", OUR_PACKAGES.get(name) ?? "");
    symlinkSync(OUR_PACKAGES.has(name) ? ours : join(here, name), join(there, name), "dir");
  }
}

function isSameFile(source: string, path: string): boolean {
  return readFileSync(join(source, path), "utf8") === readFileSync(join(ROOT, path), "utf8");
}
