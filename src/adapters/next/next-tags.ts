// Replicates the tag revalidations of Next.js through a map, so that a page's tags can be checked without a network
// call.

import { kept } from "../../base/callbacks.js";
import { pause } from "../../base/platform-timers.js";
import { json } from "../../base/values/payload-encoding.js";
import type { SharedMap } from "../../maps/shared-map.js";
import type { Peer } from "../../peer/peer.js";
import { toStoreKey } from "../stores/store-keys.js";
import type { TagManifest, TagTimes } from "./next-host.js";

/** A revalidation expires from the map after this time, which bounds the map's size. */
export const TAG_LIFETIME_MS = 7 * 86_400_000;
/** The lifetime of an entry in `replacedPages`. It must exceed the time for which any build stays in use. */
const REPLACED_LIFETIME_MS = 365 * 86_400_000;
/** How long requests wait for the map's initial synchronization after startup. */
const JOIN_TIMEOUT_MS = 10_000;

interface Revalidation {
  /** The full tag, because the map's key may be shortened. */
  readonly tag: string;
  readonly times: TagTimes;
}

/** Keeps this process's tag manifest in sync with the manifests of the other members. */
export class SharedTags {
  /**
   * Whether this process has received the revalidations that were made before it started. While this is false, any
   * cached entry may be stale.
   */
  isCurrent = false;
  /** Resolves once `isCurrent` is true, or after a timeout. */
  readonly waited: Promise<void>;
  /**
   * For each prerendered page without a lifetime, when a server last rendered it again. If the store loses that page,
   * the build's outdated version must not return.
   */
  readonly replacedPages: SharedMap<undefined, number>;
  readonly #map: SharedMap<undefined, Revalidation>;
  readonly #manifest: TagManifest;

  constructor(peer: Peer, name: string, manifest: TagManifest) {
    this.#map = peer.map(`${name}-tags`, {
      codec: json<Revalidation>(),
      expireAfterMs: TAG_LIFETIME_MS,
    });
    this.replacedPages = peer.map(`${name}-replaced`, {
      codec: json<number>(),
      expireAfterMs: REPLACED_LIFETIME_MS,
    });
    this.#manifest = manifest;
    const arrived = new AbortController();
    this.waited = pause(JOIN_TIMEOUT_MS, arrived.signal);
    // `#follow` fails only when the peer stops.
    void kept(this.#follow(arrived), () => arrived.abort());
  }

  /** Publishes the local manifest's entries for `tags`, and resolves when all members have received them. */
  async publish(tags: readonly string[]): Promise<void> {
    const write = async (tag: string): Promise<void> =>
      await this.#map.set(
        toStoreKey(tag),
        { tag, times: this.#manifest.get(tag) ?? {} },
        { seenBy: "all" },
      );
    await Promise.all(tags.map(write));
  }

  async #follow(arrived: AbortController): Promise<void> {
    await Promise.all([this.#map.ready(), this.replacedPages.ready()]);
    for (const [, { tag, times }] of this.#map.entries()) this.#manifest.set(tag, times);
    this.isCurrent = true;
    arrived.abort();
    for await (const event of this.#map.watch())
      if (event.type === "set") this.#manifest.set(event.value.tag, event.value.times);
  }
}
