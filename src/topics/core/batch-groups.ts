// Keeps a publisher's order across its topics without retention. Each topic has batches of its own, also when their
// messages alternate. Such batches form a group, which a pattern subscription gets at once and reads by its clocks.
//
// Invariant: all messages of a group were published after those of the group before.

import type { Limits } from "../../base/core/limits.js";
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

/** The groups that have begun to arrive. */
export class ArrivingGroups {
  readonly #limits: Limits;
  readonly #onGroup: OnGroup;
  /** By link. */
  readonly #groups = new Map<number, Group>();
  #byteLength = 0;

  constructor(limits: Limits, onGroup: OnGroup) {
    this.#limits = limits;
    this.#onGroup = onGroup;
  }

  has(linkId: number): boolean {
    return this.#groups.has(linkId);
  }

  /** Whether a batch of the topic waits, which later ones must not overtake. */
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

  /** If another frame like this might overflow a subscriber's queue, the group loses its order, not its messages. */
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

  /** The publisher repeats the whole group on its next link. */
  drop(linkId: number): void {
    this.#byteLength -= this.#groups.get(linkId)?.byteLength ?? 0;
    this.#groups.delete(linkId);
  }
}
