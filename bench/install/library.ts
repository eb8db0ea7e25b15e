// The library as it would be published, for measurements.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { npm } from "../../scripts/npm.js";
import { type InstallFigures, measureInstall } from "./measure.js";

/** Packs what was built, and measures that. */
export async function measureLibrary(): Promise<InstallFigures> {
  const folder = await mkdtemp(join(tmpdir(), "gossip-packed-"));
  try {
    const argv = ["pack", "--json", "--pack-destination", folder];
    const { status, stdout, stderr } = await npm(argv, { cwd: "." });
    if (status !== 0) throw new Error(`npm pack failed: ${stderr}`);
    const [{ filename }] = JSON.parse(stdout);
    return await measureInstall({ spec: join(folder, filename), module: "gossip" });
  } finally {
    await rm(folder, { recursive: true });
  }
}
