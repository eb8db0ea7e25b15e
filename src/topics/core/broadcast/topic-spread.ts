// Broadcasts each publisher's log of retained messages to all peers. It uses the Plumtree algorithm, applied to logs
// instead of single messages. Messages travel along a tree of the fastest links, one tree for each publisher. The other
// links carry only announcements, so that a peer can request any messages that it has missed.

import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import type { ReadyLink } from "../../../membership/core/links/link-details.js";
import type { LogId, SpreadFrame, TopicRun } from "../model/topic-frames.js";
import {
  FULL_LINK_RETRY_MS,
  PUSH_BYTES,
  RUN_BYTES,
  SETTLED_MS,
  SMALL_BYTES,
  SPARE_BYTES_PER_SECOND,
  SPARE_COPIES_PER_SECOND,
} from "../model/topic-timing.js";
import type { HeldLog } from "../state/log-table.js";
import { baseOf, bytesOf, lastIn, runOf } from "../state/topic-runs.js";
import { BEACON } from "./push-pacer.js";
import { TopicHeads } from "./topic-heads.js";
import { type IntakeContext, TopicIntake } from "./topic-intake.js";
import { type LogProgress, TopicLink } from "./topic-links.js";

export interface SpreadContext extends IntakeContext {
  /**
   * The logs of messages that this peer published before it joined the cluster, and whose delivery has not been
   * confirmed yet.
   */
  readonly unjoinedLogs: ReadonlySet<HeldLog>;
  /** Whether the member has been sent only part of a group of batches that it must deliver together. */
  hasPartialGroup(address: string): boolean;
}

/**
 * Sends topic messages from the publishers' logs in a `LogTable` to the neighbours. On some links it only announces the
 * messages. Also answers the neighbours' requests for missing messages.
 */
export class TopicSpread {
  readonly #context: SpreadContext;
  readonly #links = new Map<number, TopicLink>();
  readonly #heads: TopicHeads;
  readonly #intake: TopicIntake;
  readonly #spareCopies: RateLimit;
  readonly #spareBytes: RateLimit;

  constructor(context: SpreadContext, now: number) {
    this.#context = context;
    this.#heads = new TopicHeads(context);
    this.#spareCopies = new RateLimit(SPARE_COPIES_PER_SECOND, now);
    this.#spareBytes = new RateLimit(SPARE_BYTES_PER_SECOND, now);
    this.#intake = new TopicIntake(context, this.#links, (held, before, at) =>
      this.spread(held, before, at),
    );
  }

  /** When {@link onTimeout} next has work to do. */
  nextTimeoutAtMs(): number {
    let atMs = this.#intake.repair.nextAtMs;
    for (const link of this.#links.values()) {
      if (link.toPush.size > 0) atMs = Math.min(atMs, link.nextPushAtMs);
      atMs = Math.min(atMs, link.announceAtMs);
    }
    return atMs;
  }

  onTimeout(now: number): void {
    this.#intake.repair.onTimeout(now);
    this.flush(now);
  }

  /** Starts using a link to a neighbour. The link itself was established at `sinceMs`. */
  onLinkOpened({ linkId, address }: ReadyLink, sinceMs: number): void {
    const { send, table, unjoinedLogs } = this.#context;
    const link = new TopicLink(linkId, address, sinceMs);
    this.#links.set(linkId, link);
    // Send the hash of our message logs even if we have no logs. If the hash differs from the neighbour's, the
    // neighbour announces its logs again. We need that, because we ignored everything that it sent before we started
    // using this link.
    send(linkId, { type: "topics-hash", hash: table.hash });
    for (const held of unjoinedLogs) {
      const first = held.log.pinnedFrom ?? held.log.first;
      link.progressOf(held, first - 1).givenFrom = first;
      link.toPush.add(held);
    }
  }

  onLinkClosed(linkId: number, now: number): void {
    const link = this.#links.get(linkId);
    if (link === undefined) return;
    this.#links.delete(linkId);
    this.#intake.onLinkClosed(link, now);
    this.flush(now);
  }

  /** Resumes pushing messages on a link after its send buffer has drained. */
  onRoom(linkId: number, now: number): void {
    const link = this.#links.get(linkId);
    if (link !== undefined && link.toPush.size > 0) this.#push(link, now);
  }

  onBeaconConfirmed(linkId: number, now: number): void {
    this.#links.get(linkId)?.pacer.onBeaconConfirmed(now);
  }

  /**
   * Called when a publisher's message log has been dropped. Discards the state for requesting its missing messages, and
   * each link's state for that log.
   */
  forget(held: HeldLog): void {
    this.#intake.repair.forget(held);
    for (const link of this.#links.values()) link.forget(held);
  }

  onFrame(linkId: number, frame: SpreadFrame, now: number): void {
    const link = this.#links.get(linkId);
    if (link === undefined) return;
    const { table, reject } = this.#context;
    switch (frame.type) {
      case "topics-hash":
        if (!link.takeHash(now)) return reject("frame-too-often", link.address);
        link.hasOurHeads = false;
        if (frame.hash !== table.hash) this.#heads.sendAll(link, true, now);
        break;
      case "topic-heads":
        for (const head of frame.heads) this.#intake.onHead(link, head, frame.isUrgent, now);
        if (frame.isAsking) this.#heads.sendAll(link, false, now);
        break;
      case "topic-request":
        for (const wanted of frame.wanted) this.#onWanted(link, wanted, now);
        break;
      case "topic-prune":
        for (const held of frame.logs.flatMap((id) => table.find(id) ?? []))
          link.branchOf(held).mode = "lazy";
        break;
      case "topic-messages":
        this.#intake.onRuns(link, frame.runs, now);
        break;
      default:
        frame satisfies never;
    }
    this.flush(now);
  }

  /** Queues the log's messages with a sequence number above `before` for all neighbours that may lack them. */
  spread(held: HeldLog, before: number, now: number): void {
    const { log, isOwn } = held;
    if (this.#isSpare(held, before, now)) held.spareHead = log.head;
    for (const link of this.#links.values()) {
      const { has } = link.progressOf(held, before);
      if (has >= log.head) link.settle(held);
      else link.toPush.add(held);
      // If we are the publisher and more than `SMALL_BYTES` are waiting, push them immediately. That much data gains
      // nothing from further batching.
      if (isOwn && log.bytesAfter(has, SMALL_BYTES) > SMALL_BYTES) link.nextPushAtMs = now;
    }
  }

  /**
   * Sends everything that is due: requests for missing messages, queued messages, and announcements of new messages.
   */
  flush(now: number): void {
    this.#intake.repair.flush();
    for (const link of this.#links.values()) {
      if (link.toPush.size > 0 && link.nextPushAtMs <= now) this.#push(link, now);
      if (link.announceAtMs <= now) this.#heads.announce(link, now);
    }
  }

  /**
   * Whether to push the new messages redundantly to all neighbours, instead of only along the broadcast tree. While
   * messages are few and small, this redundancy masks packet loss.
   */
  #isSpare({ log }: HeldLog, before: number, now: number): boolean {
    const bytes = log.bytesAfter(before, SMALL_BYTES);
    if (bytes > SMALL_BYTES || log.first > log.head) return false;
    const copies = this.#links.size;
    const left = this.#spareCopies.left(now);
    // Use up the remaining budget for redundant sends, even if it is too small to send this message to all neighbours.
    // Under steady load the budget then never builds up, so messages travel only along the broadcast tree.
    this.#spareCopies.use(Math.min(copies, left), now);
    if (left < copies || this.#spareBytes.left(now) < copies * bytes) return false;
    this.#spareBytes.use(copies * bytes, now);
    return true;
  }

  #push(link: TopicLink, now: number): void {
    const { hasRoom, send } = this.#context;
    let runs: TopicRun[] = [];
    let room = RUN_BYTES;
    let budget = hasRoom(link.id) ? PUSH_BYTES : 0;
    let hasPushed = false;
    let hasOwnMessages = false;
    for (const held of link.toPush) {
      if (budget <= 0) break;
      // Send all queued messages of one log before starting the next log. Otherwise the messages of a restarted
      // publisher could overtake the remaining messages of its previous generation.
      while (budget > 0) {
        const run = this.#nextRun(link, held, room, now);
        if (run === undefined) {
          link.toPush.delete(held);
          break;
        }
        runs.push(run);
        hasPushed = true;
        hasOwnMessages ||= held.isOwn;
        room -= bytesOf(run);
        if (room > 0 && lastIn(run) >= held.log.head) continue;
        send(link.id, { type: "topic-messages", runs });
        budget -= RUN_BYTES - room;
        [runs, room] = [[], RUN_BYTES];
      }
      this.#moveToBack(link, held);
    }
    if (runs.length > 0) send(link.id, { type: "topic-messages", runs });
    if (hasPushed) {
      link.pacer.onPush(hasOwnMessages, now);
      this.#sendBeaconIfDue(link, now);
    }
    const isFull = link.toPush.size > 0;
    link.nextPushAtMs = isFull ? now + FULL_LINK_RETRY_MS : link.pacer.nextAtMs(now);
  }

  #sendBeaconIfDue({ id, address, pacer }: TopicLink, now: number): void {
    const { hasPartialGroup, send } = this.#context;
    // A delivery check makes its receiver deliver a partial group of batches. That would break the order across topics
    // without retention.
    if (!pacer.isBeaconDue || hasPartialGroup(address)) return;
    pacer.onBeaconSent(now);
    send(id, BEACON);
  }

  /**
   * Moves a log that still has unsent messages to the back of the link's push queue, so that one busy topic does not
   * starve other topics.
   */
  #moveToBack(link: TopicLink, held: HeldLog): void {
    const isLatest = held.publisher.logs.get(held.id.topic) === held;
    if (isLatest && link.toPush.delete(held)) link.toPush.add(held);
  }

  /**
   * Returns the next range of the log's messages to push on the link. Returns undefined if the neighbour already has
   * all messages, or if this link carries only announcements of them.
   */
  #nextRun(link: TopicLink, held: HeldLog, room: number, now: number): TopicRun | undefined {
    const { log, spareHead, isOwn } = held;
    const progress = link.logs.get(held);
    if (progress === undefined || progress.has >= log.head) return void link.settle(held);
    const isAsked = progress.has < progress.askedTo;
    // A redundant copy would only lengthen the queue of a saturated link. The publisher needs none either: it has its
    // own messages, even if they reached us through a relay.
    const takesSpares = link.address !== held.id.origin && !link.pacer.isSaturated(now);
    const isSpare = !isAsked && spareHead >= log.head && takesSpares;
    // A publisher always pushes its own messages to all its neighbours. No path to them is shorter, and the publisher
    // may be about to leave.
    if (!isAsked && !isSpare && !isOwn && !isPushed(link, progress, held, now)) {
      return void this.#heads.later(link, held, now);
    }
    const first = Math.max(progress.has + 1, log.first);
    const base = Math.max(log.first, progress.givenFrom);
    const run = runOf(held, { first, base, isSpare }, room, now);
    log.onSent(first, now);
    link.onSent(held, progress.has + 1, lastIn(run), now);
    progress.has = lastIn(run);
    return run;
  }

  #onWanted(link: TopicLink, wanted: LogId & { readonly from: number }, now: number): void {
    const { table, unjoinedLogs } = this.#context;
    const held = table.find(wanted);
    if (held === undefined) return;
    const { log, id } = held;
    table.trimLog(held, now);
    link.branchOf(held).mode = "eager";
    const sinceMs = unjoinedLogs.has(held) ? Number.NEGATIVE_INFINITY : link.sinceMs;
    const from = wanted.from === 0 ? log.firstSince(sinceMs, now) : wanted.from;
    if (from > log.head) {
      // If the neighbour asked for all retained messages and there are none, send the log's highest sequence number so
      // that the neighbour stops waiting.
      if (wanted.from === 0)
        this.#heads.send(link, [{ ...id, ...baseOf(log, from, now), head: log.head }], true);
      return;
    }
    const progress = link.progressOf(held, 0);
    progress.givenFrom = wanted.from === 0 ? from : 1;
    // A neighbour that asks for all retained messages has none, whatever we sent before.
    progress.has = (wanted.from === 0 ? from : link.beginAnswer(held, from, now)) - 1;
    progress.askedTo = log.head;
    link.toPush.add(held);
    link.nextPushAtMs = 0;
  }
}

/**
 * Whether this link carries the log's new messages themselves (`eager` mode), rather than only announcements of them
 * (`lazy` mode). A link starts in the `untried` mode, in which the size of the waiting messages decides. After
 * `SETTLED_MS` in that mode, this function fixes the mode as `eager` or `lazy`.
 */
function isPushed(link: TopicLink, { has }: LogProgress, held: HeldLog, now: number): boolean {
  const branch = link.branchOf(held);
  const { mode, triedAtMs } = branch;
  if (link.address === held.id.origin) return false;
  if (mode !== "untried") return mode === "eager";
  branch.triedAtMs ??= now;
  const isLarge = held.log.bytesAfter(has, SMALL_BYTES) > SMALL_BYTES;
  if (triedAtMs === undefined || now - triedAtMs < SETTLED_MS) return !isLarge;
  // The link has now been tried for `SETTLED_MS`, and the neighbour has neither asked us to stop pushing messages nor
  // requested any that we announced. So fix the link's mode: only announce messages (`lazy`) if the waiting messages
  // are large, and push them (`eager`) otherwise.
  branch.mode = isLarge ? "lazy" : "eager";
  return !isLarge;
}
