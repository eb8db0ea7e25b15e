// The topics core of one peer. It handles the messages that the application publishes and reads, and those that the
// peer retains and relays for other members.

import { MAX_CLOCK_ERROR_MS, MAX_GENERATION_LEAD_MS } from "../../base/core/members/own-record.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { Service, ServiceFacts, ServiceFrames } from "../../mesh/core/service.js";
import { DeliveryChecks } from "./broadcast/delivery-checks.js";
import { BEACON } from "./broadcast/push-pacer.js";
import { TopicOverlay } from "./broadcast/topic-overlay.js";
import { type SpreadContext, TopicSpread } from "./broadcast/topic-spread.js";
import { ArrivingGroups, type LogBatch } from "./model/batch-groups.js";
import { HybridClock } from "./model/hybrid-clock.js";
import {
  BatchWriter,
  batchOf,
  compacted,
  type MessageBatch,
  type MessageContent,
} from "./model/message-batch.js";
import type { DirectRun, LogId, Retention, SpreadFrame, TopicFrame } from "./model/topic-frames.js";
import type { Selector } from "./model/topic-patterns.js";
import { JOIN_MS, SWEEP_PERIOD_MS } from "./model/topic-timing.js";
import type { TopicsContext } from "./model/topics-context.js";
import { backdated, DirectPositions } from "./publishing/direct-positions.js";
import { positionOf } from "./publishing/member-channel.js";
import { PublishQueue } from "./publishing/publish-queue.js";
import { type HeldLog, LogTable } from "./state/log-table.js";
import { type DirectLog, OwnLogs } from "./state/own-logs.js";
import type { PartsContext } from "./state/parts-context.js";
import { RemoteSubscribers } from "./state/remote-subscribers.js";
import { isLost, type LogUpdate } from "./state/topic-log.js";
import { LocalSubscribers, type ReadFrom } from "./subscribing/local-subscribers.js";
import type { SubscriberQueue } from "./subscribing/subscriber-queue.js";

/** Identifies a message. */
export interface MessageId {
  readonly log: LogId;
  readonly sequence: number;
}

/**
 * A buffer for the messages that the application has just published on one topic. They are later appended to the
 * topic's log as one batch.
 */
interface Stage<Log = HeldLog | DirectLog> {
  readonly target: Log;
  readonly writer: BatchWriter;
  head: number;
}

/**
 * The maximum number of idle batch writers that are kept for reuse until the next periodic cleanup. Reusing them saves
 * growing a new buffer for each batch of a burst.
 */
const MAX_SPARE_WRITERS = 64;

/** The state machine for all topics of one peer. It publishes, relays, retains and delivers their messages. */
export class Topics implements Service<TopicFrame> {
  readonly table: LogTable;
  readonly queue: PublishQueue;
  readonly positions: DirectPositions;
  readonly #context: TopicsContext;
  readonly #own: OwnLogs;
  readonly #remote: RemoteSubscribers;
  readonly #local: LocalSubscribers;
  readonly #spread: TopicSpread;
  readonly #overlay: TopicOverlay;
  readonly #checks: DeliveryChecks;
  readonly #groups: ArrivingGroups;
  readonly #clock = new HybridClock();
  /**
   * For each topic, the buffer of messages that have been published but not yet appended to the log. One map is for
   * topics with retention, and the other for topics without.
   */
  readonly #retainedStages = new Map<string, Stage<HeldLog>>();
  readonly #directStages = new Map<string, Stage<DirectLog>>();
  /**
   * The unsent batches that are already full, for topics without retention. They are held back and sent together with
   * the buffered messages of other topics, to preserve the order across topics.
   */
  readonly #fullBatches: LogBatch[] = [];
  readonly #spareWriters: BatchWriter[] = [];
  #sweepAtMs = Number.POSITIVE_INFINITY;
  /**
   * The wall-clock time minus the monotonic time `now`, as of the latest `update`. A decrease means that the wall clock
   * was set back.
   */
  #wallOffsetMs = Number.NEGATIVE_INFINITY;

  readonly #toOverlay = this.#handler<SpreadFrame>(({ linkId }, frame, now) =>
    this.#overlay.onFrame(linkId, frame, now),
  );

  readonly frames: ServiceFrames<TopicFrame> = {
    "topic-messages": this.#toOverlay,
    "topic-heads": this.#toOverlay,
    "topics-hash": this.#toOverlay,
    "topic-request": this.#toOverlay,
    "topic-prune": this.#toOverlay,
    "topic-direct": this.#handler(({ linkId, address }, { runs, queries, farewell }, now) => {
      for (const run of runs) {
        const origin = run.origin ?? address;
        if (origin === address) this.#onDirect(linkId, origin, backdated(run), now);
        // The sender is reporting the latest sequence number of another publisher's log. Pass the report on to local
        // subscribers. Skip it if the sender is leaving (`farewell`), because a leaving sender only repeats its earlier
        // reports.
        else if (farewell === undefined) this.#onDirect(linkId, origin, run, now);
        if (farewell !== undefined) this.positions.inherit(run, origin, farewell.unconfirmed, now);
      }
      this.#groups.endIfFull(linkId, runs, now);
      for (const topic of queries) this.#answerQuery(address, topic, now);
    }),
    "topic-check": this.#handler(({ linkId, address }, frame, now) => {
      // Deliver the batches from this link that were held back until the rest of their group arrives. The rest will
      // never arrive: a publisher sends a `topic-check` in the middle of a group only after it has marked us as lagging
      // and dropped the remaining batches.
      this.#groups.end(linkId, now);
      this.#checks.onCheck(linkId, address, frame, now);
    }),
    "topic-confirm": this.#handler(({ linkId, address }, { id }, now) => {
      if (id === BEACON.id) this.#spread.onBeaconConfirmed(linkId, now);
      else this.queue.onConfirm(address, id, now);
    }),
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }, now) => {
      this.#overlay.onLinkReady(link, now);
      this.queue.channels.wake(link.address);
    },
    "link-room": ({ link }, now) => {
      this.#spread.onRoom(link.linkId, now);
      this.queue.channels.onLinkRoom(link.address, now);
    },
    "link-over": ({ link }, now) => {
      this.#overlay.onLinkOver(link.linkId, now);
      this.#groups.drop(link.linkId);
      this.#checks.onLinkOver(link.linkId);
      this.queue.channels.wake(link.address);
    },
    "member-dead": ({ address, status }, now) => {
      this.queue.onMemberDead(address, status, now);
      if (status === "failed") this.#local.onMemberFailed(address);
    },
    "clock-stepped": ({ byMs }, now) => {
      // A forward jump this large cannot be a clock correction, so the machine was suspended.
      if (byMs > MAX_CLOCK_ERROR_MS) this.table.onSlept(byMs, now);
    },
  };

  constructor(context: TopicsContext, now: number) {
    const isRead = (topic: string): boolean => this.#local.index.match(topic).length > 0;
    this.#context = context;
    this.table = new LogTable({
      ...context,
      isRead,
      isFollowed: (held) => this.#isFollowed(held),
      onDropped: (held) => this.#onDropped(held),
    });
    this.#own = new OwnLogs(context, this.table);
    this.#remote = new RemoteSubscribers(context, (address, selector, at) =>
      this.positions.tell(address, selector, at),
    );
    const shared: PartsContext = {
      ...context,
      table: this.table,
      remote: this.#remote,
      isRead,
      joinedAtMs: () => context.links.firstReadyAtMs,
      isJoining: (at) => at < context.links.firstReadyAtMs + JOIN_MS && context.join.isLearning,
      latestGeneration: (origin, at) => this.#latestGeneration(origin, at),
    };
    this.#local = new LocalSubscribers({ ...shared, query: (log, at) => this.#query(log, at) });
    this.queue = new PublishQueue(shared);
    this.positions = new DirectPositions(shared, this.#own, this.queue);
    const spreadContext: SpreadContext = {
      ...shared,
      unjoinedLogs: this.queue.unjoinedLogs,
      hasPartialGroup: (address) => this.queue.channels.get(address)?.hasPartialGroup === true,
      deliver: (id, updates, at) => this.#deliver(id, updates, at),
      onOwnLogSeen: (id, last) => this.#own.onSeen(id, last),
    };
    this.#spread = new TopicSpread(spreadContext, now);
    this.#overlay = new TopicOverlay(context, this.#spread);
    this.#checks = new DeliveryChecks(shared, this.#overlay);
    this.#groups = new ArrivingGroups(context.limits, (batches, at) => {
      for (const { batch } of batches)
        this.#clock.see(batch.latestClock, context.membership.wallMs(at));
      this.#local.deliverGroup(batches, at);
      this.#scheduleSweep(at);
    });
  }

  nextAtMs(): number {
    const atMs = Math.min(this.#spread.nextTimeoutAtMs(), this.table.trimAtMs, this.#sweepAtMs);
    return Math.min(atMs, this.queue.nextAtMs, this.#checks.nextAtMs, this.#local.nextAtMs);
  }

  // The methods below are called on behalf of the application.

  /** Whether the application may use the topic without exceeding `limits.maxTopics`. */
  admits(topic: string, now: number): boolean {
    const isWithin = (): boolean =>
      this.#own.size + this.#local.index.exactCount < this.#context.limits.maxTopics;
    if (isWithin() || this.#local.index.hasExact(topic)) return true;
    if ((this.#own.findRetained(topic) ?? this.#own.findDirect(topic)) !== undefined) return true;
    return this.#own.countInUse(this.#local.index, now) < this.#context.limits.maxTopics;
  }

  /**
   * Buffers a message, which the next {@link update} appends to its log and sends. Without a `retention`, the message
   * is sent directly to subscribers and not retained.
   */
  publish(
    topic: string,
    content: MessageContent,
    retention: Retention | undefined,
    now: number,
  ): MessageId {
    const stage =
      retention === undefined
        ? this.#directStage(topic, content, now)
        : this.#retainedStage(topic, content, retention, now);
    this.queue.reserve(stage.writer.add(content, this.#clock.tick()));
    stage.head += 1;
    return { log: stage.target.id, sequence: stage.head };
  }

  /**
   * Creates a local subscriber and returns its queue. `onItem` is called whenever the queue grows.
   *
   * @throws GossipError REGISTRY_FULL
   */
  subscribe(selector: Selector, from: ReadFrom, onItem: () => void, now: number): SubscriberQueue {
    this.commit(now);
    const reader = this.#local.add(selector, from, onItem, now);
    if (reader.positions.size > 0) this.#scheduleSweep(now);
    return reader;
  }

  unsubscribe(reader: SubscriberQueue, now: number): void {
    this.#local.delete(reader, now);
  }

  /**
   * Appends the messages that `publish` has buffered to their logs, delivers them to local subscribers, and queues them
   * for sending.
   */
  commit(now: number): void {
    if (this.#retainedStages.size + this.#directStages.size === 0) return;
    for (const stage of this.#retainedStages.values()) this.#commitRetained(stage, now);
    this.#commitDirect(now);
    this.#spread.flush(now);
  }

  // The methods below handle events from the network and from timers.

  onTimeout(now: number): void {
    this.commit(now);
    this.table.trim(now);
    this.#spread.onTimeout(now);
    this.queue.channels.onTimeout(this.queue.isUnderPressure, now);
    if (now < this.#sweepAtMs) return;
    this.#sweepAtMs = Number.POSITIVE_INFINITY;
    this.#spareWriters.length = 0;
    this.#remote.sweep(now);
    this.positions.sweep(now);
    const hasPositions = this.#local.sweep(now);
    this.#own.sweep((topic) => this.#remote.isNamed(topic), now);
    if (this.#own.hasDirect || hasPositions) this.#scheduleSweep(now);
  }

  update(now: number): void {
    this.commit(now);
    const dayOffsetMs = this.#context.membership.wallMs(now) - now;
    if (dayOffsetMs + 1 < this.#wallOffsetMs) this.#onClockBack(now);
    this.#wallOffsetMs = dayOffsetMs;
    this.#overlay.update(now);
    this.#checks.update(now);
    this.#local.update(now);
    this.queue.update(now);
    if (this.#remote.hasAbsent || this.positions.size > 0) this.#scheduleSweep(now);
  }

  /**
   * Wraps a frame handler so that the messages that `publish` has buffered are appended to their logs before the frame
   * is handled.
   */
  #handler<Frame>(handle: (link: ReadyLink, frame: Frame, now: number) => void) {
    return (link: ReadyLink, frame: Frame, now: number): void => {
      this.commit(now);
      handle(link, frame, now);
    };
  }

  /**
   * Returns the buffer to which a new message of a retained topic is added. If the topic's current buffer is full, it
   * is first appended to the log and replaced.
   */
  #retainedStage(topic: string, content: MessageContent, retention: Retention, now: number): Stage {
    let stage = this.#retainedStages.get(topic);
    if (stage?.writer.fits(content, this.#clock.maxNext) !== true) {
      if (stage !== undefined) this.#commitRetained(stage, now);
      const held = this.#own.retained(topic, now);
      // Protect the log from eviction now, although the new messages are still only buffered. Otherwise the log would
      // look empty, and could be evicted before the messages are appended to it.
      held.log.pinnedFrom ??= held.log.head + 1;
      stage = this.#newStage(held, held.log.head, now);
      this.#retainedStages.set(topic, stage);
    }
    stage.target.log.retention = retention;
    return stage;
  }

  #directStage(topic: string, content: MessageContent, now: number): Stage {
    const open = this.#directStages.get(topic);
    if (open?.writer.fits(content, this.#clock.maxNext) === true) return open;
    if (open !== undefined && this.#directStages.size > 1) {
      this.#fullBatches.push({ log: open.target.id, batch: takeBatch(open, now) });
      return open;
    }
    if (open !== undefined) this.#commitDirect(now);
    const log = this.#own.direct(topic, now);
    const stage = this.#newStage(log, log.head, now);
    this.#directStages.set(topic, stage);
    return stage;
  }

  #newStage<Log>(target: Log, head: number, now: number): Stage<Log> {
    const writer = this.#spareWriters.pop() ?? new BatchWriter();
    this.#clock.advance(this.#context.membership.wallMs(now));
    return { target, head, writer };
  }

  #closeStage(stage: Stage, now: number): MessageBatch {
    if (this.#spareWriters.length < MAX_SPARE_WRITERS) this.#spareWriters.push(stage.writer);
    return takeBatch(stage, now);
  }

  #commitRetained(stage: Stage<HeldLog>, now: number): void {
    const { target } = stage;
    const { byteLength } = target.log;
    const batch = this.#closeStage(stage, now);
    this.#retainedStages.delete(target.id.topic);
    this.#overlay.activate(now);
    target.log.add(batch);
    this.queue.addRetained(target, batch, now);
    this.table.onChanged(target, byteLength, now);
    this.#spread.spread(target, batch.first - 1, now);
    this.#local.deliver(target.id, [batch], now);
    if (this.#local.size > 0 || this.#spareWriters.length > 1) this.#scheduleSweep(now);
  }

  /**
   * Sends and delivers the buffered messages of all topics without retention together, so that their order across
   * topics is preserved.
   */
  #commitDirect(now: number): void {
    if (this.#directStages.size === 0) return;
    const batches = this.#fullBatches.splice(0);
    for (const stage of this.#directStages.values()) {
      stage.target.head = stage.head;
      batches.push({ log: stage.target.id, batch: this.#closeStage(stage, now) });
    }
    this.#directStages.clear();
    batches.sort((a, b) => a.batch.clock - b.batch.clock);
    this.queue.addDirect(batches, now);
    this.#local.deliverGroup(batches, now);
    this.#scheduleSweep(now);
  }

  #deliver(id: LogId, updates: readonly LogUpdate[], now: number): void {
    const last = updates.findLast((update) => !isLost(update));
    if (last !== undefined && !isLost(last))
      this.#clock.see(last.latestClock, this.#context.membership.wallMs(now));
    if (this.#local.size === 0) return;
    this.#local.deliver(id, updates, now);
    this.#scheduleSweep(now);
  }

  #onDirect(
    linkId: number,
    origin: string,
    {
      topic,
      generation,
      first,
      missed,
      lostAgeMs,
      bornAgeMs,
      batch,
      isContinued = false,
    }: DirectRun,
    now: number,
  ): void {
    if (generation > this.#latestGeneration(origin, now))
      return this.#context.reject("generation-out-of-range", origin);
    const id = { topic, origin, generation, isDirect: true } as const;
    const update =
      batch === undefined
        ? {
            first: first - missed,
            count: missed,
            publishedAtMs: now - lostAgeMs,
            bornAtMs: bornAgeMs === undefined ? undefined : now - bornAgeMs,
          }
        : compacted(batchOf(batch.entries, first, now - batch.ageMs, now));
    const isInGroup = !isLost(update) && (isContinued || this.#groups.has(linkId));
    const isHeld =
      isInGroup && (this.#groups.holds(linkId, topic) || this.#local.isReadByPattern(topic));
    if (isHeld) this.#groups.add(linkId, { log: id, batch: update });
    if (!isContinued) this.#groups.end(linkId, now);
    if (!isHeld) this.#deliver(id, [update], now);
  }

  #query({ topic, origin }: LogId, now: number): void {
    const { membership } = this.#context;
    if (origin === membership.address) this.#answerQuery(origin, topic, now);
    else if (membership.statusOf(origin) === "live")
      this.queue.addFor(origin, { type: "query", topic }, now);
  }

  /**
   * Sends a member the latest sequence number of our log on a topic without retention. A subscriber that resumed from a
   * cursor uses that number to count the messages that it missed.
   */
  #answerQuery(address: string, topic: string, now: number): void {
    const own = this.#own.findDirect(topic);
    if (own === undefined) return;
    const { id: log, head, activeAtMs: publishedAtMs } = own;
    if (address === log.origin) {
      this.#deliver(log, [{ first: head + 1, count: 0, publishedAtMs, bornAtMs: undefined }], now);
    } else this.queue.addFor(address, positionOf(own), now);
  }

  /**
   * Whether a log must be kept although its messages have expired, because its topic has a subscriber. If the log were
   * dropped, the subscriber would mistake the publisher's next log on that topic for a restart of the publisher.
   */
  #isFollowed({ id, isOwn, publisher }: HeldLog): boolean {
    if (isOwn) return this.#remote.isNamed(id.topic);
    if (!this.#local.index.hasExact(id.topic) || publisher.logs.get(id.topic)?.id !== id)
      return false;
    return this.#context.membership.statusOf(id.origin) === "live";
  }

  #onDropped(held: HeldLog): void {
    this.#spread.forget(held);
    this.queue.forget(held);
    if (held.isOwn) this.#own.close(held);
  }

  /**
   * Called when the wall clock is set back. Drops each message log whose generation, which is a wall-clock timestamp,
   * is now far in the future. Other peers would reject such a log, and it would sort after all new logs.
   */
  #onClockBack(now: number): void {
    this.#own.followRecord();
    this.table.dropWhere((id) => id.generation > this.#latestGeneration(id.origin, now));
    this.#local.onClockBack(now);
  }

  /**
   * Returns the highest generation (a wall-clock timestamp) that we accept for a log of the publisher `origin`. It is a
   * fixed margin above our wall clock, or above the generation in the publisher's member record if that is later.
   */
  #latestGeneration(origin: string, now: number): number {
    const { membership } = this.#context;
    return (
      Math.max(membership.wallMs(now), membership.generationOf(origin)) + MAX_GENERATION_LEAD_MS
    );
  }

  #scheduleSweep(now: number): void {
    this.#sweepAtMs = Math.min(this.#sweepAtMs, now + SWEEP_PERIOD_MS);
  }
}

function takeBatch({ writer, head }: Stage, now: number): MessageBatch {
  const first = head - writer.count + 1;
  return batchOf(writer.take(), first, now, now);
}
