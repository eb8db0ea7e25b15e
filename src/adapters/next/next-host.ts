// What the adapter knows of the caches of Next.js, and how their versions differ.

import { performance } from "node:perf_hooks";
import { loadInternal } from "./next-internals.js";

const CACHE_MODULES = "dist/server/lib/incremental-cache";

/** A page, a response or the result of a fetch. */
export interface CacheEntry {
  readonly value: { readonly headers?: Record<string, unknown> } | null;
  readonly lastModified: number;
  readonly cacheControl?: unknown;
}

export interface ReadContext {
  /** The tags of fetched data. Those of a page are in its headers. */
  readonly tags?: readonly string[];
  readonly softTags?: readonly string[];
}

export interface CacheHandler {
  get(key: string, context: ReadContext): Promise<CacheEntry | null>;
  set(
    key: string,
    value: CacheEntry["value"],
    context: Pick<CacheEntry, "cacheControl">,
  ): Promise<void>;
  revalidateTag(tags: string | string[], durations?: object): Promise<void>;
}

/** When a tag was revalidated. Next.js 15 has the number. */
export type TagTimes = number | { readonly stale?: number; readonly expired?: number };

/** The revalidations. All caches of the process consult them, also that of `"use cache"`. */
export interface TagManifest {
  get(tag: string): TagTimes | undefined;
  /** Takes either form, because both versions run during an upgrade. */
  set(tag: string, times: TagTimes): void;
  revalidate(tags: string[], durations?: object): Promise<void>;
  hasExpired(tags: string[], lastModified: number): boolean;
}

interface TagModule {
  readonly tagsManifest: Map<string, TagTimes>;
  /** From Next.js 16. */
  readonly areTagsExpired: TagManifest["hasExpired"];
  /** In Next.js 15. */
  readonly isStale: TagManifest["hasExpired"];
}

export interface HandlerContext {
  readonly serverDistDir: string;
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

/** The default handler, which also reads the pages of the build. */
export function defaultCache(context: HandlerContext): CacheHandler | undefined {
  const { default: FileSystemCache } = loadInternal<{
    default: new (context: object) => CacheHandler;
  }>(context.serverDistDir, `${CACHE_MODULES}/file-system-cache.js`);
  return FileSystemCache && new FileSystemCache({ ...context, revalidatedTags: [] });
}

export function tagManifest(serverDistDir: string, disk: CacheHandler): TagManifest | undefined {
  const { tagsManifest, areTagsExpired, isStale } = loadInternal<TagModule>(
    serverDistDir,
    `${CACHE_MODULES}/tags-manifest.external.js`,
  );
  if (tagsManifest && areTagsExpired)
    return {
      get: (tag) => tagsManifest.get(tag),
      set: (tag, times) =>
        tagsManifest.set(tag, typeof times === "number" ? { expired: times } : times),
      revalidate: (tags, durations) => disk.revalidateTag(tags, durations),
      hasExpired: areTagsExpired,
    };
  if (tagsManifest && isStale)
    return {
      get: (tag) => tagsManifest.get(tag),
      set: (tag, times) => tagsManifest.set(tag, revalidatedAtMs(times)),
      // The default handler of Next.js 15 records only a tag's first revalidation.
      async revalidate(tags) {
        for (const tag of tags) tagsManifest.set(tag, Date.now());
      },
      hasExpired: isStale,
    };
  return undefined;
}

/** An expiry may lie a year ahead, and Next.js 15 would cache nothing until then. */
function revalidatedAtMs(times: TagTimes): number {
  if (typeof times === "number") return times;
  return Math.max(times.stale ?? 0, Math.min(times.expired ?? 0, Date.now()));
}

/**
 * Tells Next.js the lifetime of a page that another server has rendered. The newest versions read it from the entry;
 * the others would render the page again after a second.
 */
export function lifetimeSetter(
  serverDistDir: string,
): (key: string, cacheControl: unknown) => void {
  const { SharedCacheControls } = loadInternal<{
    SharedCacheControls: { cacheControls?: Map<string, unknown> };
  }>(serverDistDir, `${CACHE_MODULES}/shared-cache-controls.external.js`);
  return (key, cacheControl) => {
    // Some versions look it up by the key, and others by the route.
    const route = key.replace(/\/index$/, "") || "/";
    for (const name of [key, route]) SharedCacheControls?.cacheControls?.set(name, cacheControl);
  };
}

/** The clock with which Next.js compares entries and tags. It changed within version 16, and only the source shows it. */
export function clockOf(disk: CacheHandler): () => number {
  if (String(disk.revalidateTag).includes("Date.now()")) return () => Date.now();
  return () => Math.floor(performance.timeOrigin + performance.now());
}
