// Tracks the messages that this peer has published and other members have not yet confirmed. In each round the
// publisher sends a check to the members, and their confirmations free space in the queue. `flush`, `send` and `leave`
// all wait for rounds.
//
// Backpressure depends on the unconfirmed bytes of a message's own receivers, so a slow member delays only the topics
// that it reads.

import { ONCE_SUPPLIED } from "../../../mesh/core/confirmation.js";
import type { LogBatch } from "../model/batch-groups.js";
import { type Batch, heldBytesOf } from "../model/message-batch.js";
import { CONFIRM_DELAY_MS, JOIN_MS, STALL_MS } from "../model/topic-timing.js";
import { knowsBatches } from "../model/topics-context.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import type { DirectItem, MemberChannel } from "./member-channel.js";
import { MemberChannels } from "./member-channels.js";

/** The members that must confirm retained messages: all, or only the neighbours, which will pass them on. */
export type Reach = "all" | "neighbours";

export interface PublishQueueContext extends PartsContext {
  neighbours(now: number): ReadonlySet<string>;
  /** Whether the logs have been sent, up to the given heads, to the neighbours that do not support confirmations. */
  hasSent(heads: ReadonlyMap<HeldLog, number>): boolean;
}

/** Running totals of everything that this peer has published. */
interface Totals {
  readonly bytes: number;
  readonly retainedBytes: number;
  readonly messages: number;
}

interface Round extends Totals {
  readonly id: number;
  readonly startedAtMs: number;
  readonly heads: ReadonlyMap<HeldLog, number>;
  readonly waiting: Set<MemberChannel>;
}

interface Flush {
  readonly reach: Reach;
  readonly onDone: () => void;
  /**
   * The round that this flush waits for, and the ID of the check that each channel must confirm. Undefined until the
   * round begins.
   */
  begun: { readonly id: number; readonly waiting: Map<MemberChannel, number> } | undefined;
}

/**
 * A round starts as soon as new messages fill this fraction of the queue, so that confirmations arrive before the queue
 * is full.
 */
const ROUND_SHARE = 1 / 16;
/**
 * A topic is quiet if it uses less than `QUIET_SHARE` of the queue to a member. A quiet topic may exceed the queue's
 * limit by `OVERTAKING_SHARE`, so that busy topics do not block it.
 */
const QUIET_SHARE = 1 / 128;
const OVERTAKING_SHARE = 1 / 16;

/** The publish queue of one peer. */
export class PublishQueue {
  /** Our retained logs that contain unconfirmed messages published before this peer had joined. */
  readonly unjoinedLogs = new Set<HeldLog>();
  readonly channels: MemberChannels;
  readonly #context: PublishQueueContext;
  readonly #published = { bytes: 0, retainedBytes: 0, messages: 0 };
  #inRounds: Totals = { bytes: 0, retainedBytes: 0, messages: 0 };
  #confirmed: Totals = this.#inRounds;
  /** The size of the reserved messages that have not yet been added to a retained log or to channels. */
  #unroutedBytes = 0;
  #lastId = 0;
  readonly #rounds: Round[] = [];
  readonly #flushes = new Set<Flush>();
  /**
   * `#changedLogs` and `#changedChannels` have grown since the last round. `#unflushedLogs` have grown since the last
   * round that was sent to all members.
   */
  #changedLogs = new Set<HeldLog>();
  readonly #changedChannels = new Set<string>();
  readonly #unflushedLogs = new Set<HeldLog>();
  #roundAtMs = Number.POSITIVE_INFINITY;
  /** Messages without retention that wait until this peer knows the subscribers. */
  readonly #held: LogBatch[] = [];
  #registry: "unread" | "reading" | "read" = "unread";
  /** Set while messages are held back until this peer has joined: when the wait began, and when to re-evaluate it. */
  #hold: { readonly sinceMs: number; dueAtMs: number } | undefined;
  #listensUntilMs = Number.POSITIVE_INFINITY;

  constructor(context: PublishQueueContext) {
    this.#context = context;
    this.channels = new MemberChannels(context, (channel) => this.#onChannelChanged(channel));
  }

  get byteLength(): number {
    return this.#published.bytes - this.#confirmed.bytes;
  }

  /** The number of unconfirmed messages. */
  get length(): number {
    return this.#published.messages - this.#confirmed.messages;
  }

  /**
   * Whether the queue is at least half full, so that `send` may have to wait. The other half is reserved for `publish`,
   * which cannot wait.
   */
  get isUnderPressure(): boolean {
    return this.byteLength >= this.#context.limits.maxPublishQueueBytes / 2;
  }

  get nextAtMs(): number {
    const stallAtMs =
      (this.#rounds[0]?.waiting.size === 0 ? this.#rounds[0].startedAtMs : Infinity) + STALL_MS;
    return Math.min(this.channels.nextAtMs, this.#hold?.dueAtMs ?? this.#roundAtMs, stallAtMs);
  }

  /** Whether any receiver of the topic's next message has more than `maxBytes` of unconfirmed messages. */
  isAbove(maxBytes: number, topic: string, isDirect: boolean): boolean {
    if (this.byteLength <= maxBytes) return false;
    const roomBytes = maxBytes - this.#unroutedBytes;
    if (!isDirect || roomBytes < 0)
      return this.#published.retainedBytes - this.#confirmed.retainedBytes > roomBytes;
    const { remote, limits } = this.#context;
    return [...remote.of(topic)].some((address) => {
      const channel = this.channels.get(address);
      if (channel === undefined || !this.channels.linked.has(channel)) return false;
      const isQuiet =
        (channel.topicBytes.get(topic) ?? 0) < QUIET_SHARE * limits.maxPublishQueueBytes;
      return channel.byteLength > roomBytes + (isQuiet ? OVERTAKING_SHARE * maxBytes : 0);
    });
  }

  /** Counts a message that is about to be added. */
  reserve(bytes: number): void {
    this.#unroutedBytes += bytes;
    this.#published.bytes += bytes;
    this.#published.messages += 1;
  }

  /**
   * Adds a batch of a retained log. The log's messages from this batch on are pinned in memory until they are
   * confirmed.
   */
  addRetained(held: HeldLog, batch: Batch, now: number): void {
    held.log.pinnedFrom ??= batch.first;
    this.#published.retainedBytes += heldBytesOf(batch);
    this.#onRouted(batch);
    this.#changedLogs.add(held);
    this.#unflushedLogs.add(held);
    if (this.#context.isJoining(now)) this.unjoinedLogs.add(held);
    this.#scheduleRound(now);
  }

  /** Queues messages without retention for the members that subscribe to them. */
  addDirect(batches: readonly LogBatch[], now: number): void {
    if (this.#held.length === 0 && this.knowsSubscribers(now)) this.#route(batches, now);
    else for (const each of batches) this.#held.push(each);
    this.#scheduleRound(now);
  }

  /**
   * Queues an item for one member. A position is dropped while messages are held back, because it must not overtake
   * them.
   */
  addFor(address: string, item: DirectItem, now: number): void {
    if (item.type === "missed" && this.#held.length > 0) return;
    this.channels.open(address, now).add(item);
    this.#changedChannels.add(address);
    this.#scheduleRound(now);
  }

  /**
   * Calls `onDone` from {@link update} once everything published so far is confirmed. Returns a function that cancels
   * the flush.
   */
  flush(reach: Reach, onDone: () => void): () => void {
    const flush: Flush = { reach, onDone, begun: undefined };
    this.#flushes.add(flush);
    return () => void this.#flushes.delete(flush);
  }

  /**
   * Sets a deadline for holding messages back in case other members find this peer. That wait is only a precaution, and
   * must not make a call time out. The join's own wait is not shortened, because a short flush would otherwise let
   * shards open empty.
   */
  listenAtMostUntil(atMs: number): void {
    this.#listensUntilMs = Math.min(this.#listensUntilMs, atMs);
  }

  onConfirm(address: string, id: number, now: number): void {
    const channel = this.channels.get(address);
    if (channel === undefined) return;
    if (channel.onConfirm(id, now)) this.channels.open(address, now).recover(++this.#lastId);
    this.channels.onConfirmed(channel);
  }

  onMemberDead(address: string, status: "failed" | "left", now: number): void {
    const logs = this.channels.get(address)?.unconfirmedLogs ?? [];
    this.channels.onMemberDead(address, status, now);
    if (logs.length === 0) return;
    // The dead member's unconfirmed logs go into the next round, so that the neighbour that replaces it confirms them.
    for (const held of logs) this.#changedLogs.add(held);
    for (const flush of this.#flushes) if (flush.reach === "neighbours") flush.begun = undefined;
    this.#scheduleRound(now);
  }

  /** Called when the table has dropped one of our logs. */
  forget(held: HeldLog): void {
    this.#unflushedLogs.delete(held);
    this.channels.forget(held);
  }

  /** Call after each step, once all reserved messages have been added. */
  update(now: number): void {
    if (this.#roundAtMs < Infinity || this.#flushes.size > 0) this.#beginRound(now);
    else this.#hold = undefined;
    this.channels.update(now);
    if (this.#rounds.length > 0) this.#endRounds(now);
    for (const flush of this.#flushes) {
      if (flush.begun?.waiting.size !== 0 || (this.#rounds[0]?.id ?? Infinity) <= flush.begun.id)
        continue;
      this.#flushes.delete(flush);
      flush.onDone();
    }
  }

  /**
   * Whether this peer knows the subscribers well enough to route messages without retention. A peer that has just
   * joined first synchronizes the registry, but waits only briefly for a silent member.
   */
  knowsSubscribers(now: number): boolean {
    const { membership, registry, join, isJoining, joinedAtMs } = this.#context;
    if (isJoining(now)) return false;
    if (join.mayBeFound && now < this.#listensUntilMs && !this.isUnderPressure) return false;
    if (this.#registry === "read" || now >= joinedAtMs() + JOIN_MS) return true;
    if (membership.liveMembers().size === 0) return true;
    if (this.#registry === "reading") return false;
    this.#registry = "reading";
    registry.confirm(
      () => {
        this.#registry = "read";
      },
      now,
      ONCE_SUPPLIED,
    );
    return false;
  }

  #scheduleRound(now: number): void {
    this.#roundAtMs = Math.min(this.#roundAtMs, now + CONFIRM_DELAY_MS);
  }

  #onRouted(batch: Batch): void {
    const { limits, onRoom } = this.#context;
    // Wake blocked senders only if many bytes were unrouted. A smaller amount blocks only topics whose receivers are
    // about to confirm, which wakes the senders anyway.
    if (this.#unroutedBytes >= ROUND_SHARE * limits.maxPublishQueueBytes) onRoom();
    this.#unroutedBytes -= heldBytesOf(batch);
  }

  /**
   * Queues batches for their subscribers. The batches must be sorted by their first messages. Batches whose clock
   * ranges overlap are marked as one group.
   */
  #route(batches: readonly LogBatch[], now: number): void {
    const ends = new Map<string, { item: { isContinued: boolean }; clock: number }>();
    for (const { log, batch } of batches) {
      this.#onRouted(batch);
      for (const address of this.#context.remote.of(log.topic)) {
        const item = { type: "batch" as const, log, batch, isContinued: false };
        const end = ends.get(address);
        if (end !== undefined) end.item.isContinued = batch.clock < end.clock;
        ends.set(address, { item, clock: Math.max(end?.clock ?? 0, batch.latestClock) });
        this.addFor(address, item, now);
      }
    }
  }

  #beginRound(now: number): void {
    const flushes = [...this.#flushes].filter(({ begun }) => begun === undefined);
    const isEmpty = this.#published.bytes === this.#inRounds.bytes;
    const isHeld =
      this.#held.length > 0
        ? !this.knowsSubscribers(now)
        : !isEmpty && this.#context.isJoining(now);
    if (isHeld) return this.#keepHeld(now);
    this.#hold = undefined;
    if (this.#held.length > 0) this.#route(this.#held.splice(0), now);
    const { maxPublishQueueBytes } = this.#context.limits;
    const isLarge =
      this.#published.bytes - this.#inRounds.bytes >= ROUND_SHARE * maxPublishQueueBytes;
    if (!isLarge && flushes.length === 0 && now < this.#roundAtMs) return;
    // Under load, all members must confirm the round, so that the slowest member sets the pace and loses no messages.
    const { id } = this.#newRound(isLarge || flushes.some(({ reach }) => reach === "all"), now);
    for (const flush of flushes) {
      flush.begun = {
        id,
        waiting: new Map(Array.from(this.channels.linked, (each) => [each, each.lastId])),
      };
    }
  }

  /**
   * Keeps holding messages back while this peer joins. If the queue is under pressure after `STALL_MS`, its messages
   * are given up and counted as undelivered, so that a peer whose seeds do not answer keeps working.
   */
  #keepHeld(now: number): void {
    const sinceMs = this.#hold?.sinceMs ?? now;
    const deadlinesMs = [
      this.#context.joinedAtMs() + JOIN_MS,
      sinceMs + STALL_MS,
      this.#listensUntilMs,
    ];
    this.#hold = { sinceMs, dueAtMs: Math.min(...deadlinesMs.filter((atMs) => atMs > now)) };
    if (!this.isUnderPressure || now < sinceMs + STALL_MS) return;
    // Run again at once, so that pending flushes begin in the next step.
    this.#hold.dueAtMs = now;
    const count = this.#published.messages - this.#inRounds.messages;
    this.#context.reject("undelivered", "this peer has not joined", count);
    for (const { batch } of this.#held.splice(0)) this.#onRouted(batch);
    this.#newRound(false, now);
  }

  #newRound(reachesAll: boolean, now: number): Round {
    const { membership } = this.#context;
    const id = ++this.#lastId;
    const heads = new Map(Array.from(this.#changedLogs, (held) => [held, held.log.head]));
    const logs = [
      ...(reachesAll ? new Set([...this.#unflushedLogs, ...heads.keys()]) : heads.keys()),
    ];
    const reached = (): Iterable<string> =>
      reachesAll ? membership.liveMembers().keys() : this.#context.neighbours(now);
    const members = logs.length === 0 ? [] : reached();
    const holders = new Set(
      [...members].filter((address) => knowsBatches(membership.capabilitiesOf(address))),
    );
    const waiting = new Set<MemberChannel>();
    for (const address of new Set([...holders, ...this.#changedChannels])) {
      if (!holders.has(address) && this.channels.get(address) === undefined) continue;
      const channel = this.channels.open(address, now);
      channel.addCheck(id, holders.has(address) ? logs : []);
      if (!channel.isLagging && this.channels.linked.has(channel)) waiting.add(channel);
    }
    this.#inRounds = { ...this.#published };
    const round = { id, startedAtMs: now, heads, waiting, ...this.#inRounds };
    this.#rounds.push(round);
    this.#changedLogs = new Set();
    this.#changedChannels.clear();
    if (reachesAll) this.#unflushedLogs.clear();
    this.#roundAtMs = Number.POSITIVE_INFINITY;
    return round;
  }

  #endRounds(now: number): void {
    for (let round = this.#rounds[0]; round?.waiting.size === 0; round = this.#rounds[0]) {
      if (!this.#context.hasSent(round.heads) && now < round.startedAtMs + STALL_MS) return;
      this.#rounds.shift();
      for (const [held, head] of round.heads) {
        const { log } = held;
        log.pinnedFrom = log.head > head && log.pinnedFrom !== undefined ? head + 1 : undefined;
        this.unjoinedLogs.delete(held);
      }
      this.#context.table.onUnpinned(now);
      this.#confirmed = {
        bytes: round.bytes,
        retainedBytes: round.retainedBytes,
        messages: round.messages,
      };
      this.#context.onRoom();
    }
  }

  #onChannelChanged(channel: MemberChannel): void {
    this.#context.onRoom();
    const confirmedId = this.channels.linked.has(channel) ? channel.confirmedId : Infinity;
    for (const { id, waiting } of this.#rounds)
      if (channel.isLagging || id <= confirmedId) waiting.delete(channel);
    for (const { begun } of this.#flushes) {
      if ((begun?.waiting.get(channel) ?? Infinity) <= confirmedId) begun?.waiting.delete(channel);
    }
  }
}
