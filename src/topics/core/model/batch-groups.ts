// Preserves a publisher's message order across its topics that have no retention. Each topic is sent in separate
// batches, even if the messages of several topics were interleaved. Such batches form a group. A pattern subscription
// receives the whole group at once, and restores the order from the messages' clocks.
//
// Invariant: all messages of a group were published after all messages of the previous group.

import type { Limits } from "../../../base/core/limits.js";
import { type Batch, heldBytesOf } from "./message-batch.js";
import type { DirectRun, LogId } from "./topic-frames.js";

/** A batch, and the log that it belongs to. */
export interface LogBatch {
  readonly log: LogId;
  readonly batch: Batch;
}

interface Group {
  readonly batches: LogBatch[];
  readonly topics: Set<string>;
  byteLength: number;
  count: number;
}

type OnGroup = (batches: readonly LogBatch[], now: number) => void;

/** The share of a subscriber's queue that one group may fill. */
const QUEUE_SHARE = 3 / 4;

/** Buffers the groups that have partly arrived, and passes each to `onGroup` when it ends. */
export class ArrivingGroups {
  readonly #limits: Limits;
  readonly #onGroup: OnGroup;
  /** The incomplete group of each link, by link ID. */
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
   * Whether the link's incomplete group contains a batch of the topic. Later batches of that topic must not overtake
   * it.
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
   * Delivers the group early if another frame of this size might overflow a subscriber's queue, or if too many bytes
   * are buffered. That sacrifices the order across topics, but loses no messages.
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

  /** Discards the link's incomplete group. The publisher resends the whole group on its next link. */
  drop(linkId: number): void {
    this.#byteLength -= this.#groups.get(linkId)?.byteLength ?? 0;
    this.#groups.delete(linkId);
  }
}
