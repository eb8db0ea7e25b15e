// The honest peers as plain JavaScript, on the packages of any checkout. Under tsx they would carry a compiler,
// and look up each stack trace in source maps, which no real agent does.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/** Builds `agent.ts` within a checkout, where it finds the packages of that checkout, and gives its path. */
export async function buildAgent(checkout: string): Promise<string> {
  const outfile = join(checkout, ".cache", "attack", "agent.mjs");
  const hasTwoPackages = existsSync(join(checkout, "packages/gossip"));
  await build({
    entryPoints: [fileURLToPath(new URL("agent.ts", import.meta.url))],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    external: ["gossip", "gossip-agent"],
    alias: hasTwoPackages ? { "gossip/admin": "gossip-agent" } : {},
  });
  return outfile;
}
