// `npm run test:wine`: runs the smoke tests with the Windows build of Node.js, under Wine. That Node.js comes from
// conda-forge, and is kept in .cache. The package is built on Linux, because esbuild does not run under Wine 8.

import { spawnSync } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";

const NODE_FOLDER = resolve(".cache/node-windows");
const NODE = `${NODE_FOLDER}/node.exe`;
const LOG = ".cache/wine.log";
/** Outside the clone, because it holds a link to /, which a tool that searches the clone may follow. */
const WINEPREFIX = resolve(tmpdir(), "gossip-wine");
const env = { ...process.env, WINEPREFIX, WINEDEBUG: "-all" };

/** Exits if the program fails. Its output passes through a file, because Node.js under Wine cannot open a pipe of Linux. */
function run(program: string, ...args: readonly string[]): void {
  console.log(program, ...args);
  const log = openSync(LOG, "w");
  const { error, status } = spawnSync(program, args, { env, stdio: ["ignore", log, log] });
  closeSync(log);
  process.stdout.write(readFileSync(LOG));
  if (error !== undefined)
    console.error(`${program} cannot be run (${error.message}): install it.`);
  if (status !== 0) process.exit(1);
}

for (const folder of [".cache", WINEPREFIX]) mkdirSync(folder, { recursive: true });
if (!existsSync(NODE)) {
  const source = ["--platform=win-64", "--override-channels", "--channel=conda-forge"];
  run("micromamba", "create", "--yes", "--quiet", "--prefix", NODE_FOLDER, ...source, "nodejs=26");
}
// Node.js refuses Windows 7, which is Wine's default.
run("wine", "winecfg", "-v", "win10");
run("wine", NODE, "--test-reporter=spec", "test/platforms/smoke.js");
