// Statistics by topic: what the application has published and read, and what the peer retains. Reading them has no side
// effects.

import { BatchReader } from "./core/model/message-batch.js";
import type { HeldLog } from "./core/state/log-table.js";
import type { ReaderItem } from "./core/subscribing/subscriber-queue.js";
import { messageId } from "./topic-events.js";

/** The maximum number of messages that {@link Topic.inspect} returns. */
const LATEST_MESSAGES = 20;
/**
 * The maximum number of topics that get their own counters. Counters are never removed, so short-lived topic names
 * would otherwise accumulate.
 */
const MAX_COUNTED_TOPICS = 1_024;
/**
 * The name prefix of the topics that `gossip/pubsub` creates, one for each member's address. These topics share one set
 * of counters, because each deployment may bring new addresses.
 */
export const INBOX_PREFIX = "gossip/pubsub/";
const ALL_INBOXES = `${INBOX_PREFIX}all`;

/** The statistics of one topic at one peer; see {@link Peer.topicStats}. */
export interface TopicStats {
  /**
   * The name of the topic. A peer keeps separate counts for the first 1,024 topics that it publishes on or reads from,
   * or for `limits.maxTopics` topics if that is lower. It adds the counts of later topics to one entry with an empty
   * name. The topics of `gossip/pubsub` share the entry `gossip/pubsub/all`.
   */
  readonly name: string;
  /** Messages that this peer published. */
  readonly published: number;
  /**
   * Messages that this peer's subscribers have read, including invalid messages. A message counts once for each
   * subscriber.
   */
  readonly delivered: number;
  /** The number of gap events that this peer's subscribers have read on the topic. */
  readonly gaps: number;
  /** The total number of missed messages that gap events have reported to this peer's subscribers. */
  readonly missed: number;
  /** The number of members that this peer remembers as having published on the topic with retention. */
  readonly publishers: number;
  /**
   * Messages that all known publishers have published with retention, as far as this peer knows. The number falls when
   * the peer forgets a publisher.
   */
  readonly messages: number;
  /** Messages that this peer retains for later subscribers. */
  readonly retainedMessages: number;
  /**
   * The approximate memory that the topic's messages use at this peer, in bytes. It includes messages beyond the
   * retention that are kept briefly for neighbours that may have missed them.
   */
  readonly retainedBytes: number;
}

/** One publisher of a topic. */
export interface TopicPublisher {
  /** The address of the member. */
  readonly address: string;
  /** The number of messages that the member has published with retention, as far as this peer knows. */
  readonly messages: number;
  /** The number of the member's messages that this peer retains. */
  readonly retainedMessages: number;
}

/** A retained message as it was sent. No schema has checked it. */
export interface RetainedMessage {
  /** The address of the publisher. */
  readonly from: string;
  /** The message's ID, as subscribers see it. */
  readonly id: string;
  /** The time since the message was published, in milliseconds. */
  readonly ageMs: number;
  /** True when `data` is JSON text. */
  readonly isJson: boolean;
  /** A copy of the payload. */
  readonly data: Uint8Array;
}

/** A topic's publishers and latest retained messages at one peer; see {@link Topic.inspect}. */
export interface TopicDetail {
  /** The known publishers, sorted by their number of messages, highest first. */
  readonly publishers: readonly TopicPublisher[];
  /** Up to 20 retained messages, newest first. */
  readonly latest: readonly RetainedMessage[];
}

type Counts = Record<"published" | "delivered" | "gaps" | "missed", number>;

const NO_COUNTS: Readonly<Counts> = { published: 0, delivered: 0, gaps: 0, missed: 0 };

/**
 * Counts published and delivered messages by topic. The counts never decrease, so metrics can expose them as counters.
 */
export class TopicCounters {
  readonly #maxTopics: number;
  readonly #counts = new Map<string, Counts>();

  constructor(maxTopics: number) {
    this.#maxTopics = Math.min(maxTopics, MAX_COUNTED_TOPICS);
  }

  onPublished(topic: string): void {
    this.#countsOf(topic).published += 1;
  }

  onRead(item: ReaderItem): void {
    const counts = this.#countsOf(item.log.topic);
    if (item.type === "message") {
      counts.delivered += 1;
    } else {
      counts.gaps += 1;
      counts.missed += item.missed;
    }
  }

  /** Returns the statistics of all topics that have counts or logs, sorted by name. */
  stats(all: readonly HeldLog[], now: number): TopicStats[] {
    const byTopic = Map.groupBy(all, ({ id }) => countedName(id.topic));
    const names = new Set([...this.#counts.keys(), ...byTopic.keys()]);
    return [...names].sort().map((name) => {
      const logs = byTopic.get(name) ?? [];
      return {
        name,
        ...(this.#counts.get(name) ?? NO_COUNTS),
        publishers: new Set(logs.map(({ id }) => id.origin)).size,
        messages: logs.reduce((sum, { log }) => sum + log.head, 0),
        retainedMessages: logs.reduce((sum, held) => sum + retainedCount(held, now), 0),
        retainedBytes: logs.reduce((sum, { log }) => sum + log.byteLength, 0),
      };
    });
  }

  #countsOf(topic: string): Counts {
    const own = this.#counts.get(topic) ?? this.#counts.get(countedName(topic));
    if (own !== undefined) return own;
    const name = this.#counts.size < this.#maxTopics ? countedName(topic) : "";
    const known = this.#counts.get(name);
    if (known !== undefined) return known;
    const counts = { ...NO_COUNTS };
    this.#counts.set(name, counts);
    return counts;
  }
}

function countedName(topic: string): string {
  return topic.startsWith(INBOX_PREFIX) ? ALL_INBOXES : topic;
}

/** The publishers and the latest messages in the logs of one topic. */
export function topicDetail(logs: readonly HeldLog[], now: number): TopicDetail {
  const tails = logs.flatMap((held) => tailOf(held, now)).sort((a, b) => b.clock - a.clock);
  const latest = tails
    .slice(0, LATEST_MESSAGES)
    .map(({ message }) => ({ ...message, data: message.data.slice() }));
  return { publishers: publishersOf(logs, now), latest };
}

/**
 * Returns the message counts of each publisher. They are summed over the publisher's logs, because a publisher has a
 * separate log for each of its generations.
 */
function publishersOf(logs: readonly HeldLog[], now: number): TopicPublisher[] {
  const publishers = new Map<string, TopicPublisher>();
  for (const held of logs) {
    const address = held.id.origin;
    const { messages = 0, retainedMessages = 0 } = publishers.get(address) ?? {};
    publishers.set(address, {
      address,
      messages: messages + held.log.head,
      retainedMessages: retainedMessages + retainedCount(held, now),
    });
  }
  return [...publishers.values()].sort((a, b) => b.messages - a.messages);
}

/** Returns the latest retained messages of a log. Their `data` fields are views of the log's batches, not copies. */
function tailOf({ id, log }: HeldLog, now: number): { clock: number; message: RetainedMessage }[] {
  const tail: ReturnType<typeof tailOf> = [];
  for (const batch of log.from(Math.max(log.retainedFirst(now), log.head - LATEST_MESSAGES + 1))) {
    const ageMs = Math.max(0, now - batch.publishedAtMs);
    for (const reader = new BatchReader(batch); reader.advance();) {
      const { clock, sequence, encoding, payload: data } = reader;
      tail.push({
        clock,
        message: {
          from: id.origin,
          id: messageId(id, sequence),
          ageMs,
          isJson: encoding === "json",
          data,
        },
      });
    }
  }
  return tail;
}

function retainedCount({ log }: HeldLog, now: number): number {
  return log.head - log.retainedFirst(now) + 1;
}
