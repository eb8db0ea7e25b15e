// All logs that a peer holds, by topic: bounded in number and bytes, whatever others send.

import { hashText } from "../base/fingerprint.js";
import type { Limits } from "../base/limits.js";
import type { RejectionReason } from "../base/rejection.js";
import type { LogId } from "./topic-frames.js";
import { TopicLog } from "./topic-log.js";
import { FORGET_LOG_MS, IDLE_LOG_MS, TOUCH_PERIOD_MS, TRIM_PERIOD_MS } from "./topic-timing.js";

/** A log, and what is under way to complete it. */
export interface HeldLog {
  readonly key: string;
  readonly id: LogId;
  readonly log: TopicLog;
  /** Whether this peer writes it. */
  isOwn: boolean;
  activeAtMs: number;
  /** The link by which new messages come. */
  parent: number | undefined;
  /** Messages that came over links, duplicates included. */
  copies: number;
  /** Up to that sequence number, all neighbours get a copy for safety. */
  spareHead: number;
  /** Who was asked for what is missing, and when it last gave something. */
  asked: { readonly linkId: number; atMs: number } | undefined;
  /** Since when it is known that something is missing. */
  behindSinceMs: number;
  /** When that is to be asked for. */
  askAtMs: number;
  /** When a neighbour last delivered a part of a burst. */
  burstAtMs: number;
}

/** Those of {@link Limits} that bound it. */
type LogTableLimits = Pick<Limits, "maxTopics" | "maxPublishers" | "maxRetainedBytes">;

/** What a table needs to know of all else. */
export interface LogTableContext {
  /** Our own address. */
  readonly address: string;
  readonly limits: LogTableLimits;
  isLive(address: string): boolean;
  /** That log is held no more. */
  onDropped(held: HeldLog): void;
  reject(reason: RejectionReason, example: string): void;
}

/** Lives of ours on one topic that are kept beside the present one, the latest. */
const MAX_FORMER_LIVES = 4;
const HASH_SEED = 0x811c_9dc5;
/** When too much is retained, so much of the limit is left. */
const ROOM_SHARE = 0.9;

/** The logs of all topics; those where something happened lately are last. */
export class LogTable {
  readonly #context: LogTableContext;
  readonly #logs = new Map<string, HeldLog>();
  readonly #topics = new Map<string, Set<HeldLog>>();
  readonly #ofOrigins = new Map<string, Set<HeldLog>>();
  /** By topic. */
  readonly #inOurName = new Map<string, Set<HeldLog>>();
  /** Until then no topic is idle, as far as is known. */
  #noTopicIdleUntilMs = Number.NEGATIVE_INFINITY;
  /** Until then nobody with as many logs finds a place. */
  #inVain = { untilMs: Number.NEGATIVE_INFINITY, count: 0 };
  /** Topics that the application of this peer has opened. */
  readonly #open = new Set<string>();
  #trimAtMs = Number.POSITIVE_INFINITY;
  #byteLength = 0;

  constructor(context: LogTableContext) {
    this.#context = context;
  }

  get size(): number {
    return this.#logs.size;
  }

  get topicCount(): number {
    return this.#topics.size;
  }

  /** What all messages that are held take in memory, as of the last count. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** When {@link trim} has something to do. */
  get trimAtMs(): number {
    return this.#trimAtMs;
  }

  /** A hash of how far all logs are. */
  get hash(): number {
    return hashOfLogs(this.#logs.values());
  }

  all(): Iterable<HeldLog> {
    return this.#logs.values();
  }

  /** The logs of one topic. */
  of(topic: string): Iterable<HeldLog> {
    return this.#topics.get(topic) ?? [];
  }

  /** Those of one topic in our own name: what this peer writes, and what others say that it wrote. */
  ownOf(topic: string): Iterable<HeldLog> {
    return this.#inOurName.get(topic) ?? [];
  }

  topics(): Iterable<string> {
    return this.#topics.keys();
  }

  /** The application uses that topic: others never displace it. False where it uses too many. */
  open(topic: string): boolean {
    if (this.#open.size >= this.#context.limits.maxTopics && !this.#open.has(topic)) return false;
    this.#open.add(topic);
    return true;
  }

  /** The application uses it no more. */
  close(topic: string): void {
    this.#open.delete(topic);
  }

  find(id: LogId): HeldLog | undefined {
    return this.#logs.get(keyOf(id));
  }

  /** The log, made if there is a place for it. */
  take(id: LogId, now: number, isOwn = false): HeldLog | undefined {
    const key = keyOf(id);
    const known = this.#logs.get(key);
    if (known !== undefined) return known;
    if (!isOwn && !this.#makePlace(id, now)) return undefined;
    const isInOurName = id.origin === this.#context.address;
    if (isInOurName) this.#dropFormerLife(id.topic);
    const { topic, origin, generation } = id;
    const ownId = { topic, origin, generation };
    const held: HeldLog = {
      key,
      id: ownId,
      log: new TopicLog(ownId),
      isOwn,
      activeAtMs: now,
      parent: undefined,
      copies: 0,
      spareHead: 0,
      asked: undefined,
      behindSinceMs: Number.POSITIVE_INFINITY,
      askAtMs: Number.POSITIVE_INFINITY,
      burstAtMs: Number.NEGATIVE_INFINITY,
    };
    this.#logs.set(key, held);
    addTo(this.#topics, topic, held);
    addTo(this.#ofOrigins, origin, held);
    if (isInOurName) addTo(this.#inOurName, topic, held);
    return held;
  }

  /** Others may make up any number of them. */
  #dropFormerLife(topic: string): void {
    const former = Array.from(this.ownOf(topic)).filter(({ isOwn }) => !isOwn);
    if (former.length < MAX_FORMER_LIVES) return;
    this.#drop(former.reduce((a, b) => (a.id.generation <= b.id.generation ? a : b)));
  }

  /** Lets go all logs of which that is so. */
  dropWhere(isSuch: (id: LogId) => boolean): void {
    for (const held of [...this.#logs.values()]) if (isSuch(held.id)) this.#drop(held);
  }

  /** Messages came into a log. */
  onGrown(held: HeldLog, bytes: number, now: number): void {
    this.#touch(held, now);
    this.#byteLength += bytes;
    this.#trimAtMs = Math.min(this.#trimAtMs, now + TRIM_PERIOD_MS);
    held.log.trim(now);
    if (this.#byteLength > this.#context.limits.maxRetainedBytes) this.#makeRoom(now);
  }

  /** Time went on for so long without us. */
  onSlept(forMs: number, now: number): void {
    this.trim(now + forMs);
    this.#trimAtMs = Math.min(this.#trimAtMs, now + TRIM_PERIOD_MS);
  }

  /** Lets go what need not be kept any longer. */
  trim(now: number): void {
    if (now < this.#trimAtMs) return;
    this.#trimAtMs = Number.POSITIVE_INFINITY;
    this.#byteLength = 0;
    for (const held of this.#logs.values()) {
      const { log, id, isOwn } = held;
      log.trim(now);
      this.#byteLength += log.byteLength;
      const idleMs =
        now - Math.max(held.activeAtMs, (log.lostBefore(log.head + 1) ?? 0) + log.retention.forMs);
      const isOver = !isOwn && log.byteLength === 0 && idleMs > FORGET_LOG_MS;
      // Of our own former lives nobody asks us: each that another made up would stay.
      const isOfLive = id.origin !== this.#context.address && this.#context.isLive(id.origin);
      if (isOver && !isOfLive) this.#drop(held);
      else if (!isOwn || log.byteLength > 0) this.#trimAtMs = now + TRIM_PERIOD_MS;
    }
  }

  /**
   * A newcomer takes the place of one where nothing happened for long. One that was let go sooner would come back
   * from the neighbours, take the place of another, and so on for ever.
   */
  #makePlace({ topic, origin }: LogId, now: number): boolean {
    const { limits, reject } = this.#context;
    if (!this.#topics.has(topic) && this.#topics.size >= limits.maxTopics) {
      const idle = this.#idleTopic(now);
      if (idle === undefined && !this.#open.has(topic))
        return this.#refuse("too-many-topics", topic);
      if (idle !== undefined) reject("too-many-topics", idle);
      for (const held of idle === undefined ? [] : [...this.of(idle)]) this.#drop(held);
    }
    if (this.#logs.size < limits.maxPublishers) return true;
    const displaced = this.#idleLog(now) ?? this.#excessLog(origin, now);
    if (displaced === undefined) return this.#refuse("too-many-publishers", origin);
    reject("too-many-publishers", displaced.id.origin);
    this.#drop(displaced);
    return true;
  }

  /**
   * A live member finds a place beside those that are none, or have more logs than it: one alone could otherwise keep
   * all others out. Who had to give way does not find one by this rule, so that it comes to rest.
   */
  #excessLog(origin: string, now: number): HeldLog | undefined {
    const { isLive, address } = this.#context;
    const count = this.#ofOrigins.get(origin)?.size ?? 0;
    const isKnown = now < this.#inVain.untilMs && count >= this.#inVain.count;
    if (isKnown || !isLive(origin)) return undefined;
    let [most, heaviest]: [number, ReadonlySet<HeldLog> | undefined] = [count + 1, undefined];
    for (const [other, logs] of this.#ofOrigins) {
      // What we write stays; what others say that we wrote is nobody's.
      const isOurs = other === address;
      if (isOurs && Array.from(logs).every(({ isOwn }) => isOwn)) continue;
      const weight = isLive(other) && !isOurs ? logs.size : Number.POSITIVE_INFINITY;
      if (weight > most) [most, heaviest] = [weight, logs];
      if (weight === Number.POSITIVE_INFINITY) break;
    }
    if (heaviest === undefined) this.#inVain = { untilMs: now + TOUCH_PERIOD_MS, count };
    for (const held of heaviest ?? []) if (!held.isOwn) return held;
    return undefined;
  }

  #refuse(reason: RejectionReason, example: string): false {
    this.#context.reject(reason, example);
    return false;
  }

  /** One that the application does not use. */
  #idleTopic(now: number): string | undefined {
    if (now < this.#noTopicIdleUntilMs) return undefined;
    for (const [topic, logs] of this.#topics) {
      if (!this.#open.has(topic) && areIdleAt(logs, now)) return topic;
    }
    this.#noTopicIdleUntilMs = now + TOUCH_PERIOD_MS;
    return undefined;
  }

  #idleLog(now: number): HeldLog | undefined {
    for (const held of this.#logs.values()) {
      // All that follow had something happen later.
      if (!held.isOwn) return isIdleAt(held, now) ? held : undefined;
    }
    return undefined;
  }

  /** Puts it behind all others, now and then. */
  #touch(held: HeldLog, now: number): void {
    if (now - held.activeAtMs < TOUCH_PERIOD_MS) return;
    held.activeAtMs = now;
    this.#logs.delete(held.key);
    this.#logs.set(held.key, held);
    const { topic } = held.id;
    const logs = this.#topics.get(topic);
    if (logs === undefined) return;
    this.#topics.delete(topic);
    this.#topics.set(topic, logs);
  }

  /** The largest logs give most. */
  #makeRoom(now: number): void {
    this.#trimAtMs = now;
    this.trim(now);
    const wantedBytes = ROOM_SHARE * this.#context.limits.maxRetainedBytes;
    if (this.#byteLength <= wantedBytes) return;
    const logs = [...this.#logs.values()].sort((a, b) => b.log.byteLength - a.log.byteLength);
    const share = wantedBytes / logs.length;
    for (const { log, id } of logs) {
      if (this.#byteLength <= wantedBytes) return;
      const before = log.byteLength;
      while (log.byteLength > share && this.#byteLength - before + log.byteLength > wantedBytes) {
        if (!log.dropOldest()) break;
      }
      this.#byteLength += log.byteLength - before;
      this.#context.reject("retained-full", id.topic);
    }
  }

  #drop(held: HeldLog): void {
    this.#logs.delete(held.key);
    deleteFrom(this.#topics, held.id.topic, held);
    deleteFrom(this.#ofOrigins, held.id.origin, held);
    deleteFrom(this.#inOurName, held.id.topic, held);
    this.#context.onDropped(held);
  }
}

function addTo(sets: Map<string, Set<HeldLog>>, key: string, held: HeldLog): void {
  const known = sets.get(key);
  if (known === undefined) sets.set(key, new Set([held]));
  else known.add(held);
}

function deleteFrom(sets: Map<string, Set<HeldLog>>, key: string, held: HeldLog): void {
  const known = sets.get(key);
  known?.delete(held);
  if (known?.size === 0) sets.delete(key);
}

/** Whether nothing came into a log for so long that nobody hands it on any more. */
function isIdleAt({ activeAtMs, isOwn }: HeldLog, now: number): boolean {
  return !isOwn && now - activeAtMs > IDLE_LOG_MS;
}

function areIdleAt(logs: Iterable<HeldLog>, now: number): boolean {
  for (const held of logs) if (!isIdleAt(held, now)) return false;
  return true;
}

function keyOf({ topic, origin, generation }: LogId): string {
  return `${generation} ${origin} ${topic}`;
}

/** A hash of the heads of these logs, in any order. */
export function hashOfLogs(logs: Iterable<HeldLog>): number {
  let sum = 0;
  for (const { key, log } of logs) sum = (sum + hashText(`${log.head} ${key}`, HASH_SEED)) >>> 0;
  return sum;
}
