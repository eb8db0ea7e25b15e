// The files that the releases wrote are in samples/KIND/RELEASE.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Files } from "./store/disks.js";

export const SAMPLES = join(import.meta.dirname, "samples");

/** Returns the recorded samples of these kinds. */
export function samplesOf(...kinds: readonly string[]) {
  return kinds.flatMap((kind) => {
    const releases = existsSync(join(SAMPLES, kind)) ? readdirSync(join(SAMPLES, kind)) : [];
    return releases.map((release) => ({ kind, release, folder: join(SAMPLES, kind, release) }));
  });
}

/** Reads the regular files of a folder. A running peer's lock is a socket, so it is left out. */
export function readFiles(folder: string): Files {
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(files.map(({ name }) => [name, readFileSync(join(folder, name))]));
}
