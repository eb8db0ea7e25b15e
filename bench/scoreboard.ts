// Every experiment of the simulator, beside the published figures.
// Flags go to `gossip simulate --experiment NAME`, for example --tenth, --full or --budget 30s.

import { fileURLToPath } from "node:url";
import { EXPERIMENTS } from "../src/simulator/experiments/registry.js";
import { startNode } from "../test/support/child.js";

const MAIN = fileURLToPath(new URL("../dist/cli/main.js", import.meta.url));

for (const { name } of EXPERIMENTS) {
  const args = [MAIN, "simulate", "--experiment", name, ...process.argv.slice(2)];
  const { code } = await startNode(args, { stdio: ["ignore", "inherit", "inherit"] }).ended;
  if (code !== 0) process.exit(code ?? 1);
  console.log();
}
