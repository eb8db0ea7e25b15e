// Answers the delivery checks with which a publisher asks whether its messages have arrived. A check lists the highest
// sequence number (the head) of each of several topic logs. This peer confirms the check once its own copies of those
// logs have reached these sequence numbers.

import type { TopicCheck } from "../model/topic-frames.js";
import { CHECK_STUCK_MS, UNPRESSURED_SILENT_MS } from "../model/topic-timing.js";
import type { PartsContext } from "../state/parts-context.js";
import type { TopicOverlay } from "./topic-overlay.js";

/**
 * A publisher's delivery check lists topic logs, each with a sequence number (head) that must have arrived. This is the
 * maximum number of such heads in all unconfirmed checks, over all links together. Each check counts as one extra head.
 */
const MAX_WAITING_HEADS = 524_288;

/**
 * The delivery checks that arrived on one link and are not yet confirmed, oldest first. Also records how far this peer
 * has got towards confirming the oldest check.
 */
interface PendingChecks {
  readonly checks: TopicCheck[];
  /**
   * A publisher's delivery check asks whether we have received several topic logs, each up to a given sequence number.
   * For the oldest pending check, `index` is the position of the first log that still lacks messages. `reached` is the
   * sequence number up to which we have received that log.
   */
  index: number;
  reached: number;
  movedAtMs: number;
  announceAtMs: number;
  /**
   * Whether we have started to request the messages that we need in order to confirm the publisher's oldest pending
   * delivery check. To request them, we handle the check's sequence numbers as if the publisher had announced them.
   */
  isAnnounced: boolean;
}

/**
 * Holds the delivery checks that this peer has not yet confirmed. With such a check, a publisher asks whether its
 * messages have arrived here.
 */
export class DeliveryChecks {
  readonly #context: PartsContext;
  readonly #overlay: TopicOverlay;
  readonly #waiting = new Map<number, PendingChecks>();
  #count = 0;

  constructor(context: PartsContext, overlay: TopicOverlay) {
    this.#context = context;
    this.#overlay = overlay;
  }

  get nextAtMs(): number {
    let atMs = Number.POSITIVE_INFINITY;
    for (const { announceAtMs } of this.#waiting.values()) atMs = Math.min(atMs, announceAtMs);
    return atMs;
  }

  onCheck(linkId: number, address: string, check: TopicCheck, now: number): void {
    if (this.#count >= MAX_WAITING_HEADS) return this.#context.reject("too-many-records", address);
    const waiting = this.#waiting.getOrInsertComputed(linkId, () => ({
      checks: [],
      index: 0,
      reached: 0,
      movedAtMs: now,
      announceAtMs: now + CHECK_STUCK_MS,
      isAnnounced: false,
    }));
    waiting.checks.push(check);
    this.#count += 1 + check.heads.length;
  }

  onLinkOver(linkId: number): void {
    for (const { heads } of this.#waiting.get(linkId)?.checks ?? [])
      this.#count -= 1 + heads.length;
    this.#waiting.delete(linkId);
  }

  /**
   * Confirms each of the publishers' pending delivery checks for which all the listed messages have arrived. Call it
   * after each event that the core has handled.
   */
  update(now: number): void {
    for (const [linkId, waiting] of this.#waiting) {
      const { checks } = waiting;
      for (
        let check = checks[0];
        check !== undefined && this.#isReached(linkId, waiting, check, now);
        check = checks[0]
      ) {
        checks.shift();
        this.#count -= 1 + check.heads.length;
        waiting.index = 0;
        waiting.isAnnounced = false;
        if (check.id !== 0) this.#context.send(linkId, { type: "topic-confirm", id: check.id });
      }
      if (checks.length === 0) this.#waiting.delete(linkId);
    }
  }

  #isReached(linkId: number, waiting: PendingChecks, { heads }: TopicCheck, now: number): boolean {
    const { table } = this.#context;
    for (let head = heads[waiting.index]; head !== undefined; head = heads[waiting.index]) {
      const reached = table.find(head)?.log.head;
      // Stop waiting for a topic log that the full log table has no space for, because its messages can never be
      // stored. The log's subscribers get a gap.
      const isRefused = reached === undefined && waiting.isAnnounced && table.isFull;
      const isDone = (reached ?? 0) >= head.head || isRefused;
      if (isDone || (reached ?? 0) !== waiting.reached) {
        waiting.reached = isDone ? 0 : (reached ?? 0);
        waiting.movedAtMs = now;
        waiting.announceAtMs = now + CHECK_STUCK_MS;
      }
      if (isDone) waiting.index += 1;
      else if (now < waiting.announceAtMs) return false;
      // The publisher stopped waiting for this delivery check long ago. Confirm the check, so that it does not block
      // later checks.
      else if (now - waiting.movedAtMs > UNPRESSURED_SILENT_MS) return true;
      else {
        waiting.announceAtMs = now + CHECK_STUCK_MS;
        waiting.isAnnounced = true;
        // Handle the sequence numbers that we have not reached as if the publisher had announced them. That makes us
        // request the missing messages from the publisher.
        const news = { heads: heads.slice(waiting.index), isUrgent: true, isAsking: false };
        this.#overlay.onFrame(linkId, { type: "topic-heads", ...news }, now);
      }
    }
    return true;
  }
}
