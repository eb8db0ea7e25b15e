// Builds another revision of this repository, once, in the git-ignored folder .cache/revisions.

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { npm } from "./npm.js";
import { sharePackages } from "./shared-packages.js";

/** This checkout. */
export const ROOT = join(import.meta.dirname, "../");

const BUILD_COMMANDS = [
  "install --no-save --ignore-scripts --prefer-offline --no-audit",
  "run build",
];

/** A revision that was built. */
export interface BuiltRevision {
  /** The first seven digits of its commit. */
  readonly name: string;
  /** Its checkout, in which `gossip` can be imported. */
  readonly source: string;
}

/** Builds a revision with its own dependencies and its own build script. */
export async function buildRevision(revision: string): Promise<BuiltRevision> {
  const name = commitOf(revision).slice(0, 7);
  const source = join(ROOT, ".cache/revisions", name);
  const marker = join(source, ".built");
  if (existsSync(marker)) return { name, source };
  console.log(`Building ${name} in ${source}`);
  rmSync(source, { recursive: true, force: true });
  mkdirSync(source, { recursive: true });
  execFileSync("tar", ["-x", "-C", source], { input: git("archive", name) });
  sharePackages(ROOT, source);
  for (const command of BUILD_COMMANDS) {
    const { status, stdout, stderr } = await npm(command.split(" "), { cwd: source });
    if (status !== 0) throw new Error(`npm ${command} failed for ${name}:\n${stdout}${stderr}`);
  }
  writeFileSync(marker, "");
  return { name, source };
}

function commitOf(revision: string): string {
  try {
    return git("rev-parse", "--verify", "--quiet", `${revision}^{commit}`).toString();
  } catch (cause) {
    const message = `${revision} is no commit of this clone: if it is shallow, run git fetch --unshallow`;
    throw new Error(message, { cause });
  }
}

/** Runs git in this checkout, and returns its output. */
export function git(...argv: readonly string[]): Buffer {
  return execFileSync("git", argv, { cwd: ROOT, maxBuffer: 2 ** 30 });
}
