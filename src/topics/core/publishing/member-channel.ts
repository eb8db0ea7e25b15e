// A publisher's outgoing queue (channel) to one member. It carries messages without retention, and delivery checks,
// which ask the member to confirm what it has received. Everything stays queued until the member confirms a later
// check, and is resent if the link is replaced.

import { heldBytesOf, type MessageBatch } from "../model/message-batch.js";
import { type DirectRun, inFrames, type LogId } from "../model/topic-frames.js";
import { PUSH_BYTES, RUN_BYTES } from "../model/topic-timing.js";
import type { TopicsContext } from "../model/topics-context.js";
import type { HeldLog } from "../state/log-table.js";
import type { DirectLog } from "../state/own-logs.js";
import { headOf, RUN_HEAD_BYTES } from "../state/topic-runs.js";

/**
 * A report to a member of how many messages it will never receive from one publisher on a topic without retention. If
 * `count` is 0, the report only announces the next sequence number.
 */
interface Missed {
  readonly type: "missed";
  readonly log: LogId;
  readonly next: number;
  readonly count: number;
  readonly publishedAtMs: number;
  readonly bornAtMs?: number;
  /** The address of the log's publisher. It is set only if that publisher is not this peer. */
  readonly origin?: string;
}

/**
 * An item in a publisher's outgoing queue to one member: a batch of messages, a query for the member's latest sequence
 * number on a topic, or a report of missed messages. The queue also holds requests for acknowledgement, which have
 * their own type, `Check`.
 */
export type DirectItem =
  | {
      readonly type: "batch";
      readonly log: LogId;
      readonly batch: MessageBatch;
      readonly isContinued: boolean;
    }
  | { readonly type: "query"; readonly topic: string }
  | Missed;

interface Check {
  readonly type: "check";
  readonly id: number;
  readonly logs: readonly HeldLog[];
}

/**
 * The maximum number of topic logs (one per publisher and topic) for which we count the messages that a lagging member
 * has lost. For any further log, the member detects the loss from the sequence number of the next message that it
 * receives.
 */
const MAX_MISSED_LOGS = 262_144;

/**
 * A publisher's outgoing queue for one member. It holds messages, and requests to acknowledge them (delivery checks),
 * until the member has acknowledged them.
 */
export class MemberChannel {
  readonly address: string;
  /**
   * The publisher numbers its requests for acknowledgement (delivery checks). `lastId` is the number of the latest
   * request that was queued for the member. `confirmedId` is the number of the latest request that the member has
   * answered.
   */
  lastId = 0;
  confirmedId = 0;
  /**
   * When the member last made progress: it confirmed messages, or the send buffer of its link drained. Initially, the
   * time when we began to wait for it. Used to detect that the member has stalled.
   */
  heardAtMs: number;
  /**
   * Whether we have stopped waiting for the member's confirmations. While this is true, new messages for the member are
   * counted as missed instead of queued.
   */
  isLagging = false;
  /**
   * How many more bytes may be queued for the member while it is declared failed. These bytes do not count against the
   * limit of the publish queue.
   */
  roomBytes = Number.POSITIVE_INFINITY;
  /** The memory of the unconfirmed batches: `byteLength` in total, and `topicBytes` for each topic. */
  byteLength = 0;
  readonly topicBytes = new Map<string, number>();
  readonly #context: TopicsContext;
  #generation: number;
  #items: (DirectItem | Check)[] = [];
  #sent = 0;
  #linkId: number | undefined;
  readonly #missed = new Map<LogId, Missed>();
  readonly #uncheckedLogs = new Set<HeldLog>();

  constructor(context: TopicsContext, address: string, generation: number, now: number) {
    this.#context = context;
    this.address = address;
    this.#generation = generation;
    this.heardAtMs = now;
  }

  get isEmpty(): boolean {
    return this.#items.length === 0 && !this.isLagging;
  }

  /** Whether the last batch that was sent must be delivered together with a batch that is still unsent. */
  get hasPartialGroup(): boolean {
    const last = this.#items[this.#sent - 1];
    return last?.type === "batch" && last.isContinued;
  }

  /** The retained logs whose latest messages the member has been asked to confirm, but has not yet confirmed. */
  get unconfirmedLogs(): HeldLog[] {
    return this.#items.flatMap((item) => (item.type === "check" ? item.logs : []));
  }

  add(item: DirectItem): void {
    this.roomBytes -= item.type === "batch" ? heldBytesOf(item.batch) : 0;
    if (this.roomBytes < 0 && !this.isLagging) this.lag();
    if (this.isLagging) return this.#miss(item);
    this.#items.push(item);
    this.#count(item, 1);
  }

  addCheck(id: number, logs: readonly HeldLog[]): void {
    this.lastId = id;
    // Queue only one request for acknowledgement for a lagging member. Its answer to that request shows that it has
    // recovered.
    if (!this.isLagging || this.#items.length === 0) this.#items.push({ type: "check", id, logs });
    else for (const held of logs) this.#uncheckedLogs.add(held);
  }

  /**
   * Called when a retained log has been dropped. Removes the log from those that the member will later be asked to
   * confirm.
   */
  forget(held: HeldLog): void {
    this.#uncheckedLogs.delete(held);
  }

  /**
   * Marks the member as lagging, and drops the messages that are queued for it. Further messages are counted as missed
   * instead of queued, until the member answers a request for acknowledgement (a `check` item).
   */
  lag(): void {
    const items = this.#items;
    this.isLagging = true;
    this.#items = [];
    this.#sent = 0;
    for (const item of items) {
      this.#count(item, -1);
      if (item.type !== "check") this.#miss(item);
      else for (const held of item.logs) this.#uncheckedLogs.add(held);
    }
    this.#items.push({ type: "check", id: this.confirmedId + 1, logs: [] });
    this.lastId = Math.max(this.lastId, this.confirmedId + 1);
  }

  /**
   * Handles the member's answer to the request for acknowledgement (delivery check) `id`. Removes everything that was
   * queued up to that request. Returns true if the member was marked as lagging, in which case the caller must call
   * `recover`.
   */
  onConfirm(id: number, now: number): boolean {
    const index = this.#items.findIndex((item) => item.type === "check" && item.id === id);
    if (index === -1 || index >= this.#sent) return false;
    for (const item of this.#items.splice(0, index + 1)) this.#count(item, -1);
    this.#sent -= index + 1;
    this.heardAtMs = now;
    if (!this.isLagging) this.confirmedId = id;
    return this.isLagging;
  }

  /**
   * Resumes normal delivery to a member that was lagging. First queues reports of how many messages the member has
   * missed, unless the member has restarted. Then queues one request for acknowledgement. That request covers the
   * topics with retention for which such requests were skipped during the lag.
   */
  recover(id: number): void {
    const generation = this.#context.membership.generationOf(this.address);
    const isSameProcess = generation === this.#generation;
    const logs = [...this.#uncheckedLogs];
    this.isLagging = false;
    this.#items = [];
    this.#sent = 0;
    this.#generation = generation;
    if (isSameProcess) for (const missed of this.#missed.values()) this.#items.push(missed);
    this.#missed.clear();
    this.#uncheckedLogs.clear();
    this.addCheck(id, logs);
  }

  /**
   * Sends as many of the queued messages and requests for acknowledgement as the link accepts. Returns true if some
   * remain unsent.
   */
  send(linkId: number, now: number): boolean {
    const { send, hasRoom } = this.#context;
    if (linkId !== this.#linkId) [this.#linkId, this.#sent] = [linkId, 0];
    for (let budget = hasRoom(linkId) ? PUSH_BYTES : 0; budget > 0;) {
      const item = this.#items[this.#sent];
      if (item === undefined) break;
      if (item.type !== "check") {
        budget -= this.#sendDirect(linkId, now);
        continue;
      }
      // Leave out logs whose messages have all expired, because the member can no longer obtain them.
      const heads = item.logs
        .filter(({ log }) => log.first <= log.head)
        .map((held) => headOf(held, now));
      const parts = inFrames(heads);
      for (const some of parts.slice(0, -1))
        send(linkId, { type: "topic-check", id: 0, heads: some });
      send(linkId, { type: "topic-check", id: item.id, heads: parts.at(-1) ?? [] });
      budget -= RUN_HEAD_BYTES * heads.length;
      this.#sent += 1;
    }
    return this.#sent < this.#items.length;
  }

  /**
   * Sends the next queued message batches, reports of missed messages, and queries in one frame. Stops at the next
   * request for acknowledgement (a `check` item). Returns the frame's approximate size in bytes.
   */
  #sendDirect(linkId: number, now: number): number {
    const runs: DirectRun[] = [];
    const queries: string[] = [];
    let bytes = 0;
    for (let item = this.#items[this.#sent]; item !== undefined; item = this.#items[++this.#sent]) {
      if (item.type === "check") break;
      const size = RUN_HEAD_BYTES + (item.type === "batch" ? item.batch.bytes.length : 0);
      if (bytes > 0 && bytes + size > RUN_BYTES) break;
      bytes += size;
      if (item.type === "query") queries.push(item.topic);
      else runs.push(runOf(item, now));
    }
    this.#context.registry.sendAhead(linkId);
    this.#context.send(linkId, { type: "topic-direct", runs, queries });
    return bytes;
  }

  #count(item: DirectItem | Check, sign: 1 | -1): void {
    if (item.type !== "batch") return;
    const { topic } = item.log;
    const bytes = sign * heldBytesOf(item.batch);
    const ofTopic = (this.topicBytes.get(topic) ?? 0) + bytes;
    this.byteLength += bytes;
    if (ofTopic === 0) this.topicBytes.delete(topic);
    else this.topicBytes.set(topic, ofTopic);
  }

  #miss(item: DirectItem): void {
    if (item.type === "query") return;
    const { log } = item;
    const { count, publishedAtMs } = item.type === "batch" ? item.batch : item;
    const next = item.type === "batch" ? item.batch.first + count : item.next;
    const before = this.#missed.get(log)?.count;
    if (item.type === "batch") this.#context.reject("undelivered", this.address, count);
    if (before === undefined && this.#missed.size >= MAX_MISSED_LOGS) return;
    this.#missed.set(log, {
      ...(item.type === "missed" && item),
      type: "missed",
      log,
      next,
      count: (before ?? 0) + count,
      publishedAtMs,
    });
  }
}

/**
 * Builds a report that tells a subscriber the next sequence number of one publisher on one topic. From that number, the
 * subscriber can count the messages that it has missed.
 */
export function positionOf({ id, head, activeAtMs, bornAtMs }: DirectLog): Missed {
  return { type: "missed", log: id, next: head + 1, count: 0, publishedAtMs: activeAtMs, bornAtMs };
}

export function runOf(item: Exclude<DirectItem, { type: "query" }>, now: number): DirectRun {
  const { topic, generation } = item.log;
  if (item.type === "missed") {
    const lostAgeMs = Math.max(0, now - item.publishedAtMs);
    const { next: first, count: missed, origin, bornAtMs = now } = item;
    return {
      topic,
      generation,
      first,
      missed,
      lostAgeMs,
      batch: undefined,
      bornAgeMs: now - bornAtMs,
      origin,
    };
  }
  const batch = { entries: item.batch, ageMs: Math.max(0, now - item.batch.publishedAtMs) };
  const { isContinued } = item;
  return {
    topic,
    generation,
    first: item.batch.first,
    missed: 0,
    lostAgeMs: 0,
    batch,
    isContinued,
  };
}
