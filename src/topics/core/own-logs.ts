// The logs that this peer writes. An id is never reused: a log that is opened after one was forgotten, or after
// another peer has written in our name, gets a higher generation.

import { type HeldLog, LOG_BYTES, type LogTable } from "./log-table.js";
import type { LogId } from "./topic-frames.js";
import type { SelectorIndex } from "./topic-patterns.js";
import { IDLE_LOG_MS, OWN_HEAD_KEPT_MS } from "./topic-timing.js";
import type { TopicsContext } from "./topics-context.js";

/** A log without retention: only its head is kept. */
export interface DirectLog {
  readonly id: LogId;
  head: number;
  activeAtMs: number;
  readonly bornAtMs: number;
}

/** The share of `limits.maxRetainedBytes` that bounds the heads of logs without retention. */
const DIRECT_SHARE = 1 / 2;

/** This peer's logs, retained and not. */
export class OwnLogs {
  /** The number of logs that this peer writes; an upper bound of {@link countInUse}, beside subscriptions. */
  size = 0;
  readonly #context: TopicsContext;
  readonly #table: LogTable;
  readonly #direct = new Map<string, DirectLog>();
  /** The generation of the next new log, and that of the peer's own record when it was chosen. */
  #generation: number;
  #recordGeneration: number;

  constructor(context: TopicsContext, table: LogTable) {
    this.#context = context;
    this.#table = table;
    this.#recordGeneration = context.membership.generation();
    this.#generation = this.#recordGeneration;
  }

  /** Whether {@link sweep} has work left. */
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
    for (let held = this.findRetained(topic); ; ) {
      if (held !== undefined) return held;
      this.#table.evictIdle(now);
      // Subscribers would take a log below the latest one in our name for a late one.
      this.#pass(this.#table.latestOf(origin, topic)?.id.generation);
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

  /** Others refuse a generation from the far future, so the logs begin anew once our clock has been corrected. */
  followRecord(): void {
    const generation = this.#context.membership.generation();
    if (generation === this.#recordGeneration) return;
    this.#recordGeneration = generation;
    this.#generation = generation;
    for (const held of this.#table.all()) held.isOwn = false;
    this.#direct.clear();
    this.size = 0;
  }

  /** A neighbour holds a log in our name. If it has more than we wrote, we continue in a new one. */
  onSeen({ topic, generation }: LogId, last: number): void {
    const held = this.findRetained(topic);
    if (held === undefined || held.id.generation > generation) return;
    if (held.id.generation === generation && last <= held.log.head) return;
    this.close(held);
    this.#pass(generation);
  }

  /** Stops writing a retained log. */
  close(held: HeldLog): void {
    held.isOwn = false;
    this.size -= 1;
    this.#pass(held.id.generation);
  }

  /** The topics that have a subscriber here, or a log of ours that holds messages or was written lately. */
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

  /** Forgets idle logs without retention, unless a subscriber relies on their heads. */
  sweep(isFollowed: (topic: string) => boolean, now: number): void {
    for (const log of this.#direct.values()) {
      if (now - log.activeAtMs > OWN_HEAD_KEPT_MS && !isFollowed(log.id.topic)) this.#forget(log);
    }
  }

  /** Forgets the quarter that has been idle longest. */
  #evictDirect(now: number): void {
    const logs = [...this.#direct.values()].sort((a, b) => a.activeAtMs - b.activeAtMs);
    for (const log of logs.slice(0, Math.ceil(logs.length / 4)))
      if (log.activeAtMs < now) this.#forget(log);
  }

  #forget({ id }: DirectLog): void {
    this.#direct.delete(id.topic);
    this.size -= 1;
    this.#pass(id.generation);
  }

  #pass(generation: number | undefined): void {
    if (generation !== undefined) this.#generation = Math.max(this.#generation, generation + 1);
  }
}
