// The cache handler for Next.js. Pages rendered at run time go to a store; pages prerendered by the build stay on each
// server's disk.

import { AsyncLocalStorage } from "node:async_hooks";
import { kept } from "../../base/callbacks.js";
import { GossipError } from "../../base/core/errors.js";
import type { Store } from "../../store/store.js";
import { type PeerOrPromise, started } from "../common/starting-peer.js";
import {
  openStore,
  type Report,
  reporter,
  type StoreAdapterOptions,
} from "../stores/adapter-store.js";
import { DEFAULT_STORES } from "../stores/default-stores.js";
import { toStoreKey } from "../stores/store-keys.js";
import { buildOf } from "./next-build.js";
import { decodeEntry, encodeEntry } from "./next-entries.js";
import {
  type CacheEntry,
  type CacheHandler,
  clockOf,
  defaultCache,
  type HandlerContext,
  isBuilding,
  isDeveloping,
  lifetimeSetter,
  type ReadContext,
  type TagManifest,
  tagManifest,
} from "./next-host.js";
import { warnOfMissing } from "./next-internals.js";
import { SharedTags, TAG_LIFETIME_MS } from "./next-tags.js";

const NO_CACHE: CacheHandler = {
  get: async () => null,
  set: async () => {},
  revalidateTag: async () => {},
};

/**
 * Creates the cache handler class for Next.js. Make it the default export of the file that `cacheHandler` names in the
 * Next.js configuration. Servers of the same build share pages and fetched data, and servers of all builds share
 * revalidations. `next build` and `next dev` use the default cache.
 *
 * @throws GossipError INVALID_OPTION or STOPPED
 */
export function nextCacheHandler(
  peer: PeerOrPromise,
  options: Omit<StoreAdapterOptions, "ttlMs"> = {},
): new (context: {
  readonly serverDistDir: string;
}) => object {
  const store = openStore(peer, DEFAULT_STORES.next, options);
  // Run cache calls outside the render's async context, because Next.js aborts a prerender that reads the clock.
  const outsideRender = AsyncLocalStorage.snapshot();
  let serverCache: CacheHandler | undefined;

  const openServerCache = (context: HandlerContext): CacheHandler => {
    const { serverDistDir } = context;
    const disk = defaultCache(context);
    if (disk === undefined) {
      warnOfMissing(peer, serverDistDir, "default cache handler", "nothing is cached");
      return NO_CACHE;
    }
    const manifest = tagManifest(serverDistDir, disk);
    if (manifest === undefined) {
      warnOfMissing(peer, serverDistDir, "tag manifest", "servers share no pages or revalidations");
      return disk;
    }
    return new SharedCache(peer, store, reporter(peer, options), { serverDistDir, disk, manifest });
  };

  // Next.js creates an instance of this class for each request.
  return class implements CacheHandler {
    readonly #cache: CacheHandler;

    constructor(context: HandlerContext) {
      if (!isBuilding() && !isDeveloping()) serverCache ??= outsideRender(openServerCache, context);
      this.#cache = serverCache ?? defaultCache(context) ?? NO_CACHE;
    }

    get: CacheHandler["get"] = (...given) => outsideRender(() => this.#cache.get(...given));
    set: CacheHandler["set"] = (...given) => outsideRender(() => this.#cache.set(...given));
    revalidateTag: CacheHandler["revalidateTag"] = (...given) =>
      outsideRender(() => this.#cache.revalidateTag(...given));
    resetRequestCache(): void {}
  };
}

interface Host extends HandlerContext {
  readonly disk: CacheHandler;
  readonly manifest: TagManifest;
}

/**
 * The cache that servers share through the store. A failed read or write is reported, but does not fail the request.
 */
class SharedCache {
  readonly #store: Store;
  readonly #report: Report;
  readonly #disk: CacheHandler;
  readonly #manifest: TagManifest;
  readonly #nowMs: () => number;
  readonly #setLifetime: (key: string, cacheControl: unknown) => void;
  readonly #build: Promise<string>;
  readonly #tags: Promise<SharedTags>;
  /** The keys that this server has found in the build. */
  readonly #prerendered = new Set<string>();

  constructor(
    peer: PeerOrPromise,
    store: Store,
    report: Report,
    { serverDistDir, disk, manifest }: Host,
  ) {
    this.#store = store;
    this.#report = report;
    this.#disk = disk;
    this.#manifest = manifest;
    this.#nowMs = clockOf(disk);
    this.#setLifetime = lifetimeSetter(serverDistDir);
    this.#build = kept(buildOf(serverDistDir));
    this.#tags = kept(
      started(peer).then((running) => new SharedTags(running, store.name, manifest)),
    );
  }

  async get(key: string, context: ReadContext): Promise<CacheEntry | null> {
    try {
      await this.#joined();
      const bytes = await this.#store.get(await this.#keyOf(key));
      if (bytes === undefined) return await this.#fromBuild(key, context);
      const entry = await decodeEntry(bytes as Uint8Array);
      if (entry === null) return null;
      if (entry.cacheControl) this.#setLifetime(key, entry.cacheControl);
      await this.#noteReplaced(key, entry);
      return this.#hasExpired(entry, context) ? null : entry;
    } catch (error) {
      this.#report("a read of the Next.js cache failed", error);
      return null;
    }
  }

  async set(
    key: string,
    value: CacheEntry["value"],
    { cacheControl }: Pick<CacheEntry, "cacheControl">,
  ): Promise<void> {
    const entry = { value, lastModified: this.#nowMs(), cacheControl };
    try {
      await this.#joined();
      await this.#noteReplaced(key, entry);
      await this.#write(key, entry);
    } catch (error) {
      this.#report("a write to the Next.js cache failed", error);
      // The write failed, so overwrite the previous, stale entry with null. Deleting the key instead would make reads
      // fall back to the even older page that the build prerendered.
      void kept(this.#write(key, null));
    }
  }

  async revalidateTag(tags: string | string[], durations?: object): Promise<void> {
    const shared = await this.#tags;
    await this.#manifest.revalidate([tags].flat(), durations);
    await shared.publish([tags].flat()).catch((error) => {
      // Do not fail the request if a member has not confirmed the revalidation (NOT_READY). The revalidation continues
      // to replicate after this error.
      if (error.code !== "NOT_READY") throw error;
      this.#report("a revalidation has not reached all members yet", error);
    });
  }

  /** Returns the page from the build, unless a server has rendered a newer version. */
  async #fromBuild(key: string, context: ReadContext): Promise<CacheEntry | null> {
    const entry = await this.#disk.get(key, context);
    if (!entry) return null;
    this.#prerendered.add(key);
    const replacedAtMs = (await this.#tags).replacedPages.get(toStoreKey(key));
    return replacedAtMs !== undefined && replacedAtMs > entry.lastModified ? null : entry;
  }

  /** Records that `entry` replaces a page of the build. A page with a lifetime needs no record, because it expires. */
  async #noteReplaced(key: string, { cacheControl, lastModified }: CacheEntry): Promise<void> {
    if (!this.#prerendered.has(key) || cacheControl?.revalidate !== false) return;
    const { replacedPages } = await this.#tags;
    const page = toStoreKey(key);
    if ((replacedPages.get(page) ?? 0) < lastModified) replacedPages.set(page, lastModified);
  }

  async #joined(): Promise<void> {
    const tags = await this.#tags;
    await tags.waited;
    if (!tags.isCurrent)
      throw new GossipError("NOT_READY", "the peer has not joined its cluster: check its seeds");
  }

  /**
   * Returns whether the entry is older than `TAG_LIFETIME_MS`, or has expired because one of its tags was revalidated.
   * Next.js itself checks whether an entry is merely stale.
   */
  #hasExpired({ value, lastModified }: CacheEntry, { tags, softTags }: ReadContext): boolean {
    if (this.#nowMs() - lastModified > TAG_LIFETIME_MS) return true;
    const header = value?.headers?.["x-next-cache-tags"];
    const pageTags = typeof header === "string" ? header.split(",") : [];
    return this.#manifest.hasExpired(pageTags.concat(tags ?? [], softTags ?? []), lastModified);
  }

  async #write(key: string, entry: CacheEntry | null): Promise<void> {
    await this.#store.set(await this.#keyOf(key), await encodeEntry(entry));
  }

  /**
   * Returns the store key for a cache key. It includes a hash of the build, because a page from another build
   * references scripts that this server does not have.
   */
  async #keyOf(key: string): Promise<string> {
    return toStoreKey(`${await this.#build}:${key}`);
  }
}
