// What a package costs whoever installs it: the packages and bytes that it brings, and the time and memory of its
// import over a bare Node.

import { spawnSync } from "node:child_process";
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { npm } from "../../scripts/npm.js";
import { median } from "../support/statistics.js";

/** Imports by turns with a bare Node, so that both see the same machine. */
const REPETITIONS = 11;

/** What is installed, and what of it is imported. */
export interface Installed {
  /** As `npm install` takes it: a name with its version, or the path of a tarball. */
  readonly spec: string;
  readonly module: string;
}

/** What that costs. */
export interface InstallFigures {
  readonly packages: number;
  readonly megabytes: number;
  /** Over a bare Node, as all that follows: the median. */
  readonly importMs: number;
  readonly importCpuMs: number;
  readonly importMegabytes: number;
}

interface ImportCost {
  readonly wallMs: number;
  readonly cpuMs: number;
  readonly megabytes: number;
}

/** Installs it into a folder of its own, and takes that away again. */
export async function measureInstall({ spec, module }: Installed): Promise<InstallFigures> {
  const folder = await mkdtemp(join(tmpdir(), "gossip-install-"));
  try {
    await writeFile(join(folder, "package.json"), '{ "private": true, "type": "module" }');
    const argv = ["install", "--ignore-scripts", "--no-audit", "--no-fund", spec];
    const { status, stderr } = await npm(argv, { cwd: folder });
    if (status !== 0) throw new Error(`npm install ${spec} failed: ${stderr}`);
    const lock = JSON.parse(await readFile(join(folder, "package-lock.json"), "utf8"));
    return {
      packages: Object.keys(lock.packages).length - 1,
      megabytes: (await bytesIn(join(folder, "node_modules"))) / 1e6,
      ...importFigures(folder, module),
    };
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function bytesIn(folder: string): Promise<number> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  const sizes = await Promise.all(files.map((file) => stat(join(file.parentPath, file.name))));
  return sizes.reduce((bytes, { size }) => bytes + size, 0);
}

/** What the import of that module costs in that folder. */
function importFigures(folder: string, module: string) {
  const rounds = Array.from({ length: REPETITIONS }, () => {
    const bare = importCost(folder, "node:process");
    const loaded = importCost(folder, module);
    return {
      wallMs: loaded.wallMs - bare.wallMs,
      cpuMs: loaded.cpuMs - bare.cpuMs,
      megabytes: loaded.megabytes - bare.megabytes,
    };
  });
  return {
    importMs: median(rounds.map(({ wallMs }) => wallMs)) ?? Number.NaN,
    importCpuMs: median(rounds.map(({ cpuMs }) => cpuMs)) ?? Number.NaN,
    importMegabytes: median(rounds.map(({ megabytes }) => megabytes)) ?? Number.NaN,
  };
}

/** In a process of its own. */
function importCost(folder: string, module: string): ImportCost {
  const program = `
    const cpu = process.cpuUsage();
    const beginMs = performance.now();
    await import(${JSON.stringify(module)});
    const wallMs = performance.now() - beginMs;
    const { user, system } = process.cpuUsage(cpu);
    const megabytes = process.memoryUsage.rss() / 1e6;
    console.log(JSON.stringify({ wallMs, cpuMs: (user + system) / 1e3, megabytes }));`;
  const argv = ["--input-type=module", "--eval", program];
  const { stdout, stderr, status } = spawnSync(process.execPath, argv, {
    cwd: folder,
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`${module} cannot be imported: ${stderr}`);
  return JSON.parse(stdout);
}
