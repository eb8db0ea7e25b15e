// Processes what neighbours send for topics with retention: ranges of consecutive messages, and announcements of the
// highest sequence number in each publisher's log. It also asks a neighbour to stop pushing messages if that neighbour
// delivers only duplicates.

import { batchOf, compacted, type MessageBatch } from "../model/message-batch.js";
import type { LogBase, LogId, Retention, TopicHead, TopicRun } from "../model/topic-frames.js";
import {
  ANSWER_TIMEOUT_MS,
  BUSY_MS,
  GRAFT_DELAY_MS,
  HEAD_KEPT_MS,
  MAX_LEAD,
  OWN_GENERATION_SLACK_MS,
  RUN_BYTES,
} from "../model/topic-timing.js";
import type { HeldLog } from "../state/log-table.js";
import type { PartsContext } from "../state/parts-context.js";
import type { LogUpdate, TopicLog } from "../state/topic-log.js";
import { bytesOf, lastIn } from "../state/topic-runs.js";
import type { LogProgress, TopicLink } from "./topic-links.js";
import { TopicRepair } from "./topic-repair.js";

export interface IntakeContext extends PartsContext {
  /** Delivers a log's new messages to this peer's subscribers, or tells them which messages were lost. */
  deliver(id: LogId, updates: readonly LogUpdate[], now: number): void;
  /**
   * Called when a neighbour has a topic log that was published under this peer's own address. `last` is the highest
   * sequence number that the neighbour has of that log.
   */
  onOwnLogSeen(id: LogId, last: number): void;
}

type OnGrown = (held: HeldLog, before: number, now: number) => void;

/**
 * Stores the topic messages that neighbours push for retained logs, and starts a repair when a neighbour has messages
 * that this peer lacks.
 */
export class TopicIntake {
  readonly repair: TopicRepair;
  readonly #context: IntakeContext;
  readonly #links: ReadonlyMap<number, TopicLink>;
  readonly #onGrown: OnGrown;

  constructor(context: IntakeContext, links: ReadonlyMap<number, TopicLink>, onGrown: OnGrown) {
    this.#context = context;
    this.#links = links;
    this.#onGrown = onGrown;
    this.repair = new TopicRepair({
      links,
      membership: context.membership,
      send: context.send,
      lose: (held, end, lostAtMs, now) => {
        const { head, byteLength } = held.log;
        this.#onChanged(held, { head, byteLength }, held.log.loseBefore(end, lostAtMs), now);
      },
    });
  }

  onLinkClosed(link: TopicLink, now: number): void {
    this.repair.onLinkClosed(link, now);
    for (const publisher of this.#context.table.publishers()) {
      if (publisher.parent !== link.id) continue;
      publisher.parent = undefined;
      publisher.burstAtMs = Number.NEGATIVE_INFINITY;
      const { latest } = publisher;
      if (latest === undefined || now - latest.activeAtMs >= BUSY_MS) continue;
      // The closed link was our source for this publisher's messages, so ask another neighbour to push them. Skip that
      // if the messages are already being sent redundantly over all links.
      if (latest.spareHead < latest.log.head) this.repair.graft(latest);
    }
  }

  onHead(link: TopicLink, head: TopicHead, isUrgent: boolean, now: number): void {
    const { table, isRead, deliver } = this.#context;
    const isEmpty = head.base > head.head;
    // Do not recreate a topic log that has already expired at this peer. A neighbour that still has it announces it on
    // each new link.
    const isExpired = isEmpty && head.lostAgeMs > HEAD_KEPT_MS && !isRead(head.topic);
    if (!this.#isCredible(link, head, head.head, now)) return;
    const held = isExpired ? table.find(head) : table.take(head, now);
    if (held === undefined) {
      const publishedAtMs = isEmpty ? now - head.lostAgeMs : now;
      return deliver(
        head,
        [{ first: 1, count: head.head, publishedAtMs, bornAtMs: now - head.bornAgeMs }],
        now,
      );
    }
    if (held.isOwn) return;
    const { log, publisher } = held;
    if (head.base > 1) log.bornAtMs ??= now - head.bornAgeMs;
    if (head.head <= log.head) return recordPositionNotAhead(link, held, head.head);
    const progress = recordPositionAhead(link, held, head, head.head, now);
    if (isEmpty && this.repair.askedAtMs(held, link) !== undefined) {
      this.repair.onAnswer(held, progress, false, now);
    }
    const isComing =
      !isUrgent || (publisher.parent !== undefined && publisher.parent !== link.id && !isEmpty);
    this.repair.begin(held, isComing ? GRAFT_DELAY_MS : 0, now);
  }

  onRuns(link: TopicLink, runs: readonly TopicRun[], now: number): void {
    const isBurst = runs.reduce((sum, run) => sum + bytesOf(run), 0) > RUN_BYTES / 8;
    const pruned = runs.filter((run) => this.#onRun(link, run, isBurst, now));
    if (pruned.length > 0) this.#context.send(link.id, { type: "topic-prune", logs: pruned });
  }

  /**
   * Stores a range of consecutive messages that a neighbour sent. Returns true if the neighbour should be asked to stop
   * pushing this publisher's messages, because another link delivers them.
   */
  #onRun(link: TopicLink, run: TopicRun, isBurst: boolean, now: number): boolean {
    const { table, deliver } = this.#context;
    const last = lastIn(run);
    if (!this.#isCredible(link, run, last, now)) return false;
    const held = table.take(run, now);
    // If the table of topic logs has no space to store these messages, still deliver them to local subscribers.
    if (held === undefined) deliver(idOf(run), this.#batchesAfter(0, run, now), now);
    if (held === undefined || held.isOwn) return false;
    const { log, publisher } = held;
    held.copies += last - run.first + 1;
    const askedAtMs = this.repair.askedAtMs(held, link);
    // Estimate when the publisher's log was created, by subtracting the age that the neighbour reports. If the
    // neighbour is answering our request, subtract from the time of that request instead of from now. Otherwise the
    // network delay would make the log look younger than it is.
    if (run.base > 1) log.bornAtMs ??= (askedAtMs ?? now) - run.bornAgeMs;
    log.retention = this.#retentionOf(held, link, run.retention);
    const isNew = last > log.head;
    const isFromOrigin = link.address === run.origin;
    if (isNew) this.#add(link, held, run, askedAtMs !== undefined, now);
    else recordPositionNotAhead(link, held, last);
    if (!isNew && isFromOrigin) this.repair.onRepeated(held, link, last, now);
    const branch = link.branchOf(held);
    // `isFirst` lets this neighbour become our parent in the broadcast tree, because it delivered a new message first.
    // It stays false while the publisher itself is sending us a burst. The publisher pushes all its messages to its
    // neighbours anyway, so switching to a relay would only double the traffic.
    const isFirst = isNew && !this.#isFedByOrigin(held, now);
    const isParent =
      isFromOrigin || (isFirst && log.head >= last && branch.prunedAtMs === undefined);
    if (isParent) publisher.parent = link.id;
    if (isParent && isBurst) publisher.burstAtMs = now;
    if (isFirst || run.isSpare || askedAtMs !== undefined) return false;
    return publisher.parent !== undefined && publisher.parent !== link.id && prune(link, held, now);
  }

  #isFedByOrigin({ id, publisher }: HeldLog, now: number): boolean {
    const parent = publisher.parent === undefined ? undefined : this.#links.get(publisher.parent);
    return parent?.address === id.origin && now - publisher.burstAtMs < ANSWER_TIMEOUT_MS;
  }

  #add(link: TopicLink, held: HeldLog, run: TopicRun, isAnswer: boolean, now: number): void {
    const { log } = held;
    const { head, byteLength } = log;
    const last = lastIn(run);
    const progress = recordPositionAhead(link, held, run, last, now);
    // If we have just learned of this publisher's log, declare the earlier messages lost that the neighbour does not
    // retain any more.
    const updates =
      log.isFresh && run.first === run.base ? log.loseBefore(run.first, progress.lostAtMs) : [];
    for (const batch of this.#batchesAfter(log.head, run, now)) {
      if (batch.first + batch.count > log.head + 1) updates.push(...log.add(batch));
    }
    if (isAnswer) this.repair.onAnswer(held, progress, log.head > head, now);
    this.#onChanged(held, { head, byteLength }, updates, now);
    if (log.head < last) this.repair.begin(held, log.isFresh ? 0 : GRAFT_DELAY_MS, now);
    else this.repair.onProgress(held);
  }

  #onChanged(
    held: HeldLog,
    before: Pick<TopicLog, "head" | "byteLength">,
    updates: readonly LogUpdate[],
    now: number,
  ): void {
    this.#context.table.onChanged(held, before.byteLength, now);
    if (held.log.head > before.head) this.#onGrown(held, before.head, now);
    this.#context.deliver(held.id, updates, now);
  }

  /** Returns those of the received batches that contain messages with a sequence number above `head`. */
  #batchesAfter(head: number, run: TopicRun, now: number): MessageBatch[] {
    const batches: MessageBatch[] = [];
    let first = run.first;
    for (const { entries, ageMs } of run.batches) {
      if (first + entries.count > head + 1) {
        batches.push(compacted(batchOf(entries, first, now - ageMs, now)));
      }
      first += entries.count;
    }
    return batches;
  }

  /**
   * Chooses a log's retention limits, given the limits that a neighbour sent (`told`). Only the log's publisher may
   * lower the limits. Otherwise any peer could make us drop the publisher's messages.
   */
  #retentionOf({ id, log, publisher }: HeldLog, link: TopicLink, told: Retention): Retention {
    const floor = log.isFresh || link.address === id.origin ? told : log.retention;
    const messages = Math.max(told.messages, floor.messages);
    const bytes = Math.min(
      Math.max(told.bytes, floor.bytes),
      this.#context.limits.maxRetainedBytes,
    );
    const forMs = Math.max(told.forMs, floor.forMs);
    // To save memory, reuse the retention object of the publisher's latest log if its limits are equal. Most logs of
    // one publisher have the same limits.
    const usual = publisher.latest?.log.retention ?? log.retention;
    const isUsual = usual.messages === messages && usual.bytes === bytes && usual.forMs === forMs;
    return isUsual ? usual : { messages, bytes, forMs };
  }

  /**
   * Checks a neighbour's report that a publisher's message log has reached sequence number `last`. Returns false if the
   * log's generation or that number is implausibly high.
   */
  #isCredible(link: TopicLink, id: LogId, last: number, now: number): boolean {
    const { membership, table, reject, latestGeneration, onOwnLogSeen } = this.#context;
    const { address } = membership;
    // If the topic log names our own address as its publisher, lower the highest generation that we accept. After
    // seeing such a log, we must publish under a generation above the log's, and other peers must still accept that
    // generation.
    const slackMs = id.origin === address ? OWN_GENERATION_SLACK_MS : 0;
    if (id.generation > latestGeneration(id.origin, now) - slackMs) {
      reject("generation-out-of-range", id.origin);
      return false;
    }
    if (id.origin === address) onOwnLogSeen(id, last);
    if (last <= MAX_LEAD || link.address === id.origin) return true;
    // Reject a relayed sequence number that is far above the highest one that we have for this publisher's log. If we
    // accepted a forged number, we would drop the publisher's later messages as duplicates.
    const head = table.find(id)?.log.head ?? 0;
    if (head === 0 || last <= head + MAX_LEAD) return true;
    reject("sequence-out-of-range", id.origin);
    return false;
  }
}

/**
 * Records that the neighbour on this link is asked to stop pushing a publisher's messages. Returns false if it was
 * asked recently, in which case no further prune frame is needed.
 */
function prune(link: TopicLink, held: HeldLog, now: number): boolean {
  const branch = link.branchOf(held);
  // Throttle prune frames, which ask a neighbour to stop pushing a publisher's messages.
  if (now - (branch.prunedAtMs ?? -Infinity) < ANSWER_TIMEOUT_MS) return false;
  branch.prunedAtMs = now;
  return true;
}

function idOf({ topic, origin, generation }: LogId): LogId {
  return { topic, origin, generation };
}

/**
 * Records that a neighbour has a topic log's messages up to sequence number `has`. Use it when the neighbour is not
 * ahead of us.
 */
function recordPositionNotAhead(link: TopicLink, held: HeldLog, has: number): void {
  const progress = link.logs.get(held);
  if (progress !== undefined) progress.has = Math.max(progress.has, has);
}

/**
 * Records that a neighbour has a topic log's messages up to sequence number `has`. Use it when the neighbour is ahead
 * of us.
 */
function recordPositionAhead(
  link: TopicLink,
  held: HeldLog,
  { base, lostAgeMs }: LogBase,
  has: number,
  now: number,
): LogProgress {
  const progress = link.progressOf(held, has);
  progress.has = Math.max(progress.has, has);
  progress.base = base;
  progress.lostAtMs = base === 1 ? undefined : now - lostAgeMs;
  return progress;
}
