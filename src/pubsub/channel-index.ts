// An index from channels and patterns to their subscribers. The subscribers are either this peer's clients or the other
// members.

import { globTest } from "../base/core/glob.js";
import { keyOf } from "./channel-messages.js";

/** The two kinds of subscription, each with its own registry table: channels (by key) and glob patterns. */
export const KINDS = ["channels", "globs"] as const;
export type Kind = (typeof KINDS)[number];

/** The subscribers of one channel or pattern. */
export interface Audience<Subscriber> {
  readonly pattern: string | undefined;
  /**
   * The number of subscriptions that each subscriber has. A subscriber whose count is 0 still receives messages until
   * `prune` removes it, but adds nothing to the reported number of receivers.
   */
  readonly counts: Map<Subscriber, number>;
  readonly total: number;
}

interface Entry<Subscriber> extends Audience<Subscriber> {
  readonly test: ((channel: string) => boolean) | undefined;
  total: number;
}

const MAX_REMEMBERED_CHANNELS = 4_096;

export class ChannelIndex<Subscriber> {
  readonly #entries: Record<Kind, Map<string, Entry<Subscriber>>> = {
    channels: new Map(),
    globs: new Map(),
  };
  /** A cache of the patterns that match each recently used channel. */
  readonly #matches = new Map<string, readonly Audience<Subscriber>[]>();

  countOf(kind: Kind, key: string): number {
    return this.#entries[kind].get(key)?.total ?? 0;
  }

  /** The number of subscriptions that a message to the channel reaches. */
  totalOf(channel: string): number {
    return this.match(channel).reduce((sum, { total }) => sum + total, 0);
  }

  keysOf(kind: Kind): string[] {
    return [...this.#entries[kind]].filter(([, { total }]) => total > 0).map(([key]) => key);
  }

  has(kind: Kind, key: string, subscriber: Subscriber): boolean {
    return this.#entries[kind].get(key)?.counts.has(subscriber) === true;
  }

  set(kind: Kind, key: string, subscriber: Subscriber, count: number): void {
    const entry = this.#entries[kind].get(key) ?? this.#open(kind, key);
    entry.total += count - (entry.counts.get(subscriber) ?? 0);
    entry.counts.set(subscriber, count);
  }

  /** Removes a subscriber from a channel or pattern if its number of subscriptions to it is 0. */
  prune(kind: Kind, key: string, subscriber: Subscriber): void {
    const counts = this.#entries[kind].get(key)?.counts;
    if (counts?.get(subscriber) !== 0) return;
    counts.delete(subscriber);
    if (counts.size > 0) return;
    this.#entries[kind].delete(key);
    if (kind === "globs") this.#matches.clear();
  }

  /**
   * Returns the subscribers of a channel in groups: first its direct subscribers, then one group for each matching
   * pattern. Redis uses the same order.
   */
  match(channel: string): readonly Audience<Subscriber>[] {
    const { channels, globs } = this.#entries;
    const key = keyOf(channel);
    let matches = globs.size === 0 ? [] : this.#matches.get(key);
    if (matches === undefined) {
      matches = [...globs.values()].filter(({ test }) => test?.(channel));
      if (this.#matches.size >= MAX_REMEMBERED_CHANNELS) this.#matches.clear();
      this.#matches.set(key, matches);
    }
    const own = channels.get(key);
    return own === undefined ? matches : [own, ...matches];
  }

  #open(kind: Kind, key: string): Entry<Subscriber> {
    const isGlob = kind === "globs";
    const entry: Entry<Subscriber> = {
      pattern: isGlob ? key : undefined,
      test: isGlob ? globTest(key) : undefined,
      counts: new Map(),
      total: 0,
    };
    this.#entries[kind].set(key, entry);
    if (isGlob) this.#matches.clear();
    return entry;
  }
}
