// The messages of one publisher on one topic, as far as this peer has them: a tail without holes, and what
// came too early. However often and in whatever order messages come, the log is the same in the end.

import type { Encoding, LogId, Retention } from "./topic-frames.js";
import { LAG_MS, REPAIR_MS } from "./topic-timing.js";

/** What is kept unless a topic's options say otherwise. */
export const DEFAULT_RETENTION: Retention = { messages: 256, bytes: 1_048_576, forMs: 60_000 };

/** The more of either, of each. */
export function mostOf(a: Retention, b: Retention): Retention {
  return {
    messages: Math.max(a.messages, b.messages),
    bytes: Math.max(a.bytes, b.bytes),
    forMs: Math.max(a.forMs, b.forMs),
  };
}

/** What is kept beyond the retention, for at most {@link REPAIR_MS}. */
export const REPAIR_BYTES = 4 * 1_024 * 1_024;
/** Messages beyond a hole that are kept until it is filled, and their bytes. */
const MAX_EARLY = 4_096;
const MAX_EARLY_BYTES = 4 * 1_024 * 1_024;

/** What a message takes in memory beside its payload, about. */
const HELD_MESSAGE_BYTES = 256;

/** What a message with that payload takes in memory, about. */
export function heldBytesOf({ length }: Uint8Array): number {
  return HELD_MESSAGE_BYTES + length;
}

/** A message in a log. */
export interface TopicMessage {
  readonly sequence: number;
  readonly clock: number;
  /** When it was published by this peer's own clock that never jumps, or a little later. */
  readonly publishedAtMs: number;
  /** When it came into this log. */
  readonly arrivedAtMs: number;
  readonly encoding: Encoding;
  readonly payload: Uint8Array;
}

/** Messages that no member holds now. */
export interface LostMessages {
  /** The sequence number of the first one. */
  readonly first: number;
  readonly count: number;
  /** When the latest of them was published; undefined where nobody knows. */
  readonly publishedAtMs: number | undefined;
  /** When the first message of the log was published, likewise. */
  readonly bornAtMs: number | undefined;
}

/** What became of a log, in its order. */
export type LogUpdate = TopicMessage | LostMessages;

/** True for messages that were lost. */
export function isLost(update: LogUpdate): update is LostMessages {
  return "count" in update;
}

/** The log of one publisher on one topic. */
export class TopicLog {
  readonly id: LogId;
  retention: Retention;
  /** When its first message was published; undefined where nobody knows. */
  bornAtMs: number | undefined;
  /** From `#first` on; those before `#start` are gone. */
  #messages: (TopicMessage | undefined)[] = [];
  #start = 0;
  #first = 1;
  #bytes = 0;
  /** The first that is retained; those before it are kept for repairs alone. */
  #retainedFirst = 1;
  #retainedBytes = 0;
  #lostAtMs: number | undefined;
  #laggedAtMs = Number.NEGATIVE_INFINITY;
  readonly #early = new Map<number, TopicMessage>();
  #earlyBytes = 0;
  #updates: LogUpdate[] = [];

  constructor(id: LogId, retention: Retention = DEFAULT_RETENTION) {
    this.id = id;
    this.retention = retention;
  }

  /** The latest sequence number up to which nothing is missing. */
  get head(): number {
    return this.#first + this.#messages.length - this.#start - 1;
  }

  /** The lowest sequence number that is held; one above the head where none is. */
  get first(): number {
    return this.#first;
  }

  /** The lowest one that is retained for who comes later. */
  get retainedFirst(): number {
    return this.#retainedFirst;
  }

  /**
   * What one gets that had nothing: what is retained, and all that is kept of what was published since that time. Who was
   * there when a burst began is to have the whole of it.
   */
  firstSince(sinceMs: number): number {
    let first = this.#retainedFirst;
    while ((this.get(first - 1)?.publishedAtMs ?? Number.NEGATIVE_INFINITY) >= sinceMs) first -= 1;
    return first;
  }

  /** Bytes that are kept for repairs alone. */
  get repairBytes(): number {
    return this.#bytes - this.#retainedBytes;
  }

  /** What all that is held takes in memory, about. */
  get byteLength(): number {
    const count = this.#messages.length - this.#start + this.#early.size;
    return this.#bytes + this.#earlyBytes + count * HELD_MESSAGE_BYTES;
  }

  /** The lowest sequence number beyond a hole; undefined where there is none. */
  get firstEarly(): number | undefined {
    return this.#early.size === 0 ? undefined : Math.min(...this.#early.keys());
  }

  /** Nothing was ever heard of it. */
  get isFresh(): boolean {
    return this.head === 0;
  }

  /** When the latest message before that one was published; undefined where nobody knows. */
  lostBefore(sequence: number): number | undefined {
    return this.get(sequence - 1)?.publishedAtMs ?? this.#lostAtMs;
  }

  get(sequence: number): TopicMessage | undefined {
    return sequence < this.#first
      ? undefined
      : this.#messages[this.#start + sequence - this.#first];
  }

  /** The bytes of the payloads after that message; it counts no further once they are above `enough`. */
  bytesAfter(before: number, enough: number): number {
    let bytes = 0;
    for (
      let next = Math.max(before + 1, this.#first);
      next <= this.head && bytes <= enough;
      next += 1
    ) {
      bytes += this.get(next)?.payload.length ?? 0;
    }
    return bytes;
  }

  /** Whether that message is there, was there, or is given up. */
  has(sequence: number): boolean {
    return sequence <= this.head || this.#early.has(sequence);
  }

  /** Takes a message in; false where there is no place for it beyond a hole. */
  add(message: TopicMessage): boolean {
    const { sequence, payload } = message;
    if (this.has(sequence)) return true;
    if (sequence === this.head + 1) {
      this.#append(message);
      this.#appendEarly();
      return true;
    }
    if (this.#early.size >= MAX_EARLY || this.#earlyBytes + payload.length > MAX_EARLY_BYTES) {
      return false;
    }
    this.#early.set(sequence, message);
    this.#earlyBytes += payload.length;
    return true;
  }

  /** Gives up what is missing below that sequence number; `publishedAtMs`: when the latest of it was published. */
  loseBefore(sequence: number, publishedAtMs: number | undefined): void {
    const early = [...this.#early.keys()].sort((a, b) => b - a);
    while (this.head + 1 < sequence) {
      const first = this.head + 1;
      // The lowest that is left: what was filled up to there has gone from among them.
      while ((early.at(-1) ?? first) < first) early.pop();
      const end = Math.min(early.at(-1) ?? sequence, sequence);
      const { bornAtMs } = this;
      this.#updates.push({ first, count: end - first, publishedAtMs, bornAtMs });
      this.#startAt(end, publishedAtMs);
      this.#appendEarly();
    }
  }

  /** What became of the log since this was last asked. */
  takeUpdates(): readonly LogUpdate[] {
    const updates = this.#updates;
    if (updates.length > 0) this.#updates = [];
    return updates;
  }

  /** A neighbour is sent the messages from that one on. While it catches up, none of the rest is let go for its age. */
  onSent(sequence: number, now: number): void {
    const waitedMs = now - (this.get(sequence)?.arrivedAtMs ?? now);
    if (sequence < this.#retainedFirst && waitedMs >= LAG_MS) this.#laggedAtMs = now;
  }

  /** Lets go what need not be kept any longer. */
  trim(now: number): void {
    const { messages, bytes, forMs } = this.retention;
    for (;;) {
      const oldest = this.get(this.#retainedFirst);
      if (oldest === undefined) break;
      const count = this.head - this.#retainedFirst + 1;
      const isKept = count <= messages && this.#retainedBytes <= bytes;
      if (isKept && now - oldest.publishedAtMs < forMs) break;
      this.#retainedFirst += 1;
      this.#retainedBytes -= oldest.payload.length;
    }
    while (this.#first < this.#retainedFirst) {
      const arrivedAtMs = this.get(this.#first)?.arrivedAtMs ?? 0;
      const isNeeded = now - Math.max(arrivedAtMs, this.#laggedAtMs) < REPAIR_MS;
      if (isNeeded && this.#bytes - this.#retainedBytes <= REPAIR_BYTES) break;
      this.#dropOldest();
    }
  }

  /**
   * Lets the oldest message go, retained or not; where there is none, all that came too early, which is asked
   * for again. False where nothing is left.
   */
  dropOldest(): boolean {
    const oldest = this.get(this.#first);
    if (oldest === undefined) {
      const hadEarly = this.#early.size > 0;
      this.#early.clear();
      this.#earlyBytes = 0;
      return hadEarly;
    }
    if (this.#retainedFirst === this.#first) {
      this.#retainedFirst += 1;
      this.#retainedBytes -= oldest.payload.length;
    }
    this.#dropOldest();
    return true;
  }

  #append(message: TopicMessage): void {
    if (message.sequence === 1) this.bornAtMs = message.publishedAtMs;
    this.#messages.push(message);
    this.#bytes += message.payload.length;
    this.#retainedBytes += message.payload.length;
    this.#updates.push(message);
  }

  #appendEarly(): void {
    for (;;) {
      const next = this.#early.size === 0 ? undefined : this.#early.get(this.head + 1);
      if (next === undefined) return;
      this.#early.delete(next.sequence);
      this.#earlyBytes -= next.payload.length;
      this.#append(next);
    }
  }

  /** Nothing below is held any more: a tail has no holes. */
  #startAt(first: number, lostAtMs: number | undefined): void {
    this.#messages = [];
    this.#start = 0;
    this.#first = first;
    this.#bytes = 0;
    this.#retainedFirst = first;
    this.#retainedBytes = 0;
    this.#lostAtMs = lostAtMs;
  }

  #dropOldest(): void {
    const oldest = this.#messages[this.#start];
    if (oldest === undefined) return;
    this.#bytes -= oldest.payload.length;
    this.#lostAtMs = oldest.publishedAtMs;
    this.#first += 1;
    this.#messages[this.#start] = undefined;
    this.#start += 1;
    if (this.#start < 64 || 2 * this.#start < this.#messages.length) return;
    this.#messages = this.#messages.slice(this.#start);
    this.#start = 0;
  }
}
