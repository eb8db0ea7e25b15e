// The builds of Gossip that a benchmark compares.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { buildRevision, ROOT } from "../../scripts/revision.js";

/** The built checkout that a name stands for: `gossip` is this one, and any other is a folder or a revision. */
export async function checkoutOf(name: string): Promise<string> {
  if (name === "gossip") return ROOT;
  if (existsSync(join(name, "dist"))) return resolve(name);
  return (await buildRevision(name)).source;
}

/** Imports a file of a checkout's `dist/`. */
export function importBuilt<Module = typeof import("gossip")>(
  checkout: string,
  file = "index.js",
): Promise<Module> {
  return import(pathToFileURL(join(checkout, "dist", file)).href);
}
