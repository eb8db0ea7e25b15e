// Manages this peer's topic subscribers: where each starts to read, which messages it receives, and when its read
// position for an idle publisher is discarded.

import type { LogBatch } from "../model/batch-groups.js";
import type { LogId } from "../model/topic-frames.js";
import { type Selector, SelectorIndex } from "../model/topic-patterns.js";
import { HEAD_KEPT_MS, JOIN_MS, MAX_CLOCK_LEAD_MS, RESUME_MS } from "../model/topic-timing.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import type { LogUpdate, LostMessages } from "../state/topic-log.js";
import { type QueuedPosition, SubscriberQueue } from "./subscriber-queue.js";
import { TopicPositions } from "./topic-positions.js";

/** Where a subscriber starts: with messages published from now on, with all retained messages, or after a cursor. */
export type ReadFrom = "now" | "retained" | TopicPositions;

export interface LocalSubscribersContext extends PartsContext {
  /** Asks a publisher for the sequence number of its latest message on a topic without retention. */
  query(log: LogId, now: number): void;
}

/**
 * Tracks a subscriber that resumed from a cursor. `unmatched` holds the cursor's positions in those topic logs (one per
 * publisher and topic) that this peer does not have yet.
 */
interface Resumption {
  readonly unmatched: readonly QueuedPosition[];
  /**
   * The deadline for finding the topic logs (one per publisher and topic) that the subscriber's cursor refers to. After
   * it, the subscriber is notified of a gap for each log that is still missing. Undefined while this peer is joining.
   */
  dueAtMs: number | undefined;
}

/** Manages the subscribers in this process, each of which has its own queue of messages and gaps. */
export class LocalSubscribers {
  readonly index = new SelectorIndex<SubscriberQueue>();
  /** When {@link update} next has work to do. */
  nextAtMs = Number.POSITIVE_INFINITY;
  readonly #context: LocalSubscribersContext;
  readonly #readers = new Set<SubscriberQueue>();
  readonly #resumptions = new Map<SubscriberQueue, Resumption>();
  /**
   * The value that {@link #joinEndMs} returned when `update` last examined the subscribers that resumed from a cursor.
   * If the value changes, `update` examines them again.
   */
  #seenJoinEndMs: number | undefined;

  constructor(context: LocalSubscribersContext) {
    this.#context = context;
  }

  get size(): number {
    return this.#readers.size;
  }

  /**
   * Adds a subscriber; `onItem` is called whenever its queue grows.
   *
   * @throws GossipError REGISTRY_FULL
   */
  add(selector: Selector, from: ReadFrom, onItem: () => void, now: number): SubscriberQueue {
    const { limits, membership, remote, latestGeneration } = this.#context;
    const { maxQueuedMessages, maxRetainedBytes } = limits;
    remote.announce(selector, now);
    const logs = this.#logsOf(selector);
    const positions = this.#positionsOf(selector, from, logs, now);
    // Convert the cursor's start time to our monotonic time. Subtract a margin for clock skew, because the cursor may
    // have been created on another machine.
    const cursorSinceMs = now + positions.sinceWallMs - membership.wallMs(now) - MAX_CLOCK_LEAD_MS;
    const isOfConcern = (lost: LostMessages): boolean =>
      from instanceof TopicPositions
        ? (lost.publishedAtMs ?? now) >= cursorSinceMs
        : this.#shouldReportLoss(lost, now);
    const reader = new SubscriberQueue(
      {
        sinceMs: from === "now" ? now : Number.NEGATIVE_INFINITY,
        isOfConcern,
        knownFromMs: () => Math.max(now, this.#context.joinedAtMs()) + JOIN_MS,
        positions,
        latestGeneration,
      },
      { maxQueuedMessages, maxQueuedBytes: maxRetainedBytes / 4 },
      onItem,
    );
    this.#readers.add(reader);
    this.index.add(selector, reader);
    if (from !== "now") this.#fill(reader, logs, now);
    if (from instanceof TopicPositions) this.#resume(reader, now);
    return reader;
  }

  delete(reader: SubscriberQueue, now: number): void {
    const { selector } = reader.positions;
    this.#readers.delete(reader);
    this.#resumptions.delete(reader);
    if (this.index.delete(selector, reader)) this.#context.remote.withdraw(selector, now);
  }

  deliver(log: LogId, updates: readonly LogUpdate[], now: number): void {
    for (const reader of this.index.match(log.topic)) {
      for (const update of updates) reader.onUpdate(log, update, now);
    }
  }

  /**
   * Delivers batches that one publisher published interleaved on several topics. A pattern subscriber receives them
   * together, so that it can restore their order. The batches must be sorted by the timestamps of their first messages.
   */
  deliverGroup(batches: readonly LogBatch[], now: number): void {
    if (this.#readers.size === 0) return;
    const groups = new Map<SubscriberQueue, LogBatch[]>();
    for (const each of batches) {
      for (const reader of this.index.match(each.log.topic)) {
        if (!reader.positions.selector.isPattern) reader.onUpdate(each.log, each.batch, now);
        else if (groups.get(reader)?.push(each) === undefined) groups.set(reader, [each]);
      }
    }
    for (const [reader, group] of groups) reader.onGroup(group, now);
  }

  isReadByPattern(topic: string): boolean {
    return this.index.match(topic).some(({ positions }) => positions.selector.isPattern);
  }

  /**
   * Reports a gap of unknown size to each local subscriber that was reading the failed member's messages on a topic
   * without retention. The lost messages cannot be counted, because only that member knew its latest messages.
   */
  onMemberFailed(address: string): void {
    for (const reader of this.#readers) {
      for (const position of reader.positions.all()) {
        const { log, atMs } = position;
        if (log.isDirect !== true || log.origin !== address || atMs === Infinity) continue;
        if (reader.positions.generationsOf(log).at(-1) === position)
          reader.onUnknownLoss(position, "publisher-failed");
      }
    }
  }

  onClockBack(now: number): void {
    for (const reader of this.#readers) reader.onClockBack(now);
  }

  /**
   * Reports gaps to subscribers that resumed from a cursor. A cursor holds a position in each of several topic logs. If
   * this peer has not found such a log by the deadline, the subscriber gets one gap for it.
   */
  update(now: number): void {
    const joinEndMs = this.#resumptions.size > 0 ? this.#joinEndMs(now) : undefined;
    if (now < this.nextAtMs && joinEndMs === this.#seenJoinEndMs) return;
    this.#seenJoinEndMs = joinEndMs;
    this.nextAtMs = Number.POSITIVE_INFINITY;
    for (const [reader, resumption] of this.#resumptions) {
      const dueAtMs = resumption.dueAtMs ?? joinEndMs ?? this.#query(resumption, now);
      const { unmatched } = resumption;
      if (dueAtMs > now) {
        this.nextAtMs = Math.min(this.nextAtMs, dueAtMs);
        continue;
      }
      this.#resumptions.delete(reader);
      for (const position of unmatched.filter((each) => reader.positions.of(each.log) === each)) {
        if (!this.#isHeld(position.log))
          reader.onUnknownLoss({ log: position.log, next: 0 }, "not-retained");
      }
    }
  }

  /**
   * Discards the subscribers' read positions in idle topic logs (one log per publisher and topic). A log counts as idle
   * when its publisher is about to forget it. Returns false if no subscriber had any position.
   */
  sweep(now: number): boolean {
    const { membership } = this.#context;
    let hasPositions = false;
    for (const reader of this.#readers) {
      if (reader.positions.size === 0) continue;
      hasPositions = true;
      const isExact = !reader.positions.selector.isPattern;
      reader.expire(({ log, atMs }) => {
        if (now - atMs < HEAD_KEPT_MS || this.#isHeld(log)) return false;
        const isLatest = reader.positions.generationsOf(log).at(-1)?.log === log;
        return !(isExact && isLatest && membership.statusOf(log.origin) === "live");
      });
    }
    return hasPositions;
  }

  #isHeld(log: LogId): boolean {
    return log.isDirect !== true && this.#context.table.find(log) !== undefined;
  }

  /** Returns the retained logs that match the selector, earlier generations first. */
  #logsOf(selector: Selector): HeldLog[] {
    const { table } = this.#context;
    const pattern = new SelectorIndex<true>();
    pattern.add(selector, true);
    const isMatch = ({ id }: HeldLog): boolean => pattern.match(id.topic).length > 0;
    const logs = selector.isPattern ? table.all().filter(isMatch) : table.of(selector.name);
    return logs.sort((a, b) => a.id.generation - b.id.generation);
  }

  #positionsOf(selector: Selector, from: ReadFrom, logs: readonly HeldLog[], now: number) {
    const positions = new TopicPositions<QueuedPosition>(selector);
    if (from === "now") {
      positions.sinceWallMs = Math.max(0, Math.floor(this.#context.membership.wallMs(now)));
      for (const { id, log } of logs) {
        positions.moveTo({
          log: id,
          next: log.head + 1,
          atMs: log.lostBefore(log.head + 1) ?? now,
          isFollowed: false,
        });
      }
    } else if (from !== "retained") {
      positions.sinceWallMs = from.sinceWallMs;
      for (const { log, next } of from.all())
        positions.moveTo({ log, next, atMs: now, isFollowed: false });
    }
    return positions;
  }

  #resume(reader: SubscriberQueue, now: number): void {
    const unmatched = reader.positions.all().filter(({ log }) => !this.#isHeld(log));
    if (unmatched.length === 0) return;
    this.#resumptions.set(reader, { unmatched, dueAtMs: undefined });
    this.nextAtMs = now;
  }

  /**
   * Asks publishers for their latest sequence numbers, on behalf of a subscriber that resumed from a cursor. Only the
   * cursor's topics without retention are queried. Returns the deadline for the answers.
   */
  #query(resumption: Resumption, now: number): number {
    for (const { log } of resumption.unmatched) if (log.isDirect) this.#context.query(log, now);
    resumption.dueAtMs = now + RESUME_MS;
    return resumption.dueAtMs;
  }

  /** The time until which this peer may still be joining its cluster, or undefined if it is not waiting to join. */
  #joinEndMs(now: number): number | undefined {
    const { isJoining, joinedAtMs, aloneAtMs } = this.#context;
    if (isJoining(now)) return joinedAtMs() + JOIN_MS;
    return now < joinedAtMs() && now < aloneAtMs ? aloneAtMs : undefined;
  }

  /**
   * Whether a subscriber should get a gap for these lost messages. It gets no gap in two cases:
   *
   * - The messages were published before the subscriber subscribed.
   * - The messages' log already existed when this peer began to join, and the messages were published before the join
   *   had finished.
   */
  #shouldReportLoss({ publishedAtMs, bornAtMs }: LostMessages, sinceMs: number): boolean {
    if (publishedAtMs === undefined) return true;
    if (publishedAtMs < sinceMs) return false;
    const joinedAtMs = this.#context.joinedAtMs();
    return (
      bornAtMs === undefined || bornAtMs >= joinedAtMs || publishedAtMs >= joinedAtMs + JOIN_MS
    );
  }

  /**
   * Queues the retained messages for a new subscriber. Batches are sorted by their hybrid-clock timestamps, but each
   * publisher's own order is preserved.
   */
  #fill(reader: SubscriberQueue, logs: readonly HeldLog[], now: number): void {
    const backlog: { readonly id: LogId; readonly update: LogUpdate; readonly clock: number }[] =
      [];
    // The highest timestamp so far for each publisher and topic. Sorting by it keeps a restarted publisher's messages
    // after those of its earlier generation, even if their timestamps are lower.
    const clocks = new Map<string, number>();
    for (const held of logs) {
      const { id, log } = held;
      this.#context.table.trimLog(held, now);
      const next = reader.positions.of(id)?.next;
      const first = next === undefined ? log.retainedFirst(now) : Math.max(next, log.first);
      const key = reader.positions.keyOf(id);
      let clock = clocks.get(key) ?? 0;
      if (first > (next ?? 1)) {
        const update = {
          first: 1,
          count: first - 1,
          publishedAtMs: log.lostBefore(first),
          bornAtMs: log.bornAtMs,
        };
        backlog.push({ id, update, clock });
      }
      for (const update of log.from(first)) {
        clock = Math.max(clock, update.clock);
        backlog.push({ id, update, clock });
      }
      clocks.set(key, clock);
    }
    for (const { id, update } of backlog.sort((a, b) => a.clock - b.clock))
      reader.onUpdate(id, update, now);
  }
}
