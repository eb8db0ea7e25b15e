// Shares the revalidations of Next.js through a map, so that checking a page's tags needs no call.

import { kept } from "../../base/callbacks.js";
import { pause } from "../../base/platform-timers.js";
import { json } from "../../base/values/payload-encoding.js";
import type { SharedMap } from "../../maps/shared-map.js";
import type { Peer } from "../../peer/peer.js";
import { fittingKey } from "../stores/store-keys.js";
import type { TagManifest, TagTimes } from "./next-host.js";

/** The map forgets a revalidation after this time, which bounds its size. */
export const TAG_LIFETIME_MS = 7 * 86_400_000;
/** How long the first requests wait for the map. */
const JOIN_TIMEOUT_MS = 10_000;

interface Revalidation {
  /** The map's key may be shortened. */
  readonly tag: string;
  readonly times: TagTimes;
}

/** Keeps the tag manifest of this process equal to those of the others. */
export class SharedTags {
  /** False until the earlier revalidations have arrived. Meanwhile any cached entry may be outdated. */
  isCurrent = false;
  /** Resolves once `isCurrent` is true, or after a timeout. */
  readonly waited: Promise<void>;
  readonly #map: SharedMap<undefined, Revalidation>;
  readonly #manifest: TagManifest;

  constructor(peer: Peer, name: string, manifest: TagManifest) {
    this.#map = peer.map(`${name}-tags`, {
      codec: json<Revalidation>(),
      expireAfterMs: TAG_LIFETIME_MS,
    });
    this.#manifest = manifest;
    const arrived = new AbortController();
    this.waited = pause(JOIN_TIMEOUT_MS, arrived.signal);
    // It fails only when the peer stops.
    void kept(this.#follow(arrived), () => arrived.abort());
  }

  /** Resolves once all members have the manifest's entries of these tags. */
  async publish(tags: readonly string[]): Promise<void> {
    const write = async (tag: string): Promise<void> =>
      await this.#map.set(
        fittingKey(tag),
        { tag, times: this.#manifest.get(tag) ?? {} },
        { seenBy: "all" },
      );
    await Promise.all(tags.map(write));
  }

  async #follow(arrived: AbortController): Promise<void> {
    await this.#map.ready();
    for (const [, { tag, times }] of this.#map.entries()) this.#manifest.set(tag, times);
    this.isCurrent = true;
    arrived.abort();
    for await (const event of this.#map.watch())
      if (event.type === "set") this.#manifest.set(event.value.tag, event.value.times);
  }
}
