// The manifest of the package, and paths in its checkout.

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const ROOT = fileURLToPath(new URL("../../", import.meta.url));
export const TSC = `${ROOT}node_modules/@typescript/native/bin/tsc`;

export function readJson(path: string) {
  return JSON.parse(readFileSync(`${ROOT}${path}`, "utf8"));
}

export const GOSSIP = readJson("package.json");

/** The public entry points of `gossip`, by name. */
export const ENTRIES = Object.keys(GOSSIP.exports)
  .filter((path) => !/\*|\.json$/.test(path))
  .map((path) => path.replace(".", "gossip"));
