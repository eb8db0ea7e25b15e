// Holds the message logs that a peer retains, indexed by publisher and topic, within a limit on their total size. When
// all of a log's messages have expired, the table keeps only the log's last sequence number. It drops that too after
// about ten minutes, unless a subscriber still relies on it.

import { hashText } from "../../../base/core/members/fingerprint.js";
import type { LogId } from "../model/topic-frames.js";
import {
  EVICTABLE_AFTER_MS,
  HEAD_KEPT_MS,
  IDLE_LOG_MS,
  OWN_HEAD_KEPT_MS,
  TRIM_PERIOD_MS,
} from "../model/topic-timing.js";
import type { TopicsContext } from "../model/topics-context.js";
import { TopicLog } from "./topic-log.js";

/**
 * The message logs of one publisher, and this peer's position in the broadcast tree that carries that publisher's
 * messages.
 */
export interface Publisher {
  readonly address: string;
  /** The log of the latest generation for each topic. */
  readonly logs: Map<string, HeldLog>;
  /** The ID of the link on which this publisher's new messages arrive first: our parent in its tree. */
  parent: number | undefined;
  /** When we last received a burst of this publisher's messages from our parent in its broadcast tree. */
  burstAtMs: number;
  /** When our link to the publisher last closed while we were still missing some of its messages. */
  unlinkedAtMs: number;
  /** The publisher's most recently changed log. */
  latest: HeldLog | undefined;
}

/** The messages that this peer retains for one publisher and topic (a log), with the table's bookkeeping for them. */
export interface HeldLog {
  readonly id: LogId;
  readonly log: TopicLog;
  readonly publisher: Publisher;
  /** The log of the same publisher and topic with the next lower generation. */
  older: HeldLog | undefined;
  /** Whether this peer is the log's publisher and still writes to it. */
  isOwn: boolean;
  activeAtMs: number;
  /** The number of messages received over links, including duplicates. */
  copies: number;
  /**
   * Messages up to this sequence number are pushed redundantly to all neighbours, not only along the broadcast tree.
   */
  spareHead: number;
}

export interface LogTableContext extends TopicsContext {
  /** Whether a local subscriber reads the topic. */
  isRead(topic: string): boolean;
  /**
   * Whether the log must be kept although its messages have expired, because a subscriber relies on the log's last
   * sequence number.
   */
  isFollowed(held: HeldLog): boolean;
  onDropped(held: HeldLog): void;
}

/** The approximate memory overhead of a log, excluding its messages and its topic name. */
export const LOG_BYTES = 400;
/** How many generations of a publisher's log are kept for each topic. The oldest is dropped first. */
const MAX_GENERATIONS = 5;
const HASH_SEED = 0x811c_9dc5;
/**
 * When the log table is full, eviction shrinks it to this fraction of its limit. The table then need not be scanned
 * again for each new log or message.
 */
const EVICTION_TARGET_SHARE = 0.9;
const EVICTION_RETRY_MS = 1_000;

/** The retained logs of all topics. */
export class LogTable {
  size = 0;
  /** When {@link trim} next has work to do. */
  trimAtMs = Number.POSITIVE_INFINITY;
  readonly #context: LogTableContext;
  readonly #publishers = new Map<string, Publisher>();
  /** Interns topic names, so that all logs of a topic share one string, and counts each topic's logs. */
  readonly #topics = new Map<string, { readonly name: string; logs: number }>();
  #messageBytes = 0;
  #headBytes = 0;
  #evictAtMs = Number.NEGATIVE_INFINITY;
  #makeRoomAtBytes = 0;

  constructor(context: LogTableContext) {
    this.#context = context;
  }

  get topicCount(): number {
    return this.#topics.size;
  }

  /** The approximate memory of all logs. */
  get byteLength(): number {
    return this.#messageBytes + this.#headBytes;
  }

  /** Whether the table has reached its limit on logs or on topics. */
  get isFull(): boolean {
    return this.#isAbove(1) || this.#topics.size >= this.#context.limits.maxTopics;
  }

  /**
   * A hash over the ID and the highest sequence number of every log. Neighbours compare it to detect whether their logs
   * differ.
   */
  get hash(): number {
    return hashOfLogs(this.all());
  }

  all(): HeldLog[] {
    const logs: HeldLog[] = [];
    for (const publisher of this.#publishers.values()) {
      for (const latest of publisher.logs.values()) addGenerations(latest, logs);
    }
    return logs;
  }

  /** Returns all logs of one topic, from every publisher and generation. */
  of(topic: string): HeldLog[] {
    const logs: HeldLog[] = [];
    if (!this.#topics.has(topic)) return logs;
    for (const publisher of this.#publishers.values())
      addGenerations(publisher.logs.get(topic), logs);
    return logs;
  }

  publishers(): Iterable<Publisher> {
    return this.#publishers.values();
  }

  /** Returns the newest log that the publisher `origin` has for the topic: the one with the highest generation. */
  latestOf(origin: string, topic: string): HeldLog | undefined {
    return this.#publishers.get(origin)?.logs.get(topic);
  }

  find({ topic, origin, generation }: LogId): HeldLog | undefined {
    let held = this.latestOf(origin, topic);
    while (held !== undefined && held.id.generation !== generation) held = held.older;
    return held;
  }

  /** Finds or creates another peer's log. Returns undefined if the table cannot make space for it. */
  take(id: LogId, now: number): HeldLog | undefined {
    return this.find(id) ?? (this.#makeSpaceForLog(id, now) ? this.create(id, now) : undefined);
  }

  /**
   * Creates a log, ignoring the table's size limits. Returns undefined if the table already keeps the maximum number of
   * generations for this publisher and topic, and the new log would be the oldest.
   */
  create(id: LogId, now: number): HeldLog | undefined {
    const { origin, generation } = id;
    const generations = addGenerations(this.latestOf(origin, id.topic), []);
    const oldest =
      generations.length < MAX_GENERATIONS
        ? undefined
        : generations.findLast(({ isOwn }) => !isOwn);
    if (oldest !== undefined && oldest.id.generation > generation) return undefined;
    if (oldest !== undefined) this.#drop(oldest);
    const topic = this.#topics.get(id.topic) ?? { name: id.topic, logs: 0 };
    const publisher = this.#publishers.get(origin) ?? newPublisher(origin);
    const held: HeldLog = {
      id: { topic: topic.name, origin: publisher.address, generation },
      log: new TopicLog(),
      publisher,
      older: undefined,
      isOwn: false,
      activeAtMs: now,
      copies: 0,
      spareHead: 0,
    };
    this.#publishers.set(origin, publisher);
    this.#topics.set(topic.name, topic);
    topic.logs += 1;
    chain(held, [...generations.filter((each) => each !== oldest), held]);
    this.size += 1;
    this.#headBytes += LOG_BYTES + topic.name.length;
    this.trimAtMs = Math.min(this.trimAtMs, now + TRIM_PERIOD_MS);
    return held;
  }

  dropWhere(isSuch: (id: LogId) => boolean): void {
    for (const held of this.all()) if (isSuch(held.id)) this.#drop(held);
  }

  /**
   * Updates the table's accounting after a log has changed, and enforces the byte limit. `bytesBefore` is the log's
   * previous size.
   */
  onChanged(held: HeldLog, bytesBefore: number, now: number): void {
    held.activeAtMs = now;
    held.publisher.latest = held;
    this.#messageBytes += held.log.byteLength - bytesBefore;
    this.trimLog(held, now);
    this.trimAtMs = Math.min(this.trimAtMs, now + TRIM_PERIOD_MS);
    if (this.byteLength > Math.max(this.#context.limits.maxRetainedBytes, this.#makeRoomAtBytes)) {
      this.#freeMemory(now);
    }
  }

  /**
   * Enforces the byte limit after our own messages were confirmed. Until then they were pinned and could not be
   * dropped.
   */
  onUnpinned(now: number): void {
    this.#makeRoomAtBytes = 0;
    if (this.byteLength > this.#context.limits.maxRetainedBytes) this.#freeMemory(now);
  }

  trimLog({ log }: HeldLog, now: number): void {
    this.#messageBytes -= log.byteLength;
    log.trim(now);
    this.#messageBytes += log.byteLength;
  }

  /**
   * Expires messages after the machine was suspended for `forMs`, during which the monotonic clock `now` did not
   * advance.
   */
  onSlept(forMs: number, now: number): void {
    for (const held of this.all()) this.trimLog(held, now + forMs);
  }

  /**
   * Drops expired messages, and then drops logs that have been empty for a long time.
   *
   * An empty log is kept so that its last sequence number is remembered. It is dropped `HEAD_KEPT_MS` after its last
   * message expired (`OWN_HEAD_KEPT_MS` for our own logs), unless a subscriber still relies on that number.
   */
  trim(now: number): void {
    if (now < this.trimAtMs) return;
    let nextAtMs = Number.POSITIVE_INFINITY;
    for (const held of this.all()) {
      this.trimLog(held, now);
      const { log } = held;
      const publishedAtMs = log.lostBefore(log.head + 1) ?? held.activeAtMs;
      const keptMs = held.isOwn ? OWN_HEAD_KEPT_MS : HEAD_KEPT_MS;
      const forgetAtMs = isEmpty(held) ? publishedAtMs + log.retention.forMs + keptMs : now;
      if (forgetAtMs >= now) nextAtMs = Math.min(nextAtMs, forgetAtMs);
      else if (this.#context.isFollowed(held)) nextAtMs = Math.min(nextAtMs, now + IDLE_LOG_MS);
      else this.#drop(held);
    }
    this.trimAtMs = Math.max(nextAtMs, now + TRIM_PERIOD_MS);
  }

  /**
   * If the table is full, evicts idle logs, starting with the log that has been idle longest.
   *
   * Active logs are not evicted here, because neighbours keep announcing them. We would fetch an evicted log again,
   * evict a second log to make space for it, and repeat that endlessly.
   */
  evictIdle(now: number): void {
    if (!this.isFull || now < this.#evictAtMs) return;
    const { limits, isRead, reject } = this.#context;
    const idle = this.all().filter((held) => {
      if (isEmpty(held)) return now - held.activeAtMs > EVICTABLE_AFTER_MS;
      return !held.isOwn && now - held.activeAtMs > IDLE_LOG_MS;
    });
    for (const held of idle.sort((a, b) => a.activeAtMs - b.activeAtMs)) {
      const lacksPlace = this.#isAbove(EVICTION_TARGET_SHARE);
      if (!lacksPlace && this.#topics.size < EVICTION_TARGET_SHARE * limits.maxTopics) return;
      if (!lacksPlace && isRead(held.id.topic)) continue;
      if (!isEmpty(held))
        reject(lacksPlace ? "too-many-publishers" : "too-many-topics", held.id.topic);
      this.#drop(held);
    }
    if (this.isFull) this.#evictAtMs = now + EVICTION_RETRY_MS;
  }

  /**
   * Whether the table has reached the fraction `share` of either of two limits: `maxPublishers` for the number of logs,
   * or half of `maxRetainedBytes` for the logs' memory overhead (excluding their messages).
   */
  #isAbove(share: number): boolean {
    const { maxPublishers, maxRetainedBytes } = this.#context.limits;
    return this.size >= share * maxPublishers || this.#headBytes >= (share * maxRetainedBytes) / 2;
  }

  #makeSpaceForLog({ topic, origin }: LogId, now: number): boolean {
    const { limits, reject, isRead } = this.#context;
    this.evictIdle(now);
    if (this.#topics.size >= limits.maxTopics && !this.#topics.has(topic) && !isRead(topic)) {
      reject("too-many-topics", topic);
      return false;
    }
    if (!this.#isAbove(1)) return true;
    const displaced = this.#logToEvict(origin);
    reject("too-many-publishers", displaced?.id.origin ?? origin);
    if (displaced !== undefined) this.#drop(displaced);
    return displaced !== undefined;
  }

  /**
   * Chooses a log to evict to make space for a new log of the live member `origin`. The chosen log belongs to a
   * publisher that is not a live member, or to one that has more logs than `origin` would have. This prevents a single
   * publisher from filling the table and locking other publishers out.
   */
  #logToEvict(origin: string): HeldLog | undefined {
    const { statusOf, address } = this.#context.membership;
    if (origin === address || statusOf(origin) !== "live") return undefined;
    let most = (this.#publishers.get(origin)?.logs.size ?? 0) + 1;
    let excess: HeldLog | undefined;
    for (const { address: other, logs } of this.#publishers.values()) {
      const [oldest] = logs.values();
      if (other === origin || oldest?.isOwn !== false) continue;
      if (other === address || statusOf(other) !== "live") return oldest;
      if (logs.size > most) [most, excess] = [logs.size, oldest];
    }
    return excess;
  }

  /** Drops the oldest messages until the table is below its byte limit, starting with the largest logs. */
  #freeMemory(now: number): void {
    const { limits, reject } = this.#context;
    this.evictIdle(now);
    const logs = this.all().filter(({ log }) => log.byteLength > 0);
    for (const held of logs) this.trimLog(held, now);
    const wantedBytes = EVICTION_TARGET_SHARE * limits.maxRetainedBytes;
    const share = (wantedBytes - this.#headBytes) / logs.length;
    for (const { log, id } of logs.sort((a, b) => b.log.byteLength - a.log.byteLength)) {
      const retainedFirst = log.retainedFirst(now);
      while (this.byteLength > wantedBytes && log.byteLength > Math.max(0, share)) {
        if (log.first >= (log.pinnedFrom ?? Number.POSITIVE_INFINITY)) break;
        this.#messageBytes -= log.byteLength;
        log.dropOldest();
        this.#messageBytes += log.byteLength;
      }
      if (log.first > retainedFirst) reject("retained-full", id.topic);
    }
    // The table may still exceed its limit, because our own unconfirmed messages cannot be dropped. (The publish queue
    // limits their size.) To avoid useless scans, postpone the next attempt to free memory until the table has grown
    // further.
    this.#makeRoomAtBytes = this.byteLength + limits.maxRetainedBytes - wantedBytes;
  }

  #drop(held: HeldLog): void {
    const { id, publisher, log } = held;
    chain(
      held,
      addGenerations(publisher.logs.get(id.topic), []).filter((each) => each !== held),
    );
    if (publisher.logs.size === 0) this.#publishers.delete(id.origin);
    if (publisher.latest === held) publisher.latest = undefined;
    const topic = this.#topics.get(id.topic);
    if (topic !== undefined && --topic.logs === 0) this.#topics.delete(id.topic);
    this.size -= 1;
    this.#headBytes -= LOG_BYTES + id.topic.length;
    this.#messageBytes -= log.byteLength;
    while (log.dropOldest());
    this.#context.onDropped(held);
  }
}

function newPublisher(address: string): Publisher {
  return {
    address,
    logs: new Map(),
    parent: undefined,
    burstAtMs: Number.NEGATIVE_INFINITY,
    unlinkedAtMs: Number.NEGATIVE_INFINITY,
    latest: undefined,
  };
}

function isEmpty({ log }: HeldLog): boolean {
  return log.byteLength === 0 && log.pinnedFrom === undefined;
}

function addGenerations(latest: HeldLog | undefined, logs: HeldLog[]): HeldLog[] {
  for (let held = latest; held !== undefined; held = held.older) logs.push(held);
  return logs;
}

/** Links `generations` into a list, latest first, and stores it as the publisher's logs for the topic. */
function chain({ publisher, id }: HeldLog, generations: HeldLog[]): void {
  generations.sort((a, b) => b.id.generation - a.id.generation);
  for (const [index, held] of generations.entries()) held.older = generations[index + 1];
  const [latest] = generations;
  if (latest === undefined) publisher.logs.delete(id.topic);
  else publisher.logs.set(id.topic, latest);
}

/** Returns a string that uniquely identifies a log. */
export function keyOf({ topic, origin, generation }: LogId): string {
  return `${generation} ${origin} ${topic}`;
}

/** Hashes the ID and the highest sequence number of each log. The result does not depend on the order of the logs. */
export function hashOfLogs(logs: Iterable<HeldLog>): number {
  let sum = 0;
  for (const { id, log } of logs)
    sum = (sum + hashText(`${log.head} ${keyOf(id)}`, HASH_SEED)) >>> 0;
  return sum;
}
