// This peer's copy of one publisher's messages on one topic. It holds a contiguous range of the most recent messages,
// plus batches that arrived out of order. The result does not depend on the order in which batches arrive, or on
// duplicates.

import {
  BatchReader,
  batchFrom,
  compacted,
  heldBytesOf,
  type MessageBatch,
} from "../model/message-batch.js";
import type { Retention } from "../model/topic-frames.js";
import { LAG_MS, REPAIR_MS } from "../model/topic-timing.js";

/** The retention that applies unless a topic's options override it. */
export const DEFAULT_RETENTION: Retention = { messages: 256, bytes: 1_048_576, forMs: 60_000 };

/**
 * How many bytes a topic log may keep beyond its retention limit, for up to {@link REPAIR_MS}, so that lagging
 * neighbours can catch up. It is large enough for a relaying peer to forward the contents of a publisher's whole
 * publish queue.
 */
const REPAIR_BYTES = 32 * 1_024 * 1_024;
/**
 * Limits on the number and the total size of the out-of-order batches that are buffered until the missing earlier
 * messages arrive.
 */
const MAX_EARLY = 1_024;
const MAX_EARLY_BYTES = 4 * 1_024 * 1_024;
const NO_BATCHES: readonly MessageBatch[] = [];

/** A range of messages that were lost, and that subscribers will not receive. */
export interface LostMessages {
  /** The sequence number of the first lost message. */
  readonly first: number;
  readonly count: number;
  /** When the last lost message was published, if known. */
  readonly publishedAtMs: number | undefined;
  /** When the first message of the log was published, if known. */
  readonly bornAtMs: number | undefined;
}

/** One step by which a log advances: either a batch of new messages, or a range of messages that were declared lost. */
export type LogUpdate = MessageBatch | LostMessages;

export function isLost(update: LogUpdate): update is LostMessages {
  return !("bytes" in update);
}

/** The log of one publisher on one topic. A peer may hold very many logs, so an empty log allocates no arrays. */
export class TopicLog {
  retention = DEFAULT_RETENTION;
  /** When the log's first message was published, if known. */
  bornAtMs: number | undefined;
  /** The highest sequence number up to which every message has been received or declared lost. */
  head = 0;
  /** The lowest sequence number in memory, or `head + 1` if the log holds no messages. */
  first = 1;
  /** The approximate number of bytes of memory that the log's messages occupy. */
  byteLength = 0;
  /** Set at the publisher: messages from this sequence number on are unconfirmed, and must not be dropped. */
  pinnedFrom: number | undefined;
  /** The contiguous batches, oldest first. The slots before `#start` belong to dropped batches. */
  #batches: (MessageBatch | undefined)[] | undefined;
  #start = 0;
  #payloadBytes = 0;
  #lostAtMs: number | undefined;
  #laggedAtMs: number | undefined;
  /** Batches that arrived beyond a hole, sorted by their first sequence number. */
  #early: MessageBatch[] | undefined;

  /**
   * The lowest sequence number that was received out of order, while earlier messages are still missing. Undefined if
   * there is no such message.
   */
  get firstEarly(): number | undefined {
    return this.#early?.[0]?.first;
  }

  /** True until the log has received a message or recorded a loss. */
  get isFresh(): boolean {
    return this.head === 0;
  }

  /** The lowest sequence number that is retained for later subscribers. */
  retainedFirst(now: number): number {
    const batches = [...this.from(Math.max(this.first, this.head - this.retention.messages + 1))];
    let left = batches.reduce((sum, { payloadBytes }) => sum + payloadBytes, 0);
    for (const batch of batches) {
      const first = this.#firstRetainedOf(batch, left, now);
      if (first <= lastOf(batch)) return first;
      left -= batch.payloadBytes;
    }
    return this.head + 1;
  }

  /**
   * Returns the first sequence number to send to a peer that has none of this log's messages. Normally that is the
   * oldest retained message. If older messages are still in memory and were published at or after `sinceMs`, sending
   * starts with the oldest of those instead.
   */
  firstSince(sinceMs: number, now: number): number {
    let first = this.retainedFirst(now);
    for (;;) {
      const batch = this.batchAt(first - 1);
      if (batch === undefined || batch.publishedAtMs < sinceMs) return first;
      first = batch.first;
    }
  }

  /** When the message before `sequence` was published, if known. */
  lostBefore(sequence: number): number | undefined {
    return this.batchAt(sequence - 1)?.publishedAtMs ?? this.#lostAtMs;
  }

  /** Returns the batch that contains a sequence number, if it is in memory. */
  batchAt(sequence: number): MessageBatch | undefined {
    if (sequence < this.first || sequence > this.head) return undefined;
    return this.#batches?.[this.#indexOf(sequence)];
  }

  /** Yields the messages in memory from `sequence` on, as batches. */
  *from(sequence: number): Generator<MessageBatch> {
    if (sequence > this.head) return;
    for (let index = this.#indexOf(sequence); ; index += 1) {
      const batch = this.#batches?.[index];
      if (batch === undefined) return;
      yield batchFrom(batch, sequence);
    }
  }

  /**
   * The approximate payload size of the messages after sequence number `before`. Counting stops once the size exceeds
   * `enough`.
   */
  bytesAfter(before: number, enough: number): number {
    let bytes = 0;
    if (before >= this.head) return 0;
    for (let index = this.#indexOf(before + 1); bytes <= enough; index += 1) {
      const batch = this.#batches?.[index];
      if (batch === undefined) break;
      bytes += batch.payloadBytes;
    }
    return bytes;
  }

  /**
   * Stores a batch that contains messages above `head`. Returns the batches that are now deliverable in order. Returns
   * none if messages before this batch are still missing.
   */
  add(batch: MessageBatch): readonly MessageBatch[] {
    if (batch.first > this.head + 1) {
      this.#keepEarly(batch);
      return NO_BATCHES;
    }
    const added = [this.#append(batch)];
    this.#appendEarly(added);
    return added;
  }

  /**
   * Declares the missing messages below `sequence` lost, and returns the resulting updates. `publishedAtMs` is the
   * publish time of the last lost message.
   */
  loseBefore(sequence: number, publishedAtMs: number | undefined): LogUpdate[] {
    const updates: LogUpdate[] = [];
    while (this.head + 1 < sequence) {
      const first = this.head + 1;
      const end = Math.min(this.firstEarly ?? sequence, sequence);
      updates.push({ first, count: end - first, publishedAtMs, bornAtMs: this.bornAtMs });
      // The stored messages must have contiguous sequence numbers, so drop the messages before the lost range.
      while (this.first <= this.head) this.dropOldest();
      this.first = end;
      this.head = end - 1;
      this.#lostAtMs = publishedAtMs;
      this.#appendEarly(updates);
    }
    return updates;
  }

  /**
   * Called when a neighbour is sent the messages from `sequence` on. If the neighbour is lagging, the log keeps its
   * messages for another `REPAIR_MS`, so that they do not expire while the neighbour catches up.
   */
  onSent(sequence: number, now: number): void {
    const waitedMs = now - (this.batchAt(sequence)?.arrivedAtMs ?? now);
    if (waitedMs >= LAG_MS && sequence < this.retainedFirst(now)) this.#laggedAtMs = now;
  }

  /**
   * Drops the messages that exceed the retention limits. A message is kept anyway if it is unconfirmed, or if a
   * neighbour may still need it.
   */
  trim(now: number): void {
    for (;;) {
      const oldest = this.#batches?.[this.#start];
      if (oldest === undefined || oldest.first >= (this.pinnedFrom ?? this.head + 1)) return;
      const isNeeded =
        now - Math.max(oldest.arrivedAtMs, this.#laggedAtMs ?? oldest.arrivedAtMs) < REPAIR_MS;
      if (isNeeded && this.byteLength <= REPAIR_BYTES + this.retention.bytes) return;
      const retainedFirst = this.#firstRetainedOf(oldest, this.#payloadBytes, now);
      if (retainedFirst === oldest.first) return;
      if (retainedFirst <= lastOf(oldest)) return this.#cut(oldest, retainedFirst);
      this.dropOldest();
    }
  }

  /**
   * Drops the oldest batch, even if it is within the retention. If only out-of-order batches are left, drops all of
   * them. Returns false if there was nothing to drop.
   */
  dropOldest(): boolean {
    const batches = this.#batches;
    const oldest = batches?.[this.#start];
    if (batches === undefined || oldest === undefined) {
      const hadEarly = this.#early !== undefined;
      this.#early = undefined;
      this.byteLength = 0;
      return hadEarly;
    }
    this.#count(oldest, -1);
    this.#lostAtMs = oldest.publishedAtMs;
    this.first = lastOf(oldest) + 1;
    batches[this.#start++] = undefined;
    if (2 * this.#start < batches.length) return true;
    this.#batches = this.#start === batches.length ? undefined : batches.slice(this.#start);
    this.#start = 0;
    return true;
  }

  /**
   * Returns the sequence number of the batch's first message that is within the retention limits. If there is none,
   * returns a number beyond the batch's last message. `bytesLeft` is the payload size of this batch and all later
   * batches.
   */
  #firstRetainedOf(batch: MessageBatch, bytesLeft: number, now: number): number {
    const { messages, bytes, forMs } = this.retention;
    const isExpired = now - batch.publishedAtMs >= forMs;
    if (isExpired || bytesLeft - batch.payloadBytes > bytes) return lastOf(batch) + 1;
    const reader = new BatchReader(batch);
    for (let left = bytesLeft; left > bytes && reader.advance();) left -= reader.payloadLength;
    return Math.max(reader.sequence + 1, this.head - messages + 1);
  }

  #cut(oldest: MessageBatch, first: number): void {
    const rest = compacted(batchFrom(oldest, first));
    this.#count(oldest, -1);
    this.#count(rest, 1);
    this.#batches?.fill(rest, this.#start, this.#start + 1);
    this.#lostAtMs = oldest.publishedAtMs;
    this.first = first;
  }

  #append(whole: MessageBatch): MessageBatch {
    const batch = batchFrom(whole, this.head + 1);
    if (batch.first === 1) this.bornAtMs = batch.publishedAtMs;
    if (this.#batches === undefined) this.#batches = [batch];
    else this.#batches.push(batch);
    this.#count(batch, 1);
    this.head = lastOf(batch);
    return batch;
  }

  /**
   * Buffers a batch that arrived while earlier messages are still missing. If the buffer is full, the batch is dropped
   * and requested again later.
   */
  #keepEarly(batch: MessageBatch): void {
    const early = this.#early ?? [];
    const bytes = early.reduce((sum, each) => sum + each.bytes.length, batch.bytes.length);
    const index = early.findLastIndex(({ first }) => first <= batch.first);
    const isKnown = lastOf(early[index] ?? { first: 0, count: 0 }) >= lastOf(batch);
    if (isKnown || early.length >= MAX_EARLY || bytes > MAX_EARLY_BYTES) return;
    early.splice(index + 1, 0, batch);
    this.#early = early;
    this.byteLength += heldBytesOf(batch);
  }

  #appendEarly(updates: LogUpdate[]): void {
    for (
      let next = this.#early?.[0];
      next !== undefined && next.first <= this.head + 1;
      next = this.#early?.[0]
    ) {
      this.#early?.shift();
      if (this.#early?.length === 0) this.#early = undefined;
      this.byteLength -= heldBytesOf(next);
      if (lastOf(next) > this.head) updates.push(this.#append(next));
    }
  }

  #count(batch: MessageBatch, sign: 1 | -1): void {
    this.byteLength += sign * heldBytesOf(batch);
    this.#payloadBytes += sign * batch.payloadBytes;
  }

  /**
   * Returns the index of the last batch that starts at or below `sequence`, or of the oldest batch if there is none.
   */
  #indexOf(sequence: number): number {
    let low = this.#start;
    let high = (this.#batches?.length ?? 0) - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#batches?.[middle]?.first ?? 0) <= sequence) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

/** The sequence number of a batch's last message. */
export function lastOf({ first, count }: Pick<MessageBatch, "first" | "count">): number {
  return first + count - 1;
}
