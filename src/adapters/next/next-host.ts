// What the adapter knows of the internals of Next.js.

import { performance } from "node:perf_hooks";
import { hashOf } from "../stores/store-keys.js";

/** A page, a response or the result of a fetch. */
export interface CacheEntry {
  readonly value: { readonly headers?: Record<string, unknown> } | null;
  readonly lastModified: number;
  readonly cacheControl?: unknown;
}

export interface CacheHandler {
  get(key: string, context: object): Promise<CacheEntry | null>;
  set(
    key: string,
    value: CacheEntry["value"],
    context: Pick<CacheEntry, "cacheControl">,
  ): Promise<void>;
  revalidateTag(tags: string | string[], durations?: object): Promise<void>;
  resetRequestCache(): void;
}

export interface NextHost {
  /** The default handler, which also reads the pages of the build. */
  readonly FileSystemCache: new (
    context: object,
  ) => CacheHandler;
  /** When each tag was revalidated. All caches of the process consult it, also that of `"use cache"`. */
  readonly tagsManifest: Map<string, unknown>;
  areTagsExpired(tags: string[], lastModified: number): boolean;
}

/** Also true in the worker in which `next dev` runs `generateStaticParams`. */
export function isBuilding(): boolean {
  const { NEXT_PHASE, JEST_WORKER_ID } = process.env;
  return (
    NEXT_PHASE === "phase-production-build" || (isDeveloping() && JEST_WORKER_ID !== undefined)
  );
}

export function isDeveloping(): boolean {
  return process.env["NODE_ENV"] === "development";
}

/** The modules of the running server. A bundler would follow an import, and make copies of them. */
export function loadHost(serverDistDir: string): NextHost {
  const load = process.getBuiltinModule("node:module").createRequire(`${serverDistDir}/`);
  const folder = "next/dist/server/lib/incremental-cache";
  return {
    FileSystemCache: load(`${folder}/file-system-cache.js`).default,
    ...load(`${folder}/tags-manifest.external.js`),
  };
}

/** Identifies the build. The second file has the `deploymentId`, which replaces the build's id. */
export function buildOf(serverDistDir: string): string {
  const files = process.getBuiltinModule("node:fs");
  const texts = ["BUILD_ID", "required-server-files.json"].map((name) =>
    files.readFileSync(`${serverDistDir}/../${name}`, "utf8"),
  );
  return hashOf(texts.join()).slice(0, 12);
}

/** The clock with which Next.js compares entries and tags. */
export function hostNowMs(): number {
  return Math.floor(performance.timeOrigin + performance.now());
}
