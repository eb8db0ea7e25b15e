// Types and accessors for the cache internals of Next.js, which hide the differences between its versions.

import { performance } from "node:perf_hooks";
import { loadInternal } from "./next-internals.js";

const CACHE_MODULES = "dist/server/lib/incremental-cache";

/** A page, a response or the result of a fetch. */
export interface CacheEntry {
  readonly value: { readonly headers?: Record<string, unknown> } | null;
  readonly lastModified: number;
  readonly cacheControl?: { readonly revalidate?: number | false } | undefined;
}

export interface ReadContext {
  /** The tags of fetched data. A page's tags are in its headers instead. */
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

/** The time at which a tag was revalidated. Next.js 15 uses a number, and later versions use the object. */
export type TagTimes = number | { readonly stale?: number; readonly expired?: number };

/** The table of tag revalidations. All caches in the process consult it, including the `"use cache"` cache. */
export interface TagManifest {
  get(tag: string): TagTimes | undefined;
  /**
   * Records when a tag was revalidated. Accepts both the number of Next.js 15 and the object of Next.js 16, because
   * both versions run side by side during an upgrade.
   */
  set(tag: string, times: TagTimes): void;
  revalidate(tags: string[], durations?: object): Promise<void>;
  hasExpired(tags: string[], lastModified: number): boolean;
}

interface TagModule {
  readonly tagsManifest: Map<string, TagTimes>;
  /**
   * Returns whether a cache entry has expired because one of the given tags was revalidated. Exists in Next.js 16 and
   * later.
   */
  readonly areTagsExpired: TagManifest["hasExpired"];
  /** The Next.js 15 equivalent of `areTagsExpired`. */
  readonly isStale: TagManifest["hasExpired"];
}

export interface HandlerContext {
  readonly serverDistDir: string;
}

/** Whether this process is part of `next build`, or is the worker in which `next dev` runs `generateStaticParams`. */
export function isBuilding(): boolean {
  const { NEXT_PHASE, JEST_WORKER_ID } = process.env;
  return (
    NEXT_PHASE === "phase-production-build" || (isDeveloping() && JEST_WORKER_ID !== undefined)
  );
}

export function isDeveloping(): boolean {
  return process.env["NODE_ENV"] === "development";
}

/** Creates the default cache handler of Next.js, which also reads the pages prerendered by the build. */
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
      // Write to the manifest directly, because the default handler of Next.js 15 records only a tag's first
      // revalidation.
      async revalidate(tags) {
        for (const tag of tags) tagsManifest.set(tag, Date.now());
      },
      hasExpired: isStale,
    };
  return undefined;
}

/**
 * Converts tag times to the number that Next.js 15 uses. The expiry is capped at the current time: it may be a year
 * ahead, and Next.js 15 would cache nothing until then.
 */
function revalidatedAtMs(times: TagTimes): number {
  if (typeof times === "number") return times;
  return Math.max(times.stale ?? 0, Math.min(times.expired ?? 0, Date.now()));
}

/**
 * Returns a function that gives Next.js the cache lifetime of a page that another server rendered. Without this, older
 * Next.js versions would render the page again after a second. The newest versions read the lifetime from the cache
 * entry.
 */
export function lifetimeSetter(
  serverDistDir: string,
): (key: string, cacheControl: unknown) => void {
  const { SharedCacheControls } = loadInternal<{
    SharedCacheControls: { cacheControls?: Map<string, unknown> };
  }>(serverDistDir, `${CACHE_MODULES}/shared-cache-controls.external.js`);
  return (key, cacheControl) => {
    // Some versions look up the lifetime by cache key, and others by route.
    const route = key.replace(/\/index$/, "") || "/";
    for (const name of [key, route]) SharedCacheControls?.cacheControls?.set(name, cacheControl);
  };
}

/**
 * Returns the clock that Next.js uses to compare a cache entry's age with the revalidation times of its tags. Next.js
 * changed that clock within version 16, and the only way to detect which one it uses is the source text of its cache
 * handler.
 */
export function clockOf(disk: CacheHandler): () => number {
  if (String(disk.revalidateTag).includes("Date.now()")) return () => Date.now();
  return () => Math.floor(performance.timeOrigin + performance.now());
}
