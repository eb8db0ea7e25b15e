// Preserves the order of a publisher's messages across topics that have no retention.
//
// A batch holds messages of only one topic. So if a publisher alternates between topics A and B, its batch for A and
// its batch for B overlap in time. Batches that overlap in this way are called a group. The receiver buffers a group
// until its last batch has arrived, and then delivers all of its batches together. A subscription whose pattern matches
// several of the topics restores the publish order from the messages' timestamps.
//
// Invariant: all messages of a group were published after all messages of the previous group.

import type { Limits } from "../../../base/core/limits.js";
import { heldBytesOf, type MessageBatch } from "./message-batch.js";
import type { DirectRun, LogId } from "./topic-frames.js";

/** A batch of messages, and the ID of the publisher's log that it belongs to. */
export interface LogBatch {
  readonly log: LogId;
  readonly batch: MessageBatch;
}

interface Group {
  readonly batches: LogBatch[];
  readonly topics: Set<string>;
  byteLength: number;
  count: number;
}

type OnGroup = (batches: readonly LogBatch[], now: number) => void;

/**
 * The fraction of a subscriber's queue that one group of message batches may fill. A group is a set of batches of
 * different topics that are delivered all at once, so it could otherwise overflow the queue.
 */
const QUEUE_SHARE = 3 / 4;

/**
 * Buffers batches of different topics that must be delivered together to preserve their publisher's order. Passes each
 * such group to `onGroup` when its last batch has arrived.
 */
export class ArrivingGroups {
  readonly #limits: Limits;
  readonly #onGroup: OnGroup;
  /**
   * For each link ID, the message batches that are buffered until the rest of their group arrives. A group is a set of
   * batches that must be delivered together.
   */
  readonly #groups = new Map<number, Group>();
  #byteLength = 0;

  constructor(limits: Limits, onGroup: OnGroup) {
    this.#limits = limits;
    this.#onGroup = onGroup;
  }

  has(linkId: number): boolean {
    return this.#groups.has(linkId);
  }

  /**
   * Whether messages of this topic from the link are buffered, waiting for the rest of their group of batches. If so,
   * later messages of the topic must not overtake them.
   */
  holds(linkId: number, topic: string): boolean {
    return this.#groups.get(linkId)?.topics.has(topic) === true;
  }

  add(linkId: number, arrived: LogBatch): void {
    const group = this.#groups.get(linkId) ?? {
      batches: [],
      topics: new Set(),
      byteLength: 0,
      count: 0,
    };
    this.#groups.set(linkId, group);
    group.batches.push(arrived);
    group.topics.add(arrived.log.topic);
    group.count += arrived.batch.count;
    group.byteLength += heldBytesOf(arrived.batch);
    this.#byteLength += heldBytesOf(arrived.batch);
  }

  end(linkId: number, now: number): void {
    const group = this.#groups.get(linkId);
    if (group === undefined) return;
    this.drop(linkId);
    this.#onGroup(group.batches, now);
  }

  /**
   * Delivers the link's buffered batches early, without waiting for the rest of their group. This happens if too many
   * bytes are buffered, or if another frame of this size might overflow a subscriber's queue. Early delivery loses the
   * order across topics, but loses no messages.
   */
  endIfFull(linkId: number, frame: readonly DirectRun[], now: number): void {
    const { maxRetainedBytes, maxQueuedMessages } = this.#limits;
    const group = this.#groups.get(linkId);
    if (group === undefined) return;
    let { count, byteLength } = group;
    for (const entries of frame.flatMap(({ batch }) => batch?.entries ?? [])) {
      count += entries.count;
      byteLength += heldBytesOf(entries);
    }
    const fill = Math.max(count / maxQueuedMessages, byteLength / (maxRetainedBytes / 4));
    if (fill > QUEUE_SHARE || this.#byteLength > maxRetainedBytes) this.end(linkId, now);
  }

  /**
   * Discards the messages that were buffered from this link while waiting for the rest of their group of batches. The
   * publisher resends the whole group over its next link.
   */
  drop(linkId: number): void {
    this.#byteLength -= this.#groups.get(linkId)?.byteLength ?? 0;
    this.#groups.delete(linkId);
  }
}
