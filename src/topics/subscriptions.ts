// The open subscriptions of one peer.

import { onAbort } from "../base/abort-listeners.js";
import { GossipError, stopped } from "../base/core/errors.js";
import type { Limits } from "../base/core/limits.js";
import type { Codec } from "../base/values/payload-encoding.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { Mesh } from "../mesh/mesh.js";
import type { ReadFrom } from "./core/local-subscribers.js";
import type { Selector } from "./core/topic-patterns.js";
import { TopicPositions } from "./core/topic-positions.js";
import type { Topics } from "./core/topics.js";
import { tooManyTopics } from "./publisher.js";
import { type SubscriptionParts, TopicSubscription } from "./subscription.js";
import type { TopicCounters } from "./topic-stats.js";

/** The dependencies of {@link Subscriptions}. */
export interface SubscriptionsParts extends Pick<SubscriptionParts, "ready"> {
  readonly limits: Limits;
  readonly mesh: Mesh;
  readonly topics: Topics;
  readonly counters: TopicCounters;
}

/** The options of one subscription. */
interface Settings {
  readonly schema?: StandardSchema | undefined;
  readonly codec?: Codec | undefined;
  readonly from?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Opens subscriptions, and ends them when the peer stops. */
export class Subscriptions {
  readonly #parts: SubscriptionsParts;
  readonly #open = new Set<TopicSubscription>();
  #isStopped = false;

  constructor(parts: SubscriptionsParts) {
    this.#parts = parts;
  }

  add(selector: Selector, { schema, codec, from = "now", signal }: Settings): TopicSubscription {
    const { limits, mesh, topics, counters, ready } = this.#parts;
    if (this.#isStopped) throw stopped();
    const start = startOf(from, selector);
    if (!selector.isPattern && !mesh.run((now) => topics.admits(selector.name, now)))
      throw tooManyTopics(limits);
    const subscription = new TopicSubscription({
      schema,
      codec,
      ready,
      open: (onItem) => mesh.run((now) => topics.subscribe(selector, start, onItem, now)),
      onRead: (item) => counters.onRead(item),
      onEnd: (reader) => {
        stopListening();
        this.#open.delete(subscription);
        if (!this.#isStopped) mesh.run((now) => topics.unsubscribe(reader, now));
      },
    });
    const stopListening = onAbort(signal, () => void subscription.return());
    this.#open.add(subscription);
    if (signal?.aborted === true) void subscription.return();
    return subscription;
  }

  /** Ends all subscriptions. Queued events can still be read. */
  stop(): void {
    this.#isStopped = true;
    for (const subscription of this.#open) subscription.end();
  }
}

function startOf(from: string, selector: Selector): ReadFrom {
  if (from === "now" || from === "retained") return from;
  const positions = TopicPositions.parse(String(from), selector);
  if (typeof positions !== "string") return positions;
  const message =
    positions === "malformed"
      ? 'from is neither "now" nor "retained" nor the cursor of a message'
      : `from is a cursor of another topic or pattern than "${selector.name}": keep one cursor for each`;
  throw new GossipError("INVALID_OPTION", message);
}
