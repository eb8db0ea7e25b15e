// The packages that are published from this repository.

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** A package.json, as far as tests look at it. */
interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly engines: { readonly node: string };
}

/** One of them. */
export interface PublishedPackage {
  /** From the root of the repository. */
  readonly folder: string;
  readonly path: string;
  readonly manifest: Manifest;
}

export const PACKAGES: readonly PublishedPackage[] = ["."].map((folder) => {
  const path = fileURLToPath(new URL(`../../${folder}/`, import.meta.url));
  return { folder, path, manifest: JSON.parse(readFileSync(`${path}package.json`, "utf8")) };
});
