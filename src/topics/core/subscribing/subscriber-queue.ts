// One subscriber's queue. It delivers each message once, in its publisher's order, or a gap that counts the missed
// messages. The queue is bounded, and shares its batches with the logs and with other subscribers.

import type { LogBatch } from "../model/batch-groups.js";
import { BatchReader, heldBytesOf, type MessageBatch } from "../model/message-batch.js";
import type { LogId } from "../model/topic-frames.js";
import { isLost, type LogUpdate, type LostMessages } from "../state/topic-log.js";
import { type Cursor, Trail } from "./cursor-trail.js";
import { MAX_POSITIONS, type Position, type TopicPositions } from "./topic-positions.js";

/**
 * Why a subscriber missed messages:
 *
 * - `not-retained`: no reachable member still had the messages.
 * - `publisher-restarted`: the publisher restarted, and may have published messages that no member received.
 * - `publisher-failed`: the publisher of a topic without retention was declared failed.
 * - `reader-too-slow`: the subscriber read too slowly, and its queue overflowed.
 */
export type GapReason =
  "not-retained" | "publisher-restarted" | "publisher-failed" | "reader-too-slow";

/** A queue item that reports messages that the reader has missed. */
export interface GapItem extends Position {
  readonly type: "gap";
  readonly missed: number;
  /** Whether `missed` is only a lower bound. */
  readonly countUnknown: boolean;
  readonly reason: GapReason;
}

/**
 * A queue item that holds a batch's messages from sequence number `next` on. When `take` returns the item, its
 * `message` reader points to the one message that is being delivered.
 */
export interface MessagesItem {
  readonly type: "message";
  readonly log: LogId;
  readonly batch: MessageBatch;
  readonly message: BatchReader;
  next: number;
  /**
   * Whether the batch's messages are interleaved with those of other batches. If so, the item appears in the queue once
   * per message.
   */
  isInterleaved: boolean;
}

/**
 * The messages or the gap that a subscriber's `take` returns. The object is valid only until the next call of `take`.
 */
export type ReaderItem = MessagesItem | GapItem;

/**
 * The position in a log up to which messages have been queued for a subscriber, whether or not the subscriber has read
 * them.
 */
export interface QueuedPosition extends Position {
  /** When the position last advanced. */
  readonly atMs: number;
  /**
   * Whether a message of this log has been queued for the reader. If so, all later messages are delivered too, even if
   * they appear to predate the subscription.
   */
  readonly isFollowed: boolean;
}

/**
 * A subscriber's starting positions in the logs, and the rules that decide which earlier messages and losses are
 * reported to it.
 */
export interface ReaderStart {
  /** Messages published before this time are skipped. It is -Infinity for a reader that wants all retained messages. */
  readonly sinceMs: number;
  /**
   * Whether to report these lost messages as a gap. Called only for a log in which the subscriber has no position yet.
   */
  isOfConcern(lost: LostMessages): boolean;
  /**
   * Returns the time after which all publishers are assumed to know of this subscription, even if they have not
   * confirmed it.
   */
  knownFromMs(): number;
  readonly positions: TopicPositions<QueuedPosition>;
  /** Returns the highest generation (process start time) that the publisher `origin` can plausibly have at `now`. */
  latestGeneration(origin: string, now: number): number;
}

/** The size limits of one reader's queue. */
export interface ReaderLimits {
  readonly maxQueuedMessages: number;
  readonly maxQueuedBytes: number;
}

/** One publisher's messages that were dropped from the full queue, and not yet reported to the reader. */
interface Dropped {
  readonly gap: GapItem;
  /**
   * If messages from earlier processes (generations) of this publisher were dropped too, the positions after those
   * messages. The cursor advances to these positions when the subscriber reads the gap.
   */
  readonly earlier: readonly Position[];
}

/**
 * The assumed drift between the clocks of two machines, 0.1%. The estimated publish time of a message is given a
 * tolerance of this fraction of the message's age.
 */
const CLOCK_ERROR = 0.001;
/** An upper bound on a message's time in the network, which its reported age does not include. */
const AGE_SLACK_MS = 5_000;
const GAP_BYTES = 128;

/**
 * The queue of messages and gaps for one subscriber. It also tracks the subscriber's position in each publisher's log.
 */
export class SubscriberQueue {
  /** The position in each log up to which messages have been queued. */
  readonly positions: TopicPositions<QueuedPosition>;
  /** The number of queued messages and gaps. */
  length = 0;
  /**
   * When the subscription's `ready` first resolved, which means that all live members had confirmed the subscription.
   * Infinity until then.
   */
  readyAtMs = Number.POSITIVE_INFINITY;
  readonly #start: ReaderStart;
  readonly #limits: ReaderLimits;
  readonly #onItem: () => void;
  /** How far the reader has read. */
  readonly #read: Trail;
  #items: (ReaderItem | undefined)[] = [];
  #front = 0;
  #bytes = 0;
  #dropped: Map<string, Dropped> | undefined;
  /**
   * When this subscriber's position in a log expires, the position is forgotten. This is the latest time at which any
   * such forgotten log was active. The subscriber may therefore have read a log that has been idle since this time,
   * even though it has no position in that log.
   */
  #forgottenUpToMs = Number.NEGATIVE_INFINITY;

  constructor(start: ReaderStart, limits: ReaderLimits, onItem: () => void) {
    this.#start = start;
    this.#limits = limits;
    this.#onItem = onItem;
    this.positions = start.positions;
    this.#read = new Trail(start.positions.copy());
  }

  /** The cursor after the last item that the reader has taken. */
  get cursor(): Cursor {
    return this.#read.cursor;
  }

  /**
   * The reader's current position, like `cursor`. It is returned as serialized text if that is cheap to produce, and
   * otherwise as a `Cursor`.
   */
  get place(): Cursor | string {
    return this.#read.place;
  }

  /**
   * Called when the wall clock is set back. Forgets the position in each log whose generation (the publisher's start
   * time) now lies in the future. Such a generation can only have been accepted while a clock was wrong.
   */
  onClockBack(now: number): void {
    for (const { log } of this.positions.all()) this.#forgetIfFuture(log, now);
  }

  onUpdate(log: LogId, update: LogUpdate, now: number): void {
    if (!isLost(update)) this.#add(this.#admit(log, update, now));
    else if (update.count > 0 || this.positions.of(log) !== undefined)
      this.#onLost(log, update, now);
    else this.#onUnreadLog(log, update, now);
  }

  /**
   * Queues a group of batches from one publisher, interleaving their messages in the order in which they were
   * published.
   */
  onGroup(batches: readonly LogBatch[], now: number): void {
    const items = batches.flatMap(({ log, batch }) => this.#admit(log, batch, now) ?? []);
    if (items.length <= 1) return this.#add(items[0]);
    const turns: { readonly item: MessagesItem; readonly clock: number }[] = [];
    for (const item of items) {
      item.isInterleaved = true;
      this.#bytes += bytesOf(item);
      for (const message = new BatchReader(item.batch); message.advance();) {
        if (message.sequence >= item.next) turns.push({ item, clock: message.clock });
      }
    }
    for (const { item } of turns.sort((a, b) => a.clock - b.clock)) this.#items.push(item);
    this.length += turns.length;
    this.#onGrown();
  }

  /** Queues a gap of unknown size: the log may have had further messages, but they cannot be counted. */
  onUnknownLoss({ log, next }: Position, reason: GapReason): void {
    this.#addGap({ type: "gap", log, next, missed: 0, countUnknown: true, reason });
  }

  /** Expires this subscriber's read position in each publisher's log for which `isExpired` returns true. */
  expire(isExpired: (position: QueuedPosition) => boolean): void {
    const expired = this.positions.all().filter((each) => each.atMs < Infinity && isExpired(each));
    for (const position of expired) {
      this.#read.moveTo(position.log, 0);
      // A subscriber to a topic pattern forgets its position in the expired log entirely. A subscriber to a single
      // topic keeps the position, in order to detect and report a restart of the publisher. That is affordable, because
      // a single topic has few publishers.
      if (this.positions.selector.isPattern)
        this.#forgottenUpToMs = Math.max(this.#forgottenUpToMs, position.atMs);
      const next = this.positions.selector.isPattern ? 0 : position.next;
      this.positions.moveTo({ ...position, next, atMs: Infinity });
    }
    if (expired.length > 0) this.#read.compact();
  }

  /** Removes and returns the next message or gap, or undefined if the queue is empty. */
  take(): ReaderItem | undefined {
    if (this.#dropped !== undefined) return this.#takeDropped(this.#dropped);
    const item = this.#items[this.#front];
    if (item === undefined) return undefined;
    this.length -= 1;
    if (item.type === "message") {
      while (item.message.sequence < item.next) item.message.advance();
      item.next += 1;
    }
    this.#read.moveTo(item.log, item.next);
    this.#advance(item);
    return item;
  }

  #takeDropped(dropped: Map<string, Dropped>): GapItem | undefined {
    for (const [key, { gap, earlier }] of dropped) {
      dropped.delete(key);
      if (dropped.size === 0) this.#dropped = undefined;
      for (const { log, next } of [...earlier, gap]) this.#read.moveTo(log, next);
      return gap;
    }
    return undefined;
  }

  /**
   * Advances the log's position past a batch, and queues a gap if messages before it are missing. Returns the part of
   * the batch to deliver, if any.
   */
  #admit(log: LogId, batch: MessageBatch, now: number): MessagesItem | undefined {
    const { first, count, publishedAtMs } = batch;
    const known = this.positions.of(log);
    const next = Math.max(first, known?.next ?? first);
    const end = first + count;
    if (next >= end) return undefined;
    const isOlder = publishedAtMs + (now - publishedAtMs) * CLOCK_ERROR < this.#start.sinceMs;
    const isFollowed = !isOlder || known?.isFollowed === true;
    if (isFollowed && known !== undefined && first > known.next) {
      this.#onLost(log, { first: 1, count: first - 1, publishedAtMs, bornAtMs: undefined }, now);
    }
    if (isFollowed && known === undefined) this.#begin(log, now);
    this.positions.moveTo({ log, next: end, atMs: now, isFollowed });
    if (!isFollowed) return void this.#read.moveTo(log, end);
    const message = new BatchReader(batch);
    return { type: "message", log, batch, message, next, isInterleaved: false };
  }

  /**
   * Called when a publisher's log reports its latest sequence number, but this subscriber has received nothing from
   * that log. If any of the log's messages was published after the subscription took effect, a gap is queued to report
   * the missed messages.
   */
  #onUnreadLog(log: LogId, position: LostMessages, now: number): void {
    const { first, publishedAtMs = now, bornAtMs } = position;
    const sinceMs = Math.min(this.readyAtMs, this.#start.knownFromMs());
    if (publishedAtMs < sinceMs) return;
    const isExact = bornAtMs !== undefined && bornAtMs >= sinceMs;
    this.#onLost(log, { first: 1, count: first - 1, publishedAtMs, bornAtMs }, now, isExact);
  }

  #onLost(log: LogId, lost: LostMessages, now: number, isExact = true): void {
    const known = this.positions.of(log);
    const next = lost.first + lost.count;
    const missed = next - (known?.next ?? lost.first);
    const isFollowed = known?.isFollowed === true;
    // Even if no message was missed, replace the position object with a copy. The new object signals that the log still
    // exists. When a subscription resumes from a cursor, a gap is reported for each log whose position object is never
    // replaced.
    if (missed === 0 && known !== undefined) this.positions.moveTo({ ...known });
    if (missed <= 0) return;
    const isLate = this.#begin(log, now);
    this.positions.moveTo({ log, next, atMs: lost.publishedAtMs ?? now, isFollowed });
    const readUpToMs = known === undefined ? this.#forgottenUpToMs + AGE_SLACK_MS : -Infinity;
    const wasRead = (lost.publishedAtMs ?? now) <= readUpToMs;
    if (known === undefined && (wasRead || !this.#start.isOfConcern(lost)))
      return this.#read.moveTo(log, next);
    const countUnknown = !isExact || (lost.bornAtMs ?? now) <= readUpToMs;
    const reason = isLate ? "publisher-restarted" : "not-retained";
    this.#addGap({
      type: "gap",
      log,
      next,
      missed: countUnknown ? 0 : missed,
      countUnknown,
      reason,
    });
  }

  /**
   * Detects a restart of the publisher, by comparing the log's generation (process start time) with the latest one that
   * the subscriber has seen from that publisher. If the log is newer, queues a `publisher-restarted` gap. Returns true
   * if the log is older, and so comes from an earlier process.
   */
  #begin(log: LogId, now: number): boolean {
    for (const each of this.positions.generationsOf(log)) this.#forgetIfFuture(each.log, now);
    const latest = this.positions.generationsOf(log).at(-1)?.log.generation ?? log.generation;
    if (latest < log.generation) this.onUnknownLoss({ log, next: 1 }, "publisher-restarted");
    return latest > log.generation;
  }

  #forgetIfFuture(log: LogId, now: number): void {
    if (log.generation <= this.#start.latestGeneration(log.origin, now)) return;
    this.positions.moveTo({ log, next: 0, atMs: now, isFollowed: false });
  }

  #addGap(gap: GapItem): void {
    const last = this.#items.at(-1);
    if (last?.type !== "gap" || last.log !== gap.log || last.reason !== gap.reason)
      return this.#add(gap);
    this.#items[this.#items.length - 1] = joined(last, gap);
  }

  #add(item: ReaderItem | undefined): void {
    if (item === undefined) return;
    this.#items.push(item);
    this.#bytes += bytesOf(item);
    this.length += countOf(item);
    this.#onGrown();
  }

  #onGrown(): void {
    const { maxQueuedMessages, maxQueuedBytes } = this.#limits;
    while (this.length > maxQueuedMessages) this.#dropOldest(this.length - maxQueuedMessages);
    while (this.#bytes > maxQueuedBytes && this.#front < this.#items.length - 1)
      this.#dropOldest(Infinity);
    this.#onItem();
  }

  /**
   * Makes space in the full queue by dropping its oldest item, and records the loss. If that item is a batch, at most
   * `most` of its messages are dropped. The item can also be a gap (a report of lost messages).
   */
  #dropOldest(most: number): void {
    const item = this.#items[this.#front];
    if (item === undefined) return;
    const count = item.type === "message" && item.isInterleaved ? 1 : Math.min(most, countOf(item));
    this.length -= count;
    if (item.type === "message") item.next += count;
    this.#advance(item);
    const { log, next } = item;
    const { missed, countUnknown } =
      item.type === "gap" ? item : { missed: count, countUnknown: false };
    this.#noteDropped({ type: "gap", log, next, missed, countUnknown, reason: "reader-too-slow" });
  }

  /**
   * Records a gap for messages dropped from the full queue. The cursor does not advance past the dropped messages until
   * the gap is read, so a reader that resumes from the cursor does not skip them silently.
   */
  #noteDropped(gap: GapItem): void {
    this.#dropped ??= new Map();
    // Keep separate pending gaps for at most `MAX_POSITIONS` combinations of publisher and topic. Merge the gaps of all
    // further combinations into one gap event.
    const key = this.#dropped.size < MAX_POSITIONS ? this.positions.keyOf(gap.log) : "";
    const before = this.#dropped.get(key);
    if (before === undefined) return void this.#dropped.set(key, { gap, earlier: [] });
    const isSameLog = key === "" || before.gap.log.generation === gap.log.generation;
    const earlier = isSameLog ? before.earlier : [...before.earlier.slice(-8), before.gap];
    this.#dropped.set(key, { gap: joined(before.gap, gap), earlier });
  }

  /**
   * Removes the queue's first entry if it is used up. Called after a message or gap of that entry was read or dropped.
   */
  #advance(item: ReaderItem): void {
    if (item.type === "gap" || countOf(item) === 0) this.#bytes -= bytesOf(item);
    else if (!item.isInterleaved) return;
    this.#items[this.#front++] = undefined;
    if (this.#front < 64 || 2 * this.#front < this.#items.length) return;
    this.#items = this.#items.slice(this.#front);
    this.#front = 0;
  }
}

function joined(earlier: GapItem, later: GapItem): GapItem {
  return {
    ...later,
    missed: earlier.missed + later.missed,
    countUnknown: earlier.countUnknown || later.countUnknown,
  };
}

function countOf(item: ReaderItem): number {
  return item.type === "gap" ? 1 : item.batch.first + item.batch.count - item.next;
}

function bytesOf(item: ReaderItem): number {
  return item.type === "gap" ? GAP_BYTES : heldBytesOf(item.batch);
}
