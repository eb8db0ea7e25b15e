// The topics of one peer: what its application publishes and reads, and what it holds and hands on for others.

import type { Limits } from "../base/limits.js";
import { MAX_GENERATION_LEAD_MS } from "../base/own-record.js";
import type { RejectionReason } from "../base/rejection.js";
import { HybridClock } from "./hybrid-clock.js";
import { type HeldLog, LogTable } from "./log-table.js";
import { SubscriberQueue } from "./subscriber-queue.js";
import type { LogId, Retention, TopicFrame } from "./topic-frames.js";
import { heldBytesOf, type LogUpdate, type LostMessages, type TopicMessage } from "./topic-log.js";
import { TopicPositions } from "./topic-positions.js";
import { TopicSpread } from "./topic-spread.js";
import { JOIN_MS } from "./topic-timing.js";

/** What the topics of a peer need to know of it, and can do. */
export interface TopicsContext {
  readonly address: string;
  /** When this life of the peer began, in milliseconds since 2024; another time once its clock was corrected. */
  generation(): number;
  readonly limits: Limits;
  /** The time of day, in milliseconds since 2024. */
  wallMs(now: number): number;
  /** When that member began, as far as we know; 0 where we do not. */
  generationOf(address: string): number;
  /** Whether that member is there, as far as is known. */
  isLive(address: string): boolean;
  send(linkId: number, frame: TopicFrame): void;
  /** Whether a link takes more at present. */
  hasRoom(linkId: number): boolean;
  reject(reason: RejectionReason, example: string): void;
}

/** A message, and whose it is. */
export interface PublishedMessage {
  readonly log: LogId;
  readonly message: TopicMessage;
}

/** Where a subscriber begins: with what is published from now on, with all that is retained, or after a cursor. */
export type ReadFrom = "now" | "retained" | TopicPositions;

/** All topics that a peer knows of. */
export class Topics {
  readonly #context: TopicsContext;
  readonly #table: LogTable;
  readonly #spread: TopicSpread;
  readonly #clock = new HybridClock();
  readonly #readers = new Map<string, Set<SubscriberQueue>>();
  /** The logs that this peer writes, by topic. */
  readonly #own = new Map<string, HeldLog>();
  #generation: number;
  /** What the peer's own record said when that was chosen. */
  #recordGeneration: number;
  /** Since when this peer is linked to anyone. */
  #joinedAtMs = Number.POSITIVE_INFINITY;
  /** How far our time of day was from the core's own when we last looked. */
  #dayOffsetMs = Number.NEGATIVE_INFINITY;

  constructor(context: TopicsContext, now: number) {
    const { address, limits, isLive, reject } = context;
    this.#context = context;
    this.#recordGeneration = context.generation();
    this.#generation = this.#recordGeneration;
    this.#table = new LogTable({
      address,
      limits,
      isLive,
      reject,
      onDropped: (held) => this.#spread.forget(held),
    });
    this.#spread = new TopicSpread(
      {
        address,
        limits,
        isLive,
        reject,
        table: this.#table,
        send: context.send,
        hasRoom: context.hasRoom,
        onUpdate: (held, at) => this.#onUpdate(held, at),
        onOvertaken: (id) => this.#onOvertaken(id),
        latestGeneration: (origin, at) => this.#latestGeneration(origin, at),
        onClock: (clock, at) => this.#clock.see(clock, context.wallMs(at)),
      },
      now,
    );
  }

  /** What is held, for figures. */
  get table(): LogTable {
    return this.#table;
  }

  /** When {@link onTimeout} has something to do; Infinity for never. */
  get nextTimeoutAtMs(): number {
    return Math.min(this.#spread.nextTimeoutAtMs(), this.#table.trimAtMs);
  }

  onTimeout(now: number): void {
    this.#table.trim(now);
    this.#spread.onTimeout(now);
  }

  /** To be called after each step: the time of day that we go by may have changed. */
  update(now: number): void {
    const dayOffsetMs = this.#context.wallMs(now) - now;
    const isBack = dayOffsetMs + 1 < this.#dayOffsetMs;
    this.#dayOffsetMs = dayOffsetMs;
    if (!isBack) return;
    // Whoever goes by that time takes none of it; and by a later one it would come after what is said from now on.
    this.#beginAnewWhereCorrected();
    this.#table.dropWhere((id) => id.generation > this.#latestGeneration(id.origin, now));
    for (const readers of this.#readers.values()) {
      for (const reader of readers) reader.onClockBack(now);
    }
  }

  /** True while a message that this peer published waits for a link. */
  get isOwnWaiting(): boolean {
    return this.#spread.isOwnWaiting;
  }

  /** This peer leaves: what was published goes before it does. */
  onLeave(now: number): void {
    this.#spread.hurry(now);
  }

  /** The machine slept for so long, in which `now` stood still: what was to be retained for less is no more. */
  onSlept(forMs: number, now: number): void {
    this.#table.onSlept(forMs, now);
  }

  /** There is a link to a peer that knows topics. */
  onJoined(now: number): void {
    this.#joinedAtMs = Math.min(this.#joinedAtMs, now);
  }

  /** A link to a neighbour is to be used. */
  onLinkOpened(linkId: number, address: string, sinceMs: number): void {
    this.#spread.onLinkOpened(linkId, address, sinceMs);
  }

  onLinkClosed(linkId: number, now: number): void {
    this.#spread.onLinkClosed(linkId, now);
  }

  onFrame(linkId: number, frame: TopicFrame, now: number): void {
    this.#spread.onFrame(linkId, frame, now);
  }

  /** The application uses that topic; false where it uses too many. */
  open(topic: string): boolean {
    return this.#table.open(topic);
  }

  /** Whether one more message of that length would have one go that a neighbour has not been sent yet. */
  isOverrun(topic: string, bytes: number): boolean {
    const held = this.#own.get(topic);
    return held !== undefined && this.#spread.isOverrun(held, bytes);
  }

  /** Sends a message to all subscribers. */
  publish(
    topic: string,
    { encoding, payload }: Pick<TopicMessage, "encoding" | "payload">,
    retention: Retention,
    now: number,
  ): PublishedMessage {
    const held = this.#ownLog(topic, now);
    const { log, id } = held;
    const before = log.head;
    const clock = this.#clock.tick(this.#context.wallMs(now));
    const sequence = before + 1;
    const message = { sequence, clock, publishedAtMs: now, arrivedAtMs: now, encoding, payload };
    log.retention = retention;
    log.add(message);
    this.#table.onGrown(held, heldBytesOf(payload), now);
    this.#spread.spread(held, before, now);
    this.#onUpdate(held, now);
    this.#spread.flush(now);
    return { log: id, message };
  }

  /** A subscriber's queue; `onItem` is called whenever something comes into it. */
  subscribe(topic: string, from: ReadFrom, onItem: () => void, now: number): SubscriberQueue {
    const { maxQueuedMessages, maxRetainedBytes } = this.#context.limits;
    const positions = from instanceof TopicPositions ? from : new TopicPositions();
    const logs = [...this.#table.of(topic)].sort((a, b) => a.id.generation - b.id.generation);
    if (from === "now")
      for (const { id, log } of logs) positions.moveTo({ ...id, next: log.head + 1 });
    const reader = new SubscriberQueue(
      {
        sinceMs: from === "now" ? now : Number.NEGATIVE_INFINITY,
        isOfConcern: (lost) => from instanceof TopicPositions || this.#isOfConcern(lost, now),
        positions,
        latestGeneration: (origin, at) => this.#latestGeneration(origin, at),
      },
      { maxQueuedMessages, maxQueuedBytes: maxRetainedBytes / 4 },
      onItem,
    );
    if (from !== "now") this.#fill(reader, logs, now);
    const readers = this.#readers.get(topic);
    if (readers === undefined) this.#readers.set(topic, new Set([reader]));
    else readers.add(reader);
    return reader;
  }

  unsubscribe(topic: string, reader: SubscriberQueue): void {
    const readers = this.#readers.get(topic);
    readers?.delete(reader);
    if (readers?.size !== 0) return;
    this.#readers.delete(topic);
    // Others who read by this peer may name as many as they like, one after the other.
    if (!this.#own.has(topic)) this.#table.close(topic);
  }

  /** Who is listed though its clock is ahead of ours is heard too. */
  #latestGeneration(origin: string, now: number): number {
    const { wallMs, generationOf } = this.#context;
    return Math.max(wallMs(now), generationOf(origin)) + MAX_GENERATION_LEAD_MS;
  }

  /**
   * Whether messages of a publisher that was unknown here were lost to one who subscribed at that time: not
   * those of before, or from when this peer knew nobody yet.
   */
  #isOfConcern({ publishedAtMs, bornAtMs }: LostMessages, sinceMs: number): boolean {
    if (publishedAtMs === undefined || bornAtMs === undefined) return true;
    if (publishedAtMs < sinceMs) return false;
    return bornAtMs >= this.#joinedAtMs || publishedAtMs >= this.#joinedAtMs + JOIN_MS;
  }

  /** What is there already, in the order of the clocks as far as that of each publisher allows. */
  #fill(reader: SubscriberQueue, logs: readonly HeldLog[], now: number): void {
    const backlog: { readonly id: LogId; readonly update: LogUpdate; readonly clock: number }[] =
      [];
    // By publisher: its next life comes after the one before it, whatever its clock said.
    const clocks = new Map<string, number>();
    for (const { id, log } of logs) {
      log.trim(now);
      const next = reader.nextOf(id);
      const first = next === undefined ? log.retainedFirst : Math.max(next, log.first);
      let clock = clocks.get(id.origin) ?? 0;
      if (first > (next ?? 1)) {
        const publishedAtMs = log.lostBefore(first);
        const { bornAtMs } = log;
        const update = { first: next ?? 1, count: first - (next ?? 1), publishedAtMs, bornAtMs };
        backlog.push({ id, update, clock });
      }
      for (let sequence = first; sequence <= log.head; sequence += 1) {
        const update = log.get(sequence);
        if (update === undefined) continue;
        clock = Math.max(clock, update.clock);
        backlog.push({ id, update, clock });
      }
      clocks.set(id.origin, clock);
    }
    backlog.sort((a, b) => a.clock - b.clock);
    for (const { id, update } of backlog) reader.onUpdate(id, update, now);
  }

  #onUpdate({ id, log }: HeldLog, now: number): void {
    const readers = this.#readers.get(id.topic);
    const updates = log.takeUpdates();
    if (readers === undefined) return;
    for (const one of updates) for (const reader of readers) reader.onUpdate(id, one, now);
  }

  #ownLog(topic: string, now: number): HeldLog {
    this.#beginAnewWhereCorrected();
    const own = this.#own.get(topic);
    if (own !== undefined) return own;
    // A later life in our name, which another made up, has subscribers pass over those before it.
    for (const { id } of this.#table.ownOf(topic)) {
      this.#generation = Math.max(this.#generation, id.generation);
    }
    for (;;) {
      const id = { topic, origin: this.#context.address, generation: this.#generation };
      // Another may have said something in our name.
      const held = this.#table.find(id) === undefined ? this.#table.take(id, now, true) : undefined;
      if (held !== undefined) {
        this.#own.set(topic, held);
        this.#table.open(topic);
        return held;
      }
      this.#generation += 1;
    }
  }

  /**
   * Nobody takes what begins in the far future: with another record of its own, the peer publishes as another
   * life.
   */
  #beginAnewWhereCorrected(): void {
    const generation = this.#context.generation();
    if (generation === this.#recordGeneration) return;
    this.#recordGeneration = generation;
    this.#generation = generation;
    for (const held of this.#own.values()) held.isOwn = false;
    this.#own.clear();
  }

  /** Messages in our name that we did not publish: what we publish from now on is of another life. */
  #onOvertaken({ topic, generation }: LogId): void {
    const held = this.#own.get(topic);
    if (held !== undefined) held.isOwn = false;
    this.#own.delete(topic);
    this.#generation = Math.max(this.#generation, generation) + 1;
  }
}
