// A publisher's outgoing queue to one member. It carries messages without retention, and checks for the member to
// confirm. Items stay queued until the member confirms a later check, and are resent if the link is replaced.

import { type Batch, heldBytesOf } from "../model/message-batch.js";
import { type DirectRun, inFrames, type LogId } from "../model/topic-frames.js";
import { PUSH_BYTES, RUN_BYTES } from "../model/topic-timing.js";
import type { TopicsContext } from "../model/topics-context.js";
import type { HeldLog } from "../state/log-table.js";
import type { DirectLog } from "../state/own-logs.js";
import { headOf, RUN_HEAD_BYTES } from "../state/topic-runs.js";

/**
 * A notice of messages without retention that the member will not receive. With a count of 0, it only reports the log's
 * position.
 */
interface Missed {
  readonly type: "missed";
  readonly log: LogId;
  readonly next: number;
  readonly count: number;
  readonly publishedAtMs: number;
  readonly bornAtMs?: number;
  /** Set if the log belongs to a publisher other than this peer. */
  readonly origin?: string;
}

/** Any item of a channel other than a check. */
export type DirectItem =
  | {
      readonly type: "batch";
      readonly log: LogId;
      readonly batch: Batch;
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
 * The limit on logs for which a lagging member's lost messages are counted. In further logs, the member detects the
 * loss from the sequence number of the next message.
 */
const MAX_MISSED_LOGS = 262_144;

/** The queue of unconfirmed messages and checks for one member. */
export class MemberChannel {
  readonly address: string;
  /** `lastId` is the ID of the latest check added, and `confirmedId` that of the latest check confirmed. */
  lastId = 0;
  confirmedId = 0;
  /** When the member last made progress, or when we began to wait for it. Used to detect a stall. */
  heardAtMs: number;
  /**
   * Whether we have stopped waiting for the member. While it lags, its messages are counted as missed instead of
   * queued.
   */
  isLagging = false;
  /**
   * How many more bytes may be queued while the member is failed. These bytes do not count against the publish queue.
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

  /** The retained logs that the member has yet to confirm. */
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
    // Queue only one check for a lagging member. Confirming it shows that the member has recovered.
    if (!this.isLagging || this.#items.length === 0) this.#items.push({ type: "check", id, logs });
    else for (const held of logs) this.#uncheckedLogs.add(held);
  }

  /** Called when a retained log has been dropped, so that no later check lists it. */
  forget(held: HeldLog): void {
    this.#uncheckedLogs.delete(held);
  }

  /**
   * Marks the member as lagging: drops its queued messages, and only counts further messages until it confirms a check.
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
   * Removes the items up to the confirmed check. Returns true if the member was lagging, in which case the caller must
   * call `recover`.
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
   * Ends the lagging state. Queues notices of the lost messages, unless the member has restarted, and then a check that
   * covers all retained logs that were skipped.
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

  /** Sends as many queued items as the link accepts. Returns true if unsent items remain. */
  send(linkId: number, now: number): boolean {
    const { send, hasRoom } = this.#context;
    if (linkId !== this.#linkId) [this.#linkId, this.#sent] = [linkId, 0];
    for (let budget = hasRoom(linkId) ? PUSH_BYTES : 0; budget > 0; ) {
      const item = this.#items[this.#sent];
      if (item === undefined) break;
      if (item.type !== "check") {
        budget -= this.#sendDirect(linkId, now);
        continue;
      }
      // An expired log has nothing left to deliver.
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

  /** Sends the next items, up to the next check, in one frame. Returns the frame's approximate size in bytes. */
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

/** Builds a notice of a log's current position, from which a subscriber can count the messages that it has missed. */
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
