// When this peer last published on each channel. It may report a later time than the true one, but never an earlier one.

import type { Kind } from "./channel-index.js";
import { keyOf } from "./channel-messages.js";
import { globTest } from "./glob.js";

const MAX_CHANNELS = 1_024;
const MAX_NAME_BYTES = 1_024;

export class RecentChannels {
  readonly #byKey = new Map<string, { readonly channel: string; atMs: number }>();
  /** Stands for all channels that are not listed. */
  #forgottenAtMs = Number.NEGATIVE_INFINITY;

  onPublished(channel: string, now: number): void {
    const key = keyOf(channel);
    const known = this.#byKey.get(key);
    if (known !== undefined) {
      known.atMs = now;
    } else if (this.#byKey.size < MAX_CHANNELS && channel.length <= MAX_NAME_BYTES) {
      this.#byKey.set(key, { channel, atMs: now });
    } else {
      this.#byKey.clear();
      this.#forgottenAtMs = now;
    }
  }

  /** The time of the latest message that a subscription would have got. */
  latestAtMs(kind: Kind, key: string): number {
    if (kind === "channels") return this.#byKey.get(key)?.atMs ?? this.#forgottenAtMs;
    const matches = globTest(key);
    const matching = [...this.#byKey.values()].filter(({ channel }) => matches(channel));
    return Math.max(this.#forgottenAtMs, ...matching.map(({ atMs }) => atMs));
  }
}
