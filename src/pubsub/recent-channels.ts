// Records when this peer last published on each channel. A reported time may be later than the true time, but never
// earlier.

import { globTest } from "../base/core/glob.js";
import type { Kind } from "./channel-index.js";
import { keyOf } from "./channel-messages.js";

const MAX_CHANNELS = 1_024;
const MAX_NAME_BYTES = 1_024;

export class RecentChannels {
  readonly #byKey = new Map<string, { readonly channel: string; atMs: number }>();
  /**
   * The time at which the table was last cleared. For a channel that is not in the table, it is reported as the latest
   * publish time.
   */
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

  /** Returns the time of the latest message that a subscription to this channel or pattern would have received. */
  latestAtMs(kind: Kind, key: string): number {
    if (kind === "channels") return this.#byKey.get(key)?.atMs ?? this.#forgottenAtMs;
    const matches = globTest(key);
    const matching = [...this.#byKey.values()].filter(({ channel }) => matches(channel));
    return Math.max(this.#forgottenAtMs, ...matching.map(({ atMs }) => atMs));
  }
}
