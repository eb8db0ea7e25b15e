// Bundles the program that runs the honest (non-attacking) peers into plain JavaScript. The bundle imports the packages
// of a given checkout. The program is not run under tsx, because tsx loads a compiler and resolves each stack trace
// through source maps, and no real agent has that overhead.

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/**
 * Bundles `agent.ts` into a folder inside `checkout`, so that it imports that checkout's packages. Returns the path of
 * the bundle.
 */
export async function buildAgent(checkout: string): Promise<string> {
  const outfile = join(checkout, ".cache", "attack", "agent.mjs");
  await build({
    entryPoints: [fileURLToPath(new URL("agent.ts", import.meta.url))],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    external: ["gossip"],
  });
  return outfile;
}
