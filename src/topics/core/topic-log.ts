// One publisher's messages on one topic, as far as this peer has them: a tail without holes, and the batches that
// came early. The result does not depend on the order or repetition in which batches arrive.

import { type Batch, BatchReader, batchFrom, compacted, heldBytesOf } from "./message-batch.js";
import type { Retention } from "./topic-frames.js";
import { LAG_MS, REPAIR_MS } from "./topic-timing.js";

/** What is kept unless a topic's options say otherwise. */
export const DEFAULT_RETENTION: Retention = { messages: 256, bytes: 1_048_576, forMs: 60_000 };

/** Kept beyond the retention for {@link REPAIR_MS}, so that a relay can pass on a publisher's whole queue. */
const REPAIR_BYTES = 32 * 1_024 * 1_024;
/** Batches beyond a hole that are kept until it is filled, and their bytes. */
const MAX_EARLY = 1_024;
const MAX_EARLY_BYTES = 4 * 1_024 * 1_024;
const NO_BATCHES: readonly Batch[] = [];

/** Messages that a subscriber will not get. */
export interface LostMessages {
  /** The sequence number of the first one. */
  readonly first: number;
  readonly count: number;
  /** When the latest of them was published, if known. */
  readonly publishedAtMs: number | undefined;
  /** When the first message of the log was published, if known. */
  readonly bornAtMs: number | undefined;
}

/** What a log grew by. */
export type LogUpdate = Batch | LostMessages;

/** True for messages that were lost. */
export function isLost(update: LogUpdate): update is LostMessages {
  return !("bytes" in update);
}

/** The log of one publisher on one topic. A peer holds very many, so an empty one allocates nothing. */
export class TopicLog {
  retention = DEFAULT_RETENTION;
  /** When its first message was published, if known. */
  bornAtMs: number | undefined;
  /** The latest sequence number up to which nothing is missing. */
  head = 0;
  /** The lowest sequence number that is held; one above the head if none is. */
  first = 1;
  /** The approximate memory of its messages. */
  byteLength = 0;
  /** The publisher keeps its messages from this one on until they are confirmed. */
  pinnedFrom: number | undefined;
  /** Those before `#start` are dropped. */
  #batches: (Batch | undefined)[] | undefined;
  #start = 0;
  #payloadBytes = 0;
  #lostAtMs: number | undefined;
  #laggedAtMs: number | undefined;
  /** Sorted by their first sequence number. */
  #early: Batch[] | undefined;

  /** The lowest sequence number beyond a hole, if there is one. */
  get firstEarly(): number | undefined {
    return this.#early?.[0]?.first;
  }

  /** True until the log has a message or a loss. */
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

  /** The first message for a peer that has none: the oldest retained one, or an earlier one published after `sinceMs`. */
  firstSince(sinceMs: number, now: number): number {
    let first = this.retainedFirst(now);
    for (;;) {
      const batch = this.batchAt(first - 1);
      if (batch === undefined || batch.publishedAtMs < sinceMs) return first;
      first = batch.first;
    }
  }

  /** When the latest message before that one was published, if known. */
  lostBefore(sequence: number): number | undefined {
    return this.batchAt(sequence - 1)?.publishedAtMs ?? this.#lostAtMs;
  }

  /** The batch that holds a message. */
  batchAt(sequence: number): Batch | undefined {
    if (sequence < this.first || sequence > this.head) return undefined;
    return this.#batches?.[this.#indexOf(sequence)];
  }

  /** The held messages from that one on. */
  *from(sequence: number): Generator<Batch> {
    if (sequence > this.head) return;
    for (let index = this.#indexOf(sequence); ; index += 1) {
      const batch = this.#batches?.[index];
      if (batch === undefined) return;
      yield batchFrom(batch, sequence);
    }
  }

  /** The approximate bytes of the values after that message. It stops counting above `enough`. */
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

  /** Stores a batch that ends above the head, and returns what the tail grew by. */
  add(batch: Batch): readonly Batch[] {
    if (batch.first > this.head + 1) {
      this.#keepEarly(batch);
      return NO_BATCHES;
    }
    const added = [this.#append(batch)];
    this.#appendEarly(added);
    return added;
  }

  /** Gives up what is missing below that sequence number. `publishedAtMs` is the time of the latest of it. */
  loseBefore(sequence: number, publishedAtMs: number | undefined): LogUpdate[] {
    const updates: LogUpdate[] = [];
    while (this.head + 1 < sequence) {
      const first = this.head + 1;
      const end = Math.min(this.firstEarly ?? sequence, sequence);
      updates.push({ first, count: end - first, publishedAtMs, bornAtMs: this.bornAtMs });
      // A tail has no holes.
      while (this.first <= this.head) this.dropOldest();
      this.first = end;
      this.head = end - 1;
      this.#lostAtMs = publishedAtMs;
      this.#appendEarly(updates);
    }
    return updates;
  }

  /** A neighbour is sent the messages from that one on. While it catches up, none is dropped for its age. */
  onSent(sequence: number, now: number): void {
    const waitedMs = now - (this.batchAt(sequence)?.arrivedAtMs ?? now);
    if (waitedMs >= LAG_MS && sequence < this.retainedFirst(now)) this.#laggedAtMs = now;
  }

  /** Drops the messages that neither the retention nor a repair needs. */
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

  /** Drops the oldest batch, retained or not; without one, all early batches. False if nothing is left. */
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

  /** Above the batch's last message if none is retained. `bytesLeft` counts the values from this batch on. */
  #firstRetainedOf(batch: Batch, bytesLeft: number, now: number): number {
    const { messages, bytes, forMs } = this.retention;
    const isExpired = now - batch.publishedAtMs >= forMs;
    if (isExpired || bytesLeft - batch.payloadBytes > bytes) return lastOf(batch) + 1;
    const reader = new BatchReader(batch);
    for (let left = bytesLeft; left > bytes && reader.advance(); ) left -= reader.payloadLength;
    return Math.max(reader.sequence + 1, this.head - messages + 1);
  }

  #cut(oldest: Batch, first: number): void {
    const rest = compacted(batchFrom(oldest, first));
    this.#count(oldest, -1);
    this.#count(rest, 1);
    this.#batches?.fill(rest, this.#start, this.#start + 1);
    this.#lostAtMs = oldest.publishedAtMs;
    this.first = first;
  }

  #append(whole: Batch): Batch {
    const batch = batchFrom(whole, this.head + 1);
    if (batch.first === 1) this.bornAtMs = batch.publishedAtMs;
    if (this.#batches === undefined) this.#batches = [batch];
    else this.#batches.push(batch);
    this.#count(batch, 1);
    this.head = lastOf(batch);
    return batch;
  }

  /** A batch that finds no place is requested again. */
  #keepEarly(batch: Batch): void {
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

  #count(batch: Batch, sign: 1 | -1): void {
    this.byteLength += sign * heldBytesOf(batch);
    this.#payloadBytes += sign * batch.payloadBytes;
  }

  /** The last batch that begins at or below that sequence number, or the oldest. */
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
export function lastOf({ first, count }: Pick<Batch, "first" | "count">): number {
  return first + count - 1;
}
