// The logs that this peer publishes to. A log ID is never reused: a new log gets a higher generation if an earlier log
// was forgotten, or if another peer has written a log under our address.

import type { LogId } from "../model/topic-frames.js";
import type { SelectorIndex } from "../model/topic-patterns.js";
import { IDLE_LOG_MS, OWN_HEAD_KEPT_MS } from "../model/topic-timing.js";
import type { TopicsContext } from "../model/topics-context.js";
import { type HeldLog, LOG_BYTES, type LogTable } from "./log-table.js";

/**
 * A log of a topic without retention. It stores no messages, only the sequence number of the latest message (`head`).
 */
export interface DirectLog {
  readonly id: LogId;
  head: number;
  activeAtMs: number;
  readonly bornAtMs: number;
}

/**
 * The fraction of `limits.maxRetainedBytes` that this peer may use to track its sequence numbers on topics without
 * retention.
 */
const DIRECT_SHARE = 1 / 2;

/** The logs that this peer publishes to, with and without retention. */
export class OwnLogs {
  /**
   * The number of topic logs that this peer publishes to. {@link countInUse} never exceeds this number plus the number
   * of subscribed topics.
   */
  size = 0;
  readonly #context: TopicsContext;
  readonly #table: LogTable;
  readonly #direct = new Map<string, DirectLog>();
  /**
   * The generation that this peer's next new topic log gets. It starts at `#recordGeneration`, which is the generation
   * in this peer's own member record.
   */
  #generation = 0;
  #recordGeneration = 0;

  constructor(context: TopicsContext, table: LogTable) {
    this.#context = context;
    this.#table = table;
  }

  /**
   * Whether this peer tracks its published messages for any topic that retains no messages. If not, {@link sweep} has
   * nothing to do.
   */
  get hasDirect(): boolean {
    return this.#direct.size > 0;
  }

  findRetained(topic: string): HeldLog | undefined {
    let held = this.#table.latestOf(this.#context.membership.address, topic);
    while (held?.isOwn === false) held = held.older;
    return held;
  }

  findDirect(topic: string): DirectLog | undefined {
    return this.#direct.get(topic);
  }

  directTopics(): Iterable<string> {
    return this.#direct.keys();
  }

  retained(topic: string, now: number): HeldLog {
    this.followRecord();
    const origin = this.#context.membership.address;
    for (let held = this.findRetained(topic); ;) {
      if (held !== undefined) return held;
      this.#table.evictIdle(now);
      // Give the new log a higher generation than any earlier log that was published from our address. Subscribers
      // would treat a log with a lower generation as a late arrival from an earlier process.
      this.#advanceGenerationPast(this.#table.latestOf(origin, topic)?.id.generation);
      held = this.#table.create({ topic, origin, generation: this.#generation }, now);
      if (held === undefined) continue;
      held.isOwn = true;
      this.size += 1;
    }
  }

  direct(topic: string, now: number): DirectLog {
    this.followRecord();
    const { membership, limits } = this.#context;
    let log = this.#direct.get(topic);
    if (log === undefined) {
      if (this.#direct.size * LOG_BYTES >= DIRECT_SHARE * limits.maxRetainedBytes)
        this.#evictDirect(now);
      const id = {
        topic,
        origin: membership.address,
        generation: this.#generation,
        isDirect: true,
      } as const;
      log = { id, head: 0, activeAtMs: now, bornAtMs: now };
      this.#direct.set(topic, log);
      this.size += 1;
    }
    log.activeAtMs = now;
    return log;
  }

  /**
   * Starts new topic logs for later messages if this peer's generation (its start time) has changed. The generation
   * changes when our clock is corrected after running far ahead, because other peers reject a generation far in the
   * future.
   */
  followRecord(): void {
    const generation = this.#context.membership.generation();
    if (generation === this.#recordGeneration) return;
    this.#recordGeneration = generation;
    this.#generation = generation;
    for (const held of this.#table.all()) held.isOwn = false;
    this.#direct.clear();
    this.size = 0;
  }

  /**
   * Called when a neighbour has a topic log that names our address as its publisher. If that log is ahead of our own
   * log of the topic, we switch to a new log with a higher generation. A log is ahead if it has a later generation, or
   * the same generation and more messages.
   */
  onSeen({ topic, generation }: LogId, last: number): void {
    const held = this.findRetained(topic);
    if (held === undefined || held.id.generation > generation) return;
    if (held.id.generation === generation && last <= held.log.head) return;
    this.close(held);
    this.#advanceGenerationPast(generation);
  }

  /** Stops publishing to this log. Later messages on its topic go to a new log with a higher generation. */
  close(held: HeldLog): void {
    held.isOwn = false;
    this.size -= 1;
    this.#advanceGenerationPast(held.id.generation);
  }

  /**
   * Counts the topics in use: those with a local subscriber, and those with a log of ours that holds messages or was
   * written recently.
   */
  countInUse(
    subscribed: Pick<SelectorIndex<unknown>, "exactCount" | "hasExact">,
    now: number,
  ): number {
    const isRecent = ({ activeAtMs }: HeldLog | DirectLog): boolean =>
      now - activeAtMs < IDLE_LOG_MS;
    const retained = this.#table
      .all()
      .filter((held) => held.isOwn && (isRecent(held) || held.log.byteLength > 0));
    const names = new Set(
      [...retained, ...[...this.#direct.values()].filter(isRecent)].map(({ id }) => id.topic),
    );
    return subscribed.exactCount + [...names].filter((name) => !subscribed.hasExact(name)).length;
  }

  /**
   * Forgets the sequence counters (logs) of the topics without retention on which this peer has not published for a
   * while. A counter is kept if a subscriber still relies on its last sequence number.
   */
  sweep(isFollowed: (topic: string) => boolean, now: number): void {
    for (const log of this.#direct.values()) {
      if (now - log.activeAtMs > OWN_HEAD_KEPT_MS && !isFollowed(log.id.topic)) this.#forget(log);
    }
  }

  /** Forgets the sequence counters of the least recently used quarter of the topics without retention. */
  #evictDirect(now: number): void {
    const logs = [...this.#direct.values()].sort((a, b) => a.activeAtMs - b.activeAtMs);
    for (const log of logs.slice(0, Math.ceil(logs.length / 4)))
      if (log.activeAtMs < now) this.#forget(log);
  }

  #forget({ id }: DirectLog): void {
    this.#direct.delete(id.topic);
    this.size -= 1;
    this.#advanceGenerationPast(id.generation);
  }

  #advanceGenerationPast(generation: number | undefined): void {
    if (generation !== undefined) this.#generation = Math.max(this.#generation, generation + 1);
  }
}
