// The cache handler of Next.js. What a server renders goes to a store; the pages of the build stay on its disk.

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
import { fittingKey } from "../stores/store-keys.js";
import { decodeEntry, encodeEntry } from "./next-entries.js";
import {
  buildOf,
  type CacheEntry,
  type CacheHandler,
  hostNowMs,
  isBuilding,
  isDeveloping,
  loadHost,
  type NextHost,
} from "./next-host.js";
import { SharedTags, TAG_LIFETIME_MS } from "./next-tags.js";

/**
 * The default export of the file that `cacheHandler` names in the configuration of Next.js 16. Servers of one build share
 * their pages and fetched data, and all share their revalidations. A build and `next dev` use the default cache.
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
  // Next.js aborts a prerender in whose context the clock is read.
  const outsideRender = AsyncLocalStorage.snapshot();
  let shared: SharedCache | undefined;

  // Next.js makes a handler for each request.
  return class implements CacheHandler {
    readonly #cache: Omit<CacheHandler, "resetRequestCache">;

    constructor(context: { readonly serverDistDir: string }) {
      if (!isBuilding() && !isDeveloping())
        shared ??= outsideRender(
          () => new SharedCache(peer, store, reporter(peer, options), context),
        );
      this.#cache = shared ?? new (loadHost(context.serverDistDir).FileSystemCache)(context);
    }

    get: CacheHandler["get"] = (...given) => outsideRender(() => this.#cache.get(...given));
    set: CacheHandler["set"] = (...given) => outsideRender(() => this.#cache.set(...given));
    revalidateTag: CacheHandler["revalidateTag"] = (...given) =>
      outsideRender(() => this.#cache.revalidateTag(...given));
    resetRequestCache(): void {}
  };
}

/** A failed read or write is reported, and fails no request. */
class SharedCache {
  readonly #store: Store;
  readonly #report: Report;
  readonly #host: NextHost;
  readonly #disk: CacheHandler;
  readonly #build: string;
  readonly #tags: Promise<SharedTags>;

  constructor(
    peer: PeerOrPromise,
    store: Store,
    report: Report,
    context: { readonly serverDistDir: string },
  ) {
    this.#store = store;
    this.#report = report;
    this.#host = loadHost(context.serverDistDir);
    this.#disk = new this.#host.FileSystemCache({ ...context, revalidatedTags: [] });
    this.#build = buildOf(context.serverDistDir);
    const { tagsManifest } = this.#host;
    this.#tags = kept(
      started(peer).then((running) => new SharedTags(running, store.name, tagsManifest)),
    );
  }

  async get(key: string, context: object): Promise<CacheEntry | null> {
    try {
      await this.#joined();
      const bytes = await this.#store.get(this.#keyOf(key));
      if (bytes === undefined) return await this.#disk.get(key, context);
      const entry = await decodeEntry(bytes as Uint8Array);
      return entry === null || this.#hasExpired(entry) ? null : entry;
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
    const entry = { value, lastModified: hostNowMs(), cacheControl };
    try {
      await this.#joined();
      await this.#store.set(this.#keyOf(key), await encodeEntry(entry));
    } catch (error) {
      this.#report("a write to the Next.js cache failed", error);
      // Not a delete, which would bring back the page of the build.
      void kept(this.#store.set(this.#keyOf(key), await encodeEntry(null)));
    }
  }

  async revalidateTag(tags: string | string[], durations?: object): Promise<void> {
    const shared = await this.#tags;
    await this.#disk.revalidateTag(tags, durations);
    await shared.publish([tags].flat()).catch((error) => {
      // A silent member must not fail the request: the write still spreads.
      if (error.code !== "NOT_READY") throw error;
      this.#report("a revalidation has not reached all members yet", error);
    });
  }

  async #joined(): Promise<void> {
    const tags = await this.#tags;
    await tags.waited;
    if (!tags.isCurrent)
      throw new GossipError("NOT_READY", "the peer has not joined its cluster: check its seeds");
  }

  /** Next.js itself checks the tags of fetched data, and whether an entry is stale. */
  #hasExpired({ value, lastModified }: CacheEntry): boolean {
    if (hostNowMs() - lastModified > TAG_LIFETIME_MS) return true;
    const tags = value?.headers?.["x-next-cache-tags"];
    return typeof tags === "string" && this.#host.areTagsExpired(tags.split(","), lastModified);
  }

  /** A page of another build names scripts that this server lacks. */
  #keyOf(key: string): string {
    return fittingKey(`${this.#build}:${key}`);
  }
}
