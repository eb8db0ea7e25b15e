// Tracks the messages that this peer has published and other members have not yet confirmed. Confirmation works in
// rounds: the publisher sends a delivery check to the members, and once all have confirmed it, the round's messages
// leave the queue. A round does not wait for members that have failed or are lagging. `flush`, `send` and `leave` wait
// for such rounds.
//
// Backpressure on a message depends only on the unconfirmed bytes of the members that will receive it. A slow member
// therefore does not delay a topic without retention unless it subscribes to that topic.

import { ONCE_SUPPLIED } from "../../../mesh/core/confirmation.js";
import type { LogBatch } from "../model/batch-groups.js";
import { heldBytesOf, type MessageBatch } from "../model/message-batch.js";
import { CONFIRM_DELAY_MS, JOIN_MS, SILENT_MS } from "../model/topic-timing.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import type { DirectItem, MemberChannel } from "./member-channel.js";
import { MemberChannels } from "./member-channels.js";

/**
 * Which members must confirm the delivery of messages on a topic with retention: all members, or only this peer's
 * neighbours, which forward the messages.
 */
export type Reach = "all" | "neighbours";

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
   * The delivery confirmations that this flush waits for, or undefined until they have been requested. `id` identifies
   * the request that was made for this flush. `waiting` maps each member's outgoing queue to the ID of the request that
   * the member must confirm.
   */
  begun: { readonly id: number; readonly waiting: Map<MemberChannel, number> } | undefined;
}

/**
 * The publisher asks members to confirm delivery as soon as new messages fill this fraction of the publish queue. The
 * confirmations then arrive before the queue is full.
 */
const ROUND_SHARE = 1 / 16;
/**
 * A topic without retention counts as quiet if its unconfirmed messages for a member use less than `QUIET_SHARE` of the
 * publish queue. Messages of a quiet topic may exceed the queue's limit by the fraction `OVERTAKING_SHARE`, so that
 * busy topics do not block them.
 */
const QUIET_SHARE = 1 / 128;
const OVERTAKING_SHARE = 1 / 16;

/**
 * Tracks the messages that this peer has published until other members confirm them, and provides backpressure while
 * too many are unconfirmed.
 */
export class PublishQueue {
  /**
   * This peer's topic logs that contain messages which it published before it joined the cluster, and which no member
   * has confirmed yet.
   */
  readonly unjoinedLogs = new Set<HeldLog>();
  readonly channels: MemberChannels;
  readonly #context: PartsContext;
  readonly #published = { bytes: 0, retainedBytes: 0, messages: 0 };
  #inRounds: Totals = { bytes: 0, retainedBytes: 0, messages: 0 };
  #confirmed: Totals = this.#inRounds;
  /**
   * The size of the published messages that `reserve` has counted, but that are not yet in a topic's log or in a
   * member's outgoing queue.
   */
  #unroutedBytes = 0;
  #lastId = 0;
  readonly #rounds: Round[] = [];
  readonly #flushes = new Set<Flush>();
  /**
   * Records which topic logs and outgoing queues have new messages that need confirmation:
   * - `#changedLogs` and `#changedChannels` have grown since we last requested any confirmations.
   * - `#unflushedLogs` have grown since we last requested confirmations from all members, and not only from neighbours.
   */
  #changedLogs = new Set<HeldLog>();
  readonly #changedChannels = new Set<string>();
  readonly #unflushedLogs = new Set<HeldLog>();
  #roundAtMs = Number.POSITIVE_INFINITY;
  /** Batches of topics without retention that are held back until this peer knows which members subscribe to them. */
  readonly #held: LogBatch[] = [];
  #registry: "unread" | "reading" | "read" = "unread";
  /**
   * Set while published messages are held back because this peer has not yet joined. `sinceMs` is when the wait began,
   * and `dueAtMs` is when to check again whether it can end.
   */
  #hold: { readonly sinceMs: number; dueAtMs: number } | undefined;
  #listensUntilMs = Number.POSITIVE_INFINITY;

  constructor(context: PartsContext) {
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
    const giveUpAtMs =
      (this.#rounds[0]?.waiting.size === 0 ? this.#rounds[0].startedAtMs : Infinity) + SILENT_MS;
    return Math.min(this.channels.nextAtMs, this.#hold?.dueAtMs ?? this.#roundAtMs, giveUpAtMs);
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

  /**
   * Counts a new message of `bytes` bytes against the publish queue, before the message is added to a log or queued for
   * its subscribers.
   */
  reserve(bytes: number): void {
    this.#unroutedBytes += bytes;
    this.#published.bytes += bytes;
    this.#published.messages += 1;
  }

  /**
   * Registers a batch that this peer has just published on a topic with retention. The batch and all later messages
   * stay in memory until other members have confirmed them.
   */
  addRetained(held: HeldLog, batch: MessageBatch, now: number): void {
    held.log.pinnedFrom ??= batch.first;
    this.#published.retainedBytes += heldBytesOf(batch);
    this.#onRouted(batch);
    this.#changedLogs.add(held);
    this.#unflushedLogs.add(held);
    if (this.#context.isJoining(now)) this.unjoinedLogs.add(held);
    this.#scheduleRound(now);
  }

  /** Queues messages of topics without retention, to be sent directly to their subscribers. */
  addDirect(batches: readonly LogBatch[], now: number): void {
    if (this.#held.length === 0 && this.knowsSubscribers(now)) this.#route(batches, now);
    else for (const each of batches) this.#held.push(each);
    this.#scheduleRound(now);
  }

  /**
   * Queues an item for one member: a batch of messages, a query, or a report of our latest sequence number. While
   * published messages are being held back, such a report is dropped, because it must not arrive before those messages.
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
   * Limits how long published messages are held back. A new peer holds them in case an existing cluster is about to
   * contact it. That wait is only a precaution, and must not make a call time out.
   *
   * The limit applies only to topics; the peer's other features keep waiting. Otherwise a flush with a short timeout
   * would let shards open without their data.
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
    // The dead member had not confirmed the messages of these topic logs. Request confirmation for them again, from the
    // member that replaces it as our neighbour.
    for (const held of logs) this.#changedLogs.add(held);
    for (const flush of this.#flushes) if (flush.reach === "neighbours") flush.begun = undefined;
    this.#scheduleRound(now);
  }

  /** Stops tracking confirmations for one of our logs. Called when the log table has dropped the log. */
  forget(held: HeldLog): void {
    this.#unflushedLogs.delete(held);
    this.channels.forget(held);
  }

  /**
   * Asks for delivery confirmations when they are due, sends queued messages, and completes the flushes that are
   * confirmed. Call it after each event that the core has handled, once all messages counted by `reserve` have been
   * added.
   */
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
   * Whether this peer knows enough about the subscribers to send messages on topics without retention. A peer that has
   * just joined first waits to receive the other members' subscriptions, for at most `JOIN_MS`.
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

  #onRouted(batch: MessageBatch): void {
    const { limits, onRoom } = this.#context;
    // Wake the `send` calls that are blocked by backpressure, but only if a large backlog of messages was waiting to be
    // routed. A small backlog cannot be what blocks them. They are then waiting for a slow member, whose confirmation
    // will wake them.
    if (this.#unroutedBytes >= ROUND_SHARE * limits.maxPublishQueueBytes) onRoom();
    this.#unroutedBytes -= heldBytesOf(batch);
  }

  /**
   * Queues batches for the members that subscribe to their topics. The batches must be sorted by the timestamps of
   * their first messages. Batches whose timestamp ranges overlap are marked to be delivered together, so that the
   * receiver can restore their order.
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
    // When many messages are pending, require confirmation from all members instead of only the neighbours. The slowest
    // member then sets the pace and loses no messages.
    const { id } = this.#newRound(isLarge || flushes.some(({ reach }) => reach === "all"), now);
    for (const flush of flushes) {
      flush.begun = {
        id,
        waiting: new Map(Array.from(this.channels.linked, (each) => [each, each.lastId])),
      };
    }
  }

  /**
   * Continues to hold published messages back while this peer is joining. If the publish queue is at least half full
   * after `SILENT_MS`, stops holding the messages and counts them as undelivered. That lets a peer whose seeds do not
   * answer keep working.
   */
  #keepHeld(now: number): void {
    const sinceMs = this.#hold?.sinceMs ?? now;
    const deadlinesMs = [
      this.#context.joinedAtMs() + JOIN_MS,
      sinceMs + SILENT_MS,
      this.#listensUntilMs,
    ];
    this.#hold = { sinceMs, dueAtMs: Math.min(...deadlinesMs.filter((atMs) => atMs > now)) };
    if (!this.isUnderPressure || now < sinceMs + SILENT_MS) return;
    // Make the timer due at once, so that pending flushes begin at the next `update`.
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
      reachesAll ? membership.liveMembers().keys() : membership.neighbours();
    const holders = new Set(logs.length === 0 ? [] : reached());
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
