// Bundles the program that runs the honest (non-attacking) peers into plain JavaScript. The bundle imports the packages
// of a given checkout. A real agent does not load the code that strips types, so this program must not either.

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
