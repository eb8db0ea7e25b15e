// Spares another checkout the unpacking of the packages that this one has already.

import { copyFileSync, existsSync, linkSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

type Packages = Record<string, { readonly integrity?: string }>;

/**
 * Hard-links each package that is installed in `from`, and that the lock file of `to` names with the same hash.
 * `npm install` then adds the others.
 */
export function sharePackages(from: string, to: string): void {
  const installed = packagesIn(join(from, "node_modules/.package-lock.json"));
  for (const [path, { integrity }] of Object.entries(packagesIn(join(to, "package-lock.json")))) {
    if (integrity !== undefined && installed[path]?.integrity === integrity)
      linkFolder(join(from, path), join(to, path));
  }
}

function packagesIn(lockFile: string): Packages {
  return existsSync(lockFile) ? JSON.parse(readFileSync(lockFile, "utf8")).packages : {};
}

/** A nested package has its own entry in the lock file. */
function linkFolder(from: string, to: string, isPackage = true): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (isPackage && entry.name === "node_modules") continue;
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) linkFolder(source, target, false);
    else linkFile(source, target);
  }
}

function linkFile(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch {
    // The folders may be on different file systems.
    copyFileSync(source, target);
  }
}
