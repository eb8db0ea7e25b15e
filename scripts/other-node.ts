// Other versions of Node, from npm.

import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { npm } from "./npm.js";

const windows = process.platform === "win32";
const packageName = `node-${windows ? "win" : process.platform}-${process.arch}`;

/** Which release "22" or "newest" is now. */
export async function findRelease(version: string): Promise<string> {
  const tag = version === "newest" ? "latest" : version;
  const { status, stdout, stderr } = await npm([
    "view",
    `${packageName}@${tag}`,
    "version",
    "--json",
  ]);
  if (status !== 0 && `${stdout}${stderr}`.includes("E404")) {
    throw new Error(
      `There is no npm package ${packageName}@${tag}, so the tests cannot be run on Node ${version} ` +
        `on this platform (${process.platform}, ${process.arch}) this way.`,
    );
  }
  if (status !== 0) {
    throw new Error(`npm could not look up ${packageName}@${tag}:\n${stdout}${stderr}`);
  }
  const found = stdout.trim() === "" ? [] : (JSON.parse(stdout) as string | string[]);
  const release = [found].flat().sort(compareVersions).at(-1);
  if (release === undefined) {
    throw new Error(`${packageName} has no version ${tag}.`);
  }
  return release;
}

function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, "en", { numeric: true });
}

/** Installs a release unless it is there already, and returns the path of its program. */
export async function install(release: string): Promise<string> {
  const folder = resolve(".cache", "node", release);
  const program = join(folder, "node_modules", packageName, "bin", windows ? "node.exe" : "node");
  if (!existsSync(program)) {
    await mkdir(folder, { recursive: true });
    const options = [
      "--no-save",
      "--no-package-lock",
      "--ignore-scripts",
      "--no-audit",
      "--no-fund",
    ];
    const { status, stderr } = await npm([
      "install",
      "--prefix",
      folder,
      ...options,
      `${packageName}@${release}`,
    ]);
    if (status !== 0 || !existsSync(program)) {
      throw new Error(`npm could not install ${packageName}@${release}:\n${stderr}`);
    }
  }
  return program;
}
