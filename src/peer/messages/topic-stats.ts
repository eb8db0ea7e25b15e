// Figures by topic: what the application published and read, and what the peer holds. Reading them changes nothing.

import type { HeldLog, LogTable } from "../../core/messages/log-table.js";
import type { ReaderItem } from "../../core/messages/subscriber-queue.js";
import type { PublishedMessage } from "../../core/messages/topics.js";
import { messageId } from "./subscription.js";

/** Messages that {@link Topic.inspect} returns. */
const LATEST_MESSAGES = 20;

/** The figures of one topic at one peer; see {@link Peer.topicStats}. */
export interface TopicStats {
  /**
   * The topic. A peer counts separately for the first `limits.maxTopics` topics that it publishes on or reads from. It adds
   * the counts of later topics to one entry with an empty name.
   */
  readonly name: string;
  /** Messages that this peer published. */
  readonly published: number;
  /** Messages that this peer's subscribers read, invalid ones included. Each subscriber counts. */
  readonly delivered: number;
  /** Gaps that this peer's subscribers read. */
  readonly gaps: number;
  /** Messages that those gaps stand for. */
  readonly missed: number;
  /** Members that this peer remembers as publishers. */
  readonly publishers: number;
  /** Messages that they published, as far as this peer knows. It falls when the peer forgets a publisher. */
  readonly messages: number;
  /** Messages that this peer retains for later subscribers. */
  readonly retainedMessages: number;
  /** The approximate memory of the topic's messages, those kept for repairs included. */
  readonly retainedBytes: number;
}

/** One publisher of a topic. */
export interface TopicPublisher {
  /** The address of the member. */
  readonly address: string;
  /** Messages that it published, as far as this peer knows. */
  readonly messages: number;
  /** How many of them this peer retains. */
  readonly retainedMessages: number;
}

/** A retained message as it was sent. No schema has checked it. */
export interface RetainedMessage {
  /** The address of the publisher. */
  readonly from: string;
  /** The id that subscribers get. */
  readonly id: string;
  /** The time since it was published. */
  readonly ageMs: number;
  /** True when `data` is JSON text. */
  readonly isJson: boolean;
  /** A copy of the payload. */
  readonly data: Uint8Array;
}

/** What a peer holds of one topic; see {@link Topic.inspect}. */
export interface TopicDetail {
  /** The publisher with the most messages comes first. */
  readonly publishers: readonly TopicPublisher[];
  /** Up to 20 retained messages, newest first. */
  readonly latest: readonly RetainedMessage[];
}

type Counts = Record<"published" | "delivered" | "gaps" | "missed", number>;

const NO_COUNTS: Readonly<Counts> = { published: 0, delivered: 0, gaps: 0, missed: 0 };

/** Counts by topic. No count ever falls, so metrics can use them as counters. */
export class TopicCounters {
  readonly #maxTopics: number;
  readonly #counts = new Map<string, Counts>();

  constructor(maxTopics: number) {
    this.#maxTopics = maxTopics;
  }

  onPublished(topic: string): void {
    this.#countsOf(topic).published += 1;
  }

  onRead(topic: string, item: ReaderItem): void {
    const counts = this.#countsOf(topic);
    if (item.type === "message") {
      counts.delivered += 1;
    } else {
      counts.gaps += 1;
      counts.missed += item.missed;
    }
  }

  /** All topics that have counts or logs, sorted by name. */
  stats(table: LogTable): TopicStats[] {
    const names = new Set([...this.#counts.keys(), ...table.topics()]);
    return [...names].sort().map((name) => {
      const logs = [...table.of(name)];
      return {
        name,
        ...(this.#counts.get(name) ?? NO_COUNTS),
        publishers: new Set(logs.map(({ id }) => id.origin)).size,
        messages: logs.reduce((sum, { log }) => sum + log.head, 0),
        retainedMessages: logs.reduce((sum, held) => sum + retainedCount(held), 0),
        retainedBytes: logs.reduce((sum, { log }) => sum + log.byteLength, 0),
      };
    });
  }

  #countsOf(topic: string): Counts {
    const name = this.#counts.size < this.#maxTopics || this.#counts.has(topic) ? topic : "";
    const known = this.#counts.get(name);
    if (known !== undefined) return known;
    const counts = { ...NO_COUNTS };
    this.#counts.set(name, counts);
    return counts;
  }
}

/** The publishers and the latest messages in the logs of one topic. */
export function topicDetail(logs: readonly HeldLog[], now: number): TopicDetail {
  const tails = logs.flatMap(tailOf).sort((a, b) => b.message.clock - a.message.clock);
  const latest = tails.slice(0, LATEST_MESSAGES).map(({ log, message }) => ({
    from: log.origin,
    id: messageId(log, message.sequence),
    ageMs: Math.max(0, now - message.publishedAtMs),
    isJson: message.encoding === "json",
    data: new Uint8Array(message.payload),
  }));
  return { publishers: publishersOf(logs), latest };
}

/** A publisher has one log for each of its generations. */
function publishersOf(logs: readonly HeldLog[]): TopicPublisher[] {
  const publishers = new Map<string, TopicPublisher>();
  for (const held of logs) {
    const address = held.id.origin;
    const { messages = 0, retainedMessages = 0 } = publishers.get(address) ?? {};
    publishers.set(address, {
      address,
      messages: messages + held.log.head,
      retainedMessages: retainedMessages + retainedCount(held),
    });
  }
  return [...publishers.values()].sort((a, b) => b.messages - a.messages);
}

function tailOf({ id, log }: HeldLog): PublishedMessage[] {
  const tail: PublishedMessage[] = [];
  const first = Math.max(log.retainedFirst, log.head - LATEST_MESSAGES + 1);
  for (let sequence = log.head; sequence >= first; sequence -= 1) {
    const message = log.get(sequence);
    if (message !== undefined) tail.push({ log: id, message });
  }
  return tail;
}

function retainedCount({ log }: HeldLog): number {
  return log.head - log.retainedFirst + 1;
}
