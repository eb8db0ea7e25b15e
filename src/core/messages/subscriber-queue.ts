// What one subscriber gets: each message once and in the order of its publisher, or a gap that tells how many
// it missed. What waits for it is bounded.

import type { LogId } from "./topic-frames.js";
import { isLost, type LogUpdate, type LostMessages, type TopicMessage } from "./topic-log.js";
import {
  type Cursor,
  MAX_POSITIONS,
  type Position,
  type TopicPositions,
  Trail,
} from "./topic-positions.js";

/** Why a subscriber missed messages. */
export type GapReason =
  /** They were no longer retained by anyone that could be asked, or were never received by anyone who lives. */
  | "not-retained"
  /** Their publisher restarted; `missed` counts those that are known to be lost by it, and may be 0. */
  | "publisher-restarted"
  /** The subscriber read too slowly. */
  | "reader-too-slow";

/** What a reader is given. */
export type ReaderItem =
  | { readonly type: "message"; readonly log: LogId; readonly message: TopicMessage }
  | {
      readonly type: "gap";
      readonly origin: string;
      readonly missed: number;
      readonly reason: GapReason;
    };

type Waiting = ReaderItem & { readonly position: Position };

/** Where a reader begins. */
export interface ReaderStart {
  /** Messages published before are none of its concern; -Infinity for one that wants all that is retained. */
  readonly sinceMs: number;
  /** Whether it is to be told of lost messages of a publisher that is new here. */
  isOfConcern(lost: LostMessages): boolean;
  /** What it was given already. */
  readonly positions: TopicPositions;
  /** No life of a publisher can have begun later. */
  latestGeneration(origin: string, now: number): number;
}

/** What may wait for one reader. */
export interface ReaderLimits {
  readonly maxQueuedMessages: number;
  readonly maxQueuedBytes: number;
}

/** Messages of one publisher that a reader is still to be told of. */
interface Dropped {
  missed: number;
  /** By life of the publisher: where the reader is once it was told. */
  readonly positions: Map<number, Position>;
}

/** A clock may be wrong by a thousandth, which shows in the age of what was long on its way. */
const CLOCK_ERROR = 0.001;

/** One subscriber's queue, and how far it is. */
export class SubscriberQueue {
  readonly #start: ReaderStart;
  readonly #limits: ReaderLimits;
  readonly #onItem: () => void;
  /** How far the queue is filled. */
  readonly #queued: TopicPositions;
  /** How far the reader has read. */
  readonly #read: Trail;
  #items: (Waiting | undefined)[] = [];
  #next = 0;
  #bytes = 0;
  /** By publisher: what was dropped since the reader last read. */
  readonly #dropped = new Map<string, Dropped>();
  /** The life of each publisher of which it was given something: it is of concern from then on, whatever its age. */
  readonly #followed = new Map<string, number>();

  constructor(start: ReaderStart, limits: ReaderLimits, onItem: () => void) {
    this.#start = start;
    this.#limits = limits;
    this.#onItem = onItem;
    this.#queued = start.positions.copy();
    this.#read = new Trail(start.positions);
  }

  /** How many items wait. */
  get length(): number {
    return this.#items.length - this.#next;
  }

  /** What it gets next of that log; undefined where it never heard of it. */
  nextOf(log: LogId): number | undefined {
    return this.#queued.nextOf(log);
  }

  /** How far it has read, for a reader that is to go on there. */
  get cursor(): Cursor {
    return this.#read.cursor;
  }

  /** Our time of day went back: a life that lies in the future now was heard by a wrong clock, and none comes after it. */
  onClockBack(now: number): void {
    for (const origin of this.#queued.origins()) {
      this.#queued.forgetAfter(origin, this.#start.latestGeneration(origin, now));
    }
  }

  /** Something became of a log; `now` is when. */
  onUpdate(log: LogId, update: LogUpdate, now: number): void {
    if (isLost(update)) this.#onLost(log, update, now);
    else this.#onMessage(log, update, now);
  }

  /** The next item; undefined when none waits. */
  take(): ReaderItem | undefined {
    for (const [origin, { missed, positions }] of this.#dropped) {
      this.#dropped.delete(origin);
      for (const position of positions.values()) this.#read.moveTo(position);
      return { type: "gap", origin, missed, reason: "reader-too-slow" };
    }
    const item = this.#items[this.#next];
    if (item === undefined) return undefined;
    this.#read.moveTo(item.position);
    this.#forget(item);
    return item;
  }

  #onMessage(log: LogId, message: TopicMessage, now: number): void {
    const { sequence, publishedAtMs } = message;
    const known = this.#queued.nextOf(log);
    if (known !== undefined && sequence < known) return;
    // Written out: a spread would cost more than the rest of a delivery.
    const position: Position = {
      origin: log.origin,
      generation: log.generation,
      next: sequence + 1,
    };
    const toleranceMs = (now - publishedAtMs) * CLOCK_ERROR;
    const isOlder = publishedAtMs + toleranceMs < this.#start.sinceMs;
    if (isOlder && !this.#isFollowed(log)) {
      this.#queued.moveTo(position);
      return this.#read.moveTo(position);
    }
    this.#begin(log, now);
    this.#queued.moveTo(position);
    // Also where a later life was heard before: anybody could have made that up.
    this.#follow(log);
    this.#add({ type: "message", log, message, position });
  }

  #onLost(log: LogId, lost: LostMessages, now: number): void {
    const { first, count } = lost;
    const known = this.#queued.nextOf(log);
    const end = first + count;
    const missed = end - Math.max(first, known ?? first);
    if (missed <= 0) return;
    const isLate = this.#begin(log, now);
    const position: Position = { ...log, next: end };
    this.#queued.moveTo(position);
    if (known === undefined && !this.#start.isOfConcern(lost)) this.#read.moveTo(position);
    else this.#addGap(log, missed, isLate ? "publisher-restarted" : "not-retained", position);
  }

  #isFollowed({ origin, generation }: LogId): boolean {
    return this.#followed.get(origin) === generation;
  }

  #follow({ origin, generation }: LogId): void {
    if (this.#followed.get(origin) === generation) return;
    this.#followed.set(origin, generation);
    const [first = origin] = this.#followed.keys();
    if (this.#followed.size > MAX_POSITIONS) this.#followed.delete(first);
  }

  /** Tells of a restart where there was one; true when a later life of the publisher was heard already. */
  #begin(log: LogId, now: number): boolean {
    const most = this.#start.latestGeneration(log.origin, now);
    if ((this.#queued.latestGeneration(log.origin) ?? 0) > most) {
      this.#queued.forgetAfter(log.origin, most);
    }
    const latest = this.#queued.latestGeneration(log.origin);
    if (latest === undefined || latest === log.generation) return false;
    if (latest > log.generation) return true;
    if (this.#queued.nextOf(log) === undefined) {
      this.#addGap(log, 0, "publisher-restarted", { ...log, next: 1 });
    }
    return false;
  }

  #addGap(log: LogId, missed: number, reason: GapReason, position: Position): void {
    const { origin } = log;
    const last = this.length === 0 ? undefined : this.#items.at(-1);
    if (last?.type === "gap" && last.origin === origin && last.reason === reason) {
      this.#items[this.#items.length - 1] = { ...last, missed: last.missed + missed, position };
      return;
    }
    this.#add({ type: "gap", origin, missed, reason, position });
  }

  #add(item: Waiting): void {
    this.#items.push(item);
    this.#bytes += bytesOf(item);
    const { maxQueuedMessages, maxQueuedBytes } = this.#limits;
    while (this.length > maxQueuedMessages || (this.#bytes > maxQueuedBytes && this.length > 1)) {
      this.#dropOldest();
    }
    this.#onItem();
  }

  #dropOldest(): void {
    const item = this.#items[this.#next];
    if (item === undefined) return;
    this.#forget(item);
    const { position } = item;
    const { origin, generation } = position;
    const missed = item.type === "message" ? 1 : item.missed;
    const dropped = this.#dropped.get(origin) ?? { missed: 0, positions: new Map() };
    const isNew = dropped.missed === 0;
    if (isNew && (missed === 0 || this.#dropped.size >= MAX_POSITIONS)) {
      return this.#read.moveTo(position);
    }
    // Who goes on elsewhere before it was told is to be told there.
    dropped.missed += missed;
    dropped.positions.set(generation, position);
    this.#dropped.set(origin, dropped);
  }

  /** It is read, or dropped. */
  #forget(item: Waiting): void {
    this.#bytes -= bytesOf(item);
    this.#items[this.#next] = undefined;
    this.#next += 1;
    if (this.#next < 64 || 2 * this.#next < this.#items.length) return;
    this.#items = this.#items.slice(this.#next);
    this.#next = 0;
  }
}

function bytesOf(item: ReaderItem): number {
  return item.type === "message" ? item.message.payload.length : 0;
}
